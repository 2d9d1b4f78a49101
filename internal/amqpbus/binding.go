package amqpbus

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/coordsvc/coordsvc/internal/model"
)

// maxName is the longest name of an exchange or queue that AMQP carries, in bytes.
const maxName = 255

// Binding is a further exchange to listen to. Its messages belong to Group unless they name one themselves.
type Binding struct{ Exchange, Group string }

// ParseBinding reads "exchange=group"; without "=group" it is the default group.
func ParseBinding(s string) (Binding, error) {
	exchange, group, named := strings.Cut(s, "=")
	if !named {
		group = model.DefaultGroup
	}
	b := Binding{exchange, group}
	if err := b.check(); err != nil {
		return Binding{}, err
	}
	return b, nil
}

// check: a group is what every other way in takes for one, for its messages are judged like theirs.
func (b Binding) check() error {
	exchange := b.Exchange != "" && len(b.Exchange) <= maxName && utf8.ValidString(b.Exchange)
	if !exchange || model.DefaultLimits().CheckID("/group", b.Group) != nil {
		return fmt.Errorf("%q is not EXCHANGE=GROUP, for example events=orders, with names of 1 to %d bytes without control characters",
			b.String(), maxName)
	}
	return nil
}

func (b Binding) String() string { return b.Exchange + "=" + b.Group }
