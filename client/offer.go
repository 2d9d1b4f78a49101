package client

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

// handlerTable maps subscriptions to their handlers. It does not expand ranges, so a large range costs no extra memory.
type handlerTable struct {
	canServe []string
	// ranges has the names and the closed ranges.
	ranges []handledRange
	// open has the handlers of the open ranges, by prefix.
	open map[string]Handler
}

type handledRange struct {
	ranges.Range
	handler Handler
}

func newHandlerTable(handlers map[string]Handler) (*handlerTable, error) {
	if len(handlers) == 0 {
		return nil, errors.New("client: there is no handler; give one for each name or range")
	}
	o := &handlerTable{canServe: slices.Sorted(maps.Keys(handlers)), open: map[string]Handler{}}
	names := 0
	for _, pattern := range o.canServe {
		if prefix, isOpen := ranges.Open(pattern); isOpen && handlers[pattern] != nil {
			o.open[prefix] = handlers[pattern]
			continue
		}
		r, err := ranges.Parse(pattern)
		names += r.Len()
		switch {
		case pattern == "" || handlers[pattern] == nil:
			return nil, fmt.Errorf("client: the subscription %q needs a name and a handler", pattern)
		case err != nil:
			return nil, fmt.Errorf("client: the subscription %q %w", pattern, err)
		case names > ranges.MaxNames:
			return nil, fmt.Errorf("client: the handlers have more than %d subscriptions", ranges.MaxNames)
		}
		for _, earlier := range o.ranges {
			if name, twice := ranges.Common(earlier.Range, r); twice {
				return nil, fmt.Errorf("client: the subscription %q has two handlers", name)
			}
		}
		o.ranges = append(o.ranges, handledRange{r, handlers[pattern]})
	}
	return o, nil
}

// handlerOf returns the handler for a subscription, or nil. It prefers an exact name or a closed range, and then the
// open range with the longest prefix.
func (o *handlerTable) handlerOf(name string) (handler Handler, index string) {
	for _, r := range o.ranges {
		if index, found := r.Find(name); found {
			return r.handler, index
		}
	}
	for end := len(name); end >= 0 && handler == nil; end-- {
		handler = o.open[name[:end]]
	}
	return handler, ""
}
