package app

import (
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

type closable struct {
	net.Conn

	name   string
	closed *[]string
}

func (*closable) RemoteAddr() net.Addr { return &net.TCPAddr{} }

func (c *closable) Close() error {
	*c.closed = append(*c.closed, c.name)
	return nil
}

func TestCloseWaiting_ClosesTheLongestWaitingFirstAndNoActiveOne(t *testing.T) {
	var s connTracker
	var closed []string
	conns := map[string]net.Conn{}
	for _, name := range []string{"used again", "active", "gone", "unused"} {
		conns[name] = &closable{name: name, closed: &closed}
		s.add(conns[name])
	}
	s.changed(conns["used again"], http.StateActive)
	s.changed(conns["used again"], http.StateIdle)
	s.changed(conns["active"], http.StateActive)
	s.changed(conns["gone"], http.StateClosed)
	s.closeIdle(1, time.Hour)
	assert.Empty(t, closed)
	s.closeIdle(1, 0)
	assert.Equal(t, []string{"unused", "used again"}, closed)

	s.changed(conns["unused"], http.StateClosed)
	s.changed(conns["active"], http.StateIdle)
	s.closeIdle(1, 0)
	assert.Equal(t, []string{"unused", "used again", "active"}, closed)
	assert.Zero(t, s.count)
	assert.Zero(t, s.queue.Len())
}

func TestAdmission_LifelinesGetOnlySpareFiles(t *testing.T) {
	a := connLimiter{
		limit: func() int { return 4 }, outOfMemory: func() bool { return false },
		refused: func() { t.Error("a caller was refused") },
	}
	var closed []string
	connect := func(name string, state http.ConnState) {
		c := &closable{name: name, closed: &closed}
		assert.Equal(t, false, a.accepted(t.Context(), c).Value(surplusKey{}), name)
		a.changed(c, http.StateActive)
		a.changed(c, state)
	}
	connect("first heartbeat", http.StateActive)
	connect("first lifeline", http.StateHijacked)
	connect("second heartbeat", http.StateActive)
	connect("second lifeline", http.StateHijacked)
	assert.Equal(t, []string{"second lifeline"}, closed)
	connect("third heartbeat", http.StateActive)
	assert.Equal(t, []string{"second lifeline", "first lifeline"}, closed, "although it is new")
}
