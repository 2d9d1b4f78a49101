package web

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// selection has the records that an action applies to: a single one, the selected ones, or all that match a filter.
type selection[T any] struct {
	noun, nouns string
	list        []T
	// gone counts the selected records that no longer exist.
	gone int
	// one is true if the action was started from a record's own page or row.
	one bool
	// names returns a record's group and name, and a one-line description of it.
	names func(*T) (group, id string, line node)
}

const (
	// listLimit limits the records of one action.
	listLimit = 1000
	// namedInList is how many records a confirmation page lists. Above typedAbove, the user must type their number.
	namedInList, typedAbove = 20, 20
	// maxConcurrentChanges is how many records are changed concurrently, because each change waits for the store.
	maxConcurrentChanges = 16
)

func unprocessable(title, text string, values ...any) error {
	return &pageError{http.StatusUnprocessableEntity, title, fmt.Sprintf(text, values...)}
}

// loadSelected loads the records that were selected in a form.
func (c *selection[T]) loadSelected(keys []string, read func(string) (T, error)) error {
	if len(keys) == 0 {
		return unprocessable("Nothing is chosen", "Go back and tick some %s, or the box for all that match.", c.nouns)
	}
	keys = slices.Compact(slices.Sorted(slices.Values(keys)))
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

// selectAll selects the records that a filter has found.
func (c *selection[T]) selectAll(list model.List[T], err error) error {
	c.list = list.Items
	switch {
	case err != nil:
		return err
	case list.Total > listLimit || list.NextCursor != "":
		return unprocessable(
			"These are too many at once",
			"%s %s match; one step takes at most %s. Go back and narrow the filter.",
			formatThousands(list.Total),
			c.nouns,
			formatThousands(listLimit),
		)
	case len(list.Items) == 0:
		return unprocessable("Nothing matches", "Go back and choose other %s.", c.nouns)
	}
	return nil
}

// single returns the only record, or nil for a bulk action.
func (c *selection[T]) single() *T {
	if c.one && len(c.list) == 1 {
		return &c.list[0]
	}
	return nil
}

// newConfirmation returns a confirmation that names a single record in its title, or several in a list.
func (c *selection[T]) newConfirmation(button, title string) *confirmation {
	q := newConfirmation(button, textf(title, countNoun(len(c.list), c.noun, c.nouns)))
	keys := []string{}
	for i := range c.list {
		group, id, line := c.names(&c.list[i])
		keys = append(keys, group, id)
		if c.one {
			q.Title = textf(title, id)
			q.Group = group
		} else if i < namedInList {
			q.Named = append(q.Named, all(line, dim(name(group))))
		}
	}
	q.Named = append(q.Named, nodes(dim(plural(max(len(c.list)-namedInList, 0), "and 1 more", "and {} more")))...)
	q.Warnings = nodes(plural(c.gone, "1 that you ticked is gone.", "{} that you ticked are gone."))
	q.seen = digest(keys...)
	q.count = len(c.list)
	return q
}

// resultMessages has the messages after an action: for one changed record, for one that needed no change, and for a
// count of changed ones.
type resultMessages struct{ done, same, many string }

// applyToEach applies a change to all records. It returns an error only if every change has failed.
func (c *selection[T]) applyToEach(d resultMessages, change func(*T) (changed bool, err error)) (outcome, error) {
	idOf := func(i int) string { _, id, _ := c.names(&c.list[i]); return id }
	if record := c.single(); record != nil {
		changed, err := change(record)
		done := successOutcome(withShortName(d.done, idOf(0)))
		return pick(changed, done, unchanged(withShortName(cmp.Or(d.same, d.done), idOf(0)))), err
	}
	changed := make([]bool, len(c.list))
	errs := make([]error, len(c.list))
	var workers errgroup.Group
	workers.SetLimit(maxConcurrentChanges)
	for i := range c.list {
		workers.Go(func() error { changed[i], errs[i] = change(&c.list[i]); return nil })
	}
	_ = workers.Wait()
	var out outcome
	var failed []int
	for i, err := range errs {
		if err == nil && changed[i] {
			out.objects++
		} else if err != nil && !errors.Is(err, model.ErrNotFound) && !errors.Is(err, model.ErrEnded) &&
			!errors.Is(err, model.ErrLeaving) {
			failed = append(failed, i)
		}
	}
	if len(failed) == len(errs) {
		return out, errs[0]
	}
	out.Result = unchanged(fmt.Sprintf(d.many, countNoun(out.objects, c.noun, c.nouns))).Result
	if same := len(errs) - len(failed) - out.objects; same > 0 {
		out.Text = fmt.Sprintf("%d needed no change. ", same)
	}
	if failed != nil {
		_, why := describeError(errs[failed[0]])
		out.Tone = views.ToneWarn
		out.Text += fmt.Sprintf(
			"%d failed, the first %s: %s",
			len(failed),
			shortName(idOf(failed[0])),
			why,
		)
	}
	return out, nil
}
