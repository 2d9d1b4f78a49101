package amqpbus

import (
	"errors"
	"slices"
	"testing"
)

// transitions are what a receiver heard.
type transitions struct {
	*recorder
	calls []string
}

func (t *transitions) BusUp() { t.calls = append(t.calls, "up") }

func (t *transitions) BusDown(reason error) { t.calls = append(t.calls, reason.Error()) }

func TestPresence_TheReceiverHearsOfEdgesOnly(t *testing.T) {
	gone := errors.New("gone")
	for name, test := range map[string]struct {
		steps func(*presence)
		want  []string
	}{
		"nothing was tried": {func(p *presence) { p.blocks("memory"); p.blocks("") }, nil},
		"it comes at once":  {func(p *presence) { p.consuming() }, []string{"up"}},
		"it is away at the start": {
			func(p *presence) { p.gone(gone); p.gone(gone); p.consuming() }, []string{"gone", "up"},
		},
		"it goes and comes": {
			func(p *presence) { p.consuming(); p.gone(gone); p.gone(gone); p.consuming() },
			[]string{"up", "gone", "up"},
		},
		"publishers are blocked": {
			func(p *presence) { p.consuming(); p.blocks("memory"); p.blocks("disk"); p.blocks("") },
			[]string{"up", "RabbitMQ blocks publishers: memory", "up"},
		},
		"blocked before it consumes": {
			func(p *presence) { p.blocks("memory"); p.consuming(); p.blocks("") },
			[]string{"RabbitMQ blocks publishers: memory", "up"},
		},
		"it goes while it blocks": {
			func(p *presence) { p.consuming(); p.blocks("memory"); p.gone(gone); p.blocks(""); p.consuming() },
			[]string{"up", "RabbitMQ blocks publishers: memory", "up"},
		},
		"a backlog comes and goes": {
			func(p *presence) { p.consuming(); p.lags(true); p.lags(false) }, []string{"up", errBacklog.Error(), "up"},
		},
		"a backlog ends with its connection": {
			func(p *presence) { p.consuming(); p.lags(true); p.gone(gone); p.consuming() },
			[]string{"up", errBacklog.Error(), "up"},
		},
		"a stop is no loss": {
			func(p *presence) { p.consuming(); p.blocks("memory"); p.end(); p.blocks(""); p.gone(gone) },
			[]string{"up", "RabbitMQ blocks publishers: memory"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := &transitions{recorder: &recorder{}}
			test.steps(newPresence(r))
			if !slices.Equal(r.calls, test.want) {
				t.Errorf("the receiver heard %q, want %q", r.calls, test.want)
			}
		})
	}
}
