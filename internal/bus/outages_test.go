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
		"it comes at once":  {func(p *Outages) { p.Connected() }, []string{"up"}},
		"it is away at the start": {
			func(p *Outages) { p.Disconnected(gone); p.Disconnected(gone); p.Connected() }, []string{"gone", "up"},
		},
		"it goes and comes": {
			func(p *Outages) { p.Connected(); p.Disconnected(gone); p.Disconnected(gone); p.Connected() },
			[]string{"up", "gone", "up"},
		},
		"publishers are blocked": {
			func(p *Outages) { p.Connected(); p.Blocked(memory); p.Blocked(disk); p.Blocked(nil) },
			[]string{"up", "memory", "up"},
		},
		"blocked before it consumes": {
			func(p *Outages) { p.Blocked(memory); p.Connected(); p.Blocked(nil) },
			[]string{"memory", "up"},
		},
		"it goes while it blocks": {
			func(p *Outages) {
				p.Connected()
				p.Blocked(memory)
				p.Disconnected(gone)
				p.Blocked(nil)
				p.Connected()
			},
			[]string{"up", "memory", "up"},
		},
		"a backlog comes and goes": {
			func(p *Outages) { p.Connected(); p.setBacklog(true); p.setBacklog(false) },
			[]string{"up", errBacklog.Error(), "up"},
		},
		"a backlog ends with its connection": {
			func(p *Outages) { p.Connected(); p.setBacklog(true); p.Disconnected(gone); p.Connected() },
			[]string{"up", errBacklog.Error(), "up"},
		},
		"the first attempt hangs": {
			func(p *Outages) { p.reportSlowConnect(); p.Connected() }, []string{ErrNotYet.Error(), "up"},
		},
		"the first attempt was in time": {func(p *Outages) { p.Connected(); p.reportSlowConnect() }, []string{"up"}},
		"a stop is no loss": {
			func(p *Outages) { p.Connected(); p.Blocked(memory); p.End(); p.Blocked(nil); p.Disconnected(gone) },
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
