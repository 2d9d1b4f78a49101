package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// withSuspectKeys adds some of an entry's keys to the error with which a store has rejected the entry's content. Stores
// do not say which record is at fault, so the likeliest keys come first.
func withSuspectKeys(err error, e Entry) error {
	var likelier func(a, b string) int
	switch {
	case errors.Is(err, ErrTooLarge):
		likelier = func(a, b string) int { return cmp.Compare(len(e.Writes[b]), len(e.Writes[a])) }
	case errors.Is(err, ErrRefused):
		likelier = func(a, b string) int {
			return cmp.Or(cmp.Compare(strings.Count(b, "%"), strings.Count(a, "%")), cmp.Compare(len(b), len(a)))
		}
	default:
		return err
	}
	keys := slices.Sorted(maps.Keys(e.Writes))
	slices.SortStableFunc(keys, likelier)
	const most = 5
	if len(keys) > most {
		return fmt.Errorf("%w; the entry's keys are %.300q and %d more", err, keys[:most], len(keys)-most)
	}
	return fmt.Errorf("%w; the entry's keys are %.300q", err, keys)
}
