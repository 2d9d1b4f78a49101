package cluster

import (
	"fmt"
	"net"
	"net/http"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
)

// failingDial is a transport that never connects.
type failingDial struct{ err error }

func (f failingDial) RoundTrip(*http.Request) (*http.Response, error) {
	return nil, &net.OpError{Op: "dial", Err: fmt.Errorf("connect: %w", f.err)}
}

func TestNoteOwnLimit_CountsOnlyTheStandbysOwnLimits(t *testing.T) {
	for cause, own := range map[error]bool{
		syscall.EMFILE: true, syscall.ENFILE: true, syscall.EADDRNOTAVAIL: true, syscall.ECONNREFUSED: false,
	} {
		bubble(t, func(t *testing.T, r *rig) {
			r.pass(0)
			r.transport = failingDial{cause}
			r.leads("a")
			status, _, _ := r.ask(http.MethodPost, "/v1/heartbeats", "{}")
			assert.Equal(t, http.StatusServiceUnavailable, status)
			r.pass(0)
			assert.Equal(t, own, r.refused.Load(), "%v; no leader has received the report yet", cause)
		})
	}
}
