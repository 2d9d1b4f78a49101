package web

import (
	"cmp"
	"errors"
	"net/http"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// chosen are the records that an action is about: one, those ticked, or all that match a filter.
type chosen[T any] struct {
	noun string
	list []T
	// gone counts those ticked that no longer exist.
	gone int
	// one: the action was started from the record's own page or row.
	one bool
	row func(*T) views.NamedRow
}

const (
	listLimit = 1000
	// namedInList is how many records the question names.
	namedInList = 20
	// atOnce is how many are changed side by side, because each waits for the store.
	atOnce = 16
)

// tick reads the records that a form names.
func tick[K, T any](c *chosen[T], keys []K, read func(K) (T, error)) error {
	if len(keys) == 0 {
		return nothingChosen(c.noun + "s")
	}
	c.one = len(keys) == 1
	for _, k := range keys {
		switch record, err := read(k); {
		case err == nil:
			c.list = append(c.list, record)
		case errors.Is(err, model.ErrNotFound):
			c.gone++
		default:
			return err
		}
	}
	return nil
}

// all takes the result of a filter.
func (c *chosen[T]) all(list model.List[T], err error) error {
	switch c.list = list.Items; {
	case err != nil:
		return err
	case list.Total > maxBulk || list.NextCursor != "":
		return tooMany(list.Total, c.noun+"s")
	case len(list.Items) == 0:
		return &refusal{http.StatusUnprocessableEntity, "No " + c.noun + " matches", "Go back and choose again."}
	}
	return nil
}

// single is nil for a bulk action.
func (c *chosen[T]) single() *T {
	if c.one && len(c.list) == 1 {
		return &c.list[0]
	}
	return nil
}

// question names the records: one in the title, several in a list. gone says what became of the missing ones.
func (c *chosen[T]) question(m views.Confirm, gone string, key func(*T) []string) *question {
	var keys []string
	for i := range c.list {
		keys = append(keys, key(&c.list[i])...)
		if row := c.row(&c.list[i]); c.one {
			m.Name, m.Group = row.Name, row.Group
		} else if i < namedInList {
			m.Noun, m.Named = counted(len(c.list), c.noun, c.noun+"s"), append(m.Named, row)
		}
	}
	if more := len(c.list) - namedInList; more > 0 {
		m.NamedMore = "and " + grouped(more) + " more"
	}
	if c.gone > 0 {
		m.Warning = sentence(words(counted(c.gone, c.noun+" that was ticked is ", c.noun+"s that were ticked are ") +
			gone))
	}
	return &question{page: m, seen: digest(keys...), typed: pick(len(c.list) > typedAbove, len(c.list), 0)}
}

// deed has the words for a record that was changed, that was so already, and that is out of reach.
type deed struct{ done, same, moved string }

// each changes all records. An error is the action's only if nothing at all could be done.
func (c *chosen[T]) each(d deed, change func(*T) (changed bool, err error)) (outcome, error) {
	if record := c.single(); record != nil {
		changed, err := change(record)
		title := short(c.row(record).Name) + pick(changed, " is "+d.done, " was "+d.same)
		return outcome{result: done(title), objects: pick(changed, 1, 0)}, err
	}
	changed, errs := make([]bool, len(c.list)), make([]error, len(c.list))
	var all errgroup.Group
	all.SetLimit(atOnce)
	for i := range c.list {
		all.Go(func() error { changed[i], errs[i] = change(&c.list[i]); return nil })
	}
	_ = all.Wait()
	counts, failure := map[string]int{}, ""
	for i, err := range errs {
		switch {
		case err == nil:
			counts[pick(changed[i], d.done, d.same)]++
		case errors.Is(err, model.ErrNotFound), errors.Is(err, model.ErrEnded), errors.Is(err, model.ErrLeaving):
			counts[d.moved]++
		default:
			_, why := inWords(err)
			failure = cmp.Or(failure, "failed, the first "+short(c.row(&c.list[i]).Name)+": "+why)
			counts[failure]++
		}
	}
	if counts[failure] == len(errs) {
		return outcome{}, errs[0]
	}
	var rest []string
	for _, what := range []string{d.same, d.moved, failure} {
		if counts[what] > 0 {
			rest = append(rest, grouped(counts[what])+" "+what)
		}
	}
	return outcome{objects: counts[d.done], result: views.Result{
		Tone: pick(failure == "", views.ToneInfo, views.ToneWarn), Text: strings.Join(rest, "; "),
		Title: counted(counts[d.done], c.noun, c.noun+"s") + " " + d.done,
	}}, nil
}
