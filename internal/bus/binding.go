package bus

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/coordsvc/coordsvc/internal/model"
)

// MaxName is the maximum length of a source's name in bytes. It is AMQP's limit.
const MaxName = 255

// Binding connects one of an application's own exchanges, streams or topics to a group. Such a source may also carry
// unrelated messages.
type Binding struct {
	// Source is the name of the exchange, stream or topic. Its messages belong to Group, unless they name a group
	// themselves.
	Source, Group string
	// Replies is true if the group's outgoing messages are published there too, as events of eventsource-py.
	Replies bool
}

// ParseBinding parses "source=group". Without "=group", the source is bound to the default group.
func ParseBinding(s string) (Binding, error) {
	source, group, named := strings.Cut(s, "=")
	if !named {
		group = model.DefaultGroup
	}
	b := Binding{Source: source, Group: group}
	if err := b.check(); err != nil {
		return Binding{}, err
	}
	return b, nil
}

func (b Binding) check() error {
	source := b.Source != "" && len(b.Source) <= MaxName && utf8.ValidString(b.Source)
	if !source || model.DefaultLimits().CheckID("/group", b.Group) != nil {
		return fmt.Errorf("%q is not SOURCE=GROUP, for example events=orders, "+
			"with names of 1 to %d bytes without control characters", b.String(), MaxName)
	}
	return nil
}

func (b Binding) String() string { return b.Source + "=" + b.Group }

// CheckBindings returns an error if a source is bound twice, or is one of the service's own sources under prefix.
func CheckBindings(bindings []Binding, prefix string) error {
	seen := map[string]bool{}
	for _, b := range bindings {
		switch err := b.check(); {
		case err != nil:
			return err
		case b.Source == prefix:
			// Messages that replicas publish there omit the default group, so the source cannot mean another one.
			return fmt.Errorf("%q names the service's own prefix, which serves the default group", b.String())
		case seen[b.Source]:
			return fmt.Errorf("%q names a source that is bound already, and its messages belong to one group",
				b.String())
		}
		seen[b.Source] = true
	}
	return nil
}
