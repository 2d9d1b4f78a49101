package bus

import (
	"errors"
	"slices"
	"testing"
)

// transitions are what a receiver heard.
type transitions struct {
	Receiver

	calls []string
}

func (t *transitions) BusUp() { t.calls = append(t.calls, "up") }

func (t *transitions) BusDown(reason error) { t.calls = append(t.calls, reason.Error()) }

func TestOutages_TheReceiverHearsOfEdgesOnly(t *testing.T) {
	gone, memory, disk := errors.New("gone"), errors.New("memory"), errors.New("disk")
	for name, test := range map[string]struct {
		steps func(*Outages)
		want  []string
	}{
		"nothing was tried": {func(p *Outages) { p.Blocked(memory); p.Blocked(nil) }, nil},
		"it comes at once":  {func(p *Outages) { p.Consuming() }, []string{"up"}},
		"it is away at the start": {
			func(p *Outages) { p.Gone(gone); p.Gone(gone); p.Consuming() }, []string{"gone", "up"},
		},
		"it goes and comes": {
			func(p *Outages) { p.Consuming(); p.Gone(gone); p.Gone(gone); p.Consuming() },
			[]string{"up", "gone", "up"},
		},
		"publishers are blocked": {
			func(p *Outages) { p.Consuming(); p.Blocked(memory); p.Blocked(disk); p.Blocked(nil) },
			[]string{"up", "memory", "up"},
		},
		"blocked before it consumes": {
			func(p *Outages) { p.Blocked(memory); p.Consuming(); p.Blocked(nil) },
			[]string{"memory", "up"},
		},
		"it goes while it blocks": {
			func(p *Outages) { p.Consuming(); p.Blocked(memory); p.Gone(gone); p.Blocked(nil); p.Consuming() },
			[]string{"up", "memory", "up"},
		},
		"a backlog comes and goes": {
			func(p *Outages) { p.Consuming(); p.setBacklog(true); p.setBacklog(false) },
			[]string{"up", errBacklog.Error(), "up"},
		},
		"a backlog ends with its connection": {
			func(p *Outages) { p.Consuming(); p.setBacklog(true); p.Gone(gone); p.Consuming() },
			[]string{"up", errBacklog.Error(), "up"},
		},
		"the first attempt hangs": {
			func(p *Outages) { p.reportSlowConnect(); p.Consuming() }, []string{ErrNotYet.Error(), "up"},
		},
		"the first attempt was in time": {func(p *Outages) { p.Consuming(); p.reportSlowConnect() }, []string{"up"}},
		"a stop is no loss": {
			func(p *Outages) { p.Consuming(); p.Blocked(memory); p.End(); p.Blocked(nil); p.Gone(gone) },
			[]string{"up", "memory"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := &transitions{}
			test.steps(NewOutages(r))
			if !slices.Equal(r.calls, test.want) {
				t.Errorf("the receiver heard %q, want %q", r.calls, test.want)
			}
		})
	}
}
