package query

import (
	"iter"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// MaxExamined limits how many records one search request reads. In a longer list, the search stops there and returns a
// cursor. The total then counts only the matches that were found.
const MaxExamined = 20_000

// maxSampled limits how many records are read for an estimate, so that it stays cheap during a mass failure.
const maxSampled = 1000

// listing describes how to cut one page out of a sorted list of records.
type listing[R, T any] struct {
	// kind says which list a cursor belongs to.
	kind string
	of   state.List[R]
	// matches applies the filters that no index covers. If it is nil, only the records of the page are read.
	matches func(R) bool
	show    func(R) T
	// bounded limits a search to MaxExamined records.
	bounded bool
}

func (l *listing[R, T]) page(p model.Page) (model.List[T], error) {
	list := model.List[T]{Items: []T{}, Partial: l.matches != nil && l.bounded && l.of.Len > MaxExamined}
	limit, after, err := p.Parse(l.kind)
	if err != nil {
		return list, err
	}
	begin := after
	whole := l.matches != nil && !list.Partial
	if whole {
		begin = ""
	}
	examined := 0
	last := ""
	for key, r := range l.of.From(begin) {
		past := key > after
		if !whole && !past {
			continue
		}
		examined++
		if l.matches == nil || l.matches(r) {
			list.Total++
			if past && len(list.Items) < limit {
				list.Items = append(list.Items, l.show(r))
				last = key
			} else if past && list.NextCursor == "" {
				list.NextCursor = model.Cursor(l.kind, last)
			}
		}
		if list.Partial && examined == MaxExamined && list.NextCursor == "" {
			list.NextCursor = model.Cursor(l.kind, key)
		}
		if !whole && list.NextCursor != "" {
			break
		}
	}
	if l.matches == nil {
		list.Total = l.of.Len
	}
	return list, nil
}

// exactFirst moves the exact matches of a search to the front of a list that is too long for one request. hits has
// those matches, keyed by what the function name returns for them.
func exactFirst[R any](of state.List[R], hits map[string]R, name func(string, R) string) state.List[R] {
	others := without(of, func(key string, r R) bool {
		_, hit := hits[name(key, r)]
		return hit
	})
	others.Len -= len(hits)
	const beforeAnyKey = "\x00"
	return state.Union(state.Sorted(hits).WithRank(beforeAnyKey), others)
}

// without leaves records out of a list. The caller must correct its length.
func without[R any](of state.List[R], leavesOut func(string, R) bool) state.List[R] {
	return state.List[R]{Len: of.Len, From: func(from string) iter.Seq2[string, R] {
		return func(yield func(string, R) bool) {
			of.From(from)(func(key string, r R) bool { return leavesOut(key, r) || yield(key, r) })
		}
	}}
}

// mapped converts the records of a list.
func mapped[A, B any](of state.List[A], convert func(A) B) state.List[B] {
	return state.List[B]{Len: of.Len, From: func(from string) iter.Seq2[string, B] {
		return func(yield func(string, B) bool) {
			of.From(from)(func(key string, a A) bool { return yield(key, convert(a)) })
		}
	}}
}

func ownKey[R any](key string, _ R) string { return key }

func containsFold(text, part string) bool {
	return part == "" || strings.Contains(strings.ToLower(text), strings.ToLower(part))
}

func take[T any](names iter.Seq[T], n int) (first []T) {
	for name := range names {
		first = append(first, name)
		if len(first) == n {
			break
		}
	}
	return first
}
