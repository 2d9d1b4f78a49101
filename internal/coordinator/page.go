package coordinator

import (
	"iter"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// maxExamined bounds how many records one search looks at. Beyond, a list begins at its cursor, ends with the page or
// at the bound, and its total is what was found.
const maxExamined = 20_000

// listing is a list to be paged.
type listing[R, T any] struct {
	// kind says which list a cursor belongs to.
	kind string
	of   state.List[R]
	// matches applies the filters that no index covers; nil: there are none, and the page alone is read.
	matches func(R) bool
	show    func(R) T
	// bounded applies maxExamined.
	bounded bool
}

func (l *listing[R, T]) page(p model.Page) (model.List[T], error) {
	list := model.List[T]{Items: []T{}, Partial: l.matches != nil && l.bounded && l.of.Len > maxExamined}
	limit, after, err := p.Read(l.kind)
	if err != nil {
		return list, err
	}
	begin, whole := after, l.matches != nil && !list.Partial
	if whole {
		begin = ""
	}
	examined, last := 0, ""
	for place, r := range l.of.From(begin) {
		past := place > after
		if !whole && !past {
			continue
		}
		examined++
		if l.matches == nil || l.matches(r) {
			list.Total++
			if past && len(list.Items) < limit {
				list.Items, last = append(list.Items, l.show(r)), place
			} else if past && list.NextCursor == "" {
				list.NextCursor = model.Cursor(l.kind, last)
			}
		}
		if list.Partial && examined == maxExamined && list.NextCursor == "" {
			list.NextCursor = model.Cursor(l.kind, place)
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

// exactFirst moves the exact hits of a search to the front of a list that is too long to be searched at once. hits are
// keyed by what name returns for a record and its place.
func exactFirst[R any](of state.List[R], hits map[string]R, name func(string, R) string) state.List[R] {
	others := state.List[R]{Len: of.Len - len(hits), From: func(from string) iter.Seq2[string, R] {
		return func(yield func(string, R) bool) {
			for place, r := range of.From(from) {
				if _, hit := hits[name(place, r)]; !hit && !yield(place, r) {
					return
				}
			}
		}
	}}
	return state.Union(state.Sorted(hits).Ranked("\x00"), others)
}

func byPlace[R any](place string, _ R) string { return place }

func containsFold(text, part string) bool {
	return part == "" || strings.Contains(strings.ToLower(text), strings.ToLower(part))
}
