package ratelimit

import (
	"fmt"
	"net/http"
	"net/netip"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth"
)

type rig struct {
	*Limiter

	now time.Time
}

func newRig(perSecond int) *rig {
	r := &rig{now: time.Unix(0, 0)}
	now := func() time.Time { return r.now }
	r.Limiter = New(Options{PerSecond: perSecond, HeartbeatTimeout: 15 * time.Second, Now: now})
	return r
}

func (l *rig) work(r *http.Request, call Instance, known func() bool) *Error {
	return l.Worker(r, new(auth.From(r.Context())), call, known)
}

func from(address string) *http.Request { return &http.Request{RemoteAddr: address} }

func as(t *testing.T, name string, limit int) *http.Request {
	t.Helper()
	return from("192.0.2.1:1").WithContext(auth.With(t.Context(), auth.Principal{Name: name, RateLimit: limit}))
}

// admitted counts how many of 2,000 attempts at one instant pass.
func admitted(attempt func(i int) *Error) (n int) {
	for i := range 2000 {
		if attempt(i) == nil {
			n++
		}
	}
	return n
}

func known() bool   { return true }
func unknown() bool { return false }

func TestRequest_AllowsASecondsWorthAtOnce(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ general, own, want int }{
		{0, 0, 2000}, {5, 0, 5}, {5, 50, 50}, {5, 2, 2}, {0, 7, 7}, {5, auth.Unlimited, 2000},
	} {
		l := newRig(c.general)
		for _, name := range []string{"ann", "bob"} {
			r := as(t, name, c.own)
			assert.Equal(t, c.want, admitted(func(int) *Error { return l.Request(r) }), "%+v", c)
		}
	}
}

func TestRequest_RefillsAtItsRate(t *testing.T) {
	t.Parallel()
	l := newRig(4)
	r := as(t, "ann", 0)
	admitted(func(int) *Error { return l.Request(r) })
	l.now = l.now.Add(250*time.Millisecond - 1)
	refusal := l.Request(r)
	require.NotNil(t, refusal)
	assert.Equal(t, "1", refusal.RetryAfter())
	l.now = l.now.Add(1)
	assert.Nil(t, l.Request(r))
	assert.NotNil(t, l.Request(r))
	l.now = l.now.Add(time.Hour)
	assert.Equal(t, 4, admitted(func(int) *Error { return l.Request(r) }), "a pause saves nothing up")
}

func TestRequest_WithoutTokensCountsEachAddress(t *testing.T) {
	t.Parallel()
	l := newRig(1)
	for _, c := range []struct {
		address string
		passes  bool
	}{
		{"192.0.2.1:1", true},
		{"192.0.2.1:2", false},
		{"[::ffff:192.0.2.1]:3", false},
		{"192.0.2.2:1", true},
		{"[2001:db8::1]:1", true},
		{"[2001:db8::2]:1", false},
		{"[2001:db8:0:1::1]:1", true},
	} {
		assert.Equal(t, c.passes, l.Request(from(c.address)) == nil, c.address)
	}
}

func TestWorker_NeverLimitsAFleetThatKeepsItsPace(t *testing.T) {
	t.Parallel()
	l := newRig(1)
	r := as(t, "fleet", 0)
	for range 3 {
		admitted(func(int) *Error { return l.Request(r) })
		admitted(func(int) *Error { return l.work(r, Instance{Operation: "claim", ID: "0"}, known) })
		admitted(func(i int) *Error {
			return l.work(r, Instance{Operation: "beat", ID: fmt.Sprint("new", i)}, unknown)
		})
		for i := range 3 * generationSize {
			require.Nil(t, l.work(r, Instance{Operation: "beat", ID: strconv.Itoa(i)}, known))
		}
		l.now = l.now.Add(5 * time.Second)
	}
}

func TestWorker_LimitsBusyLoopsAndChangingIDs(t *testing.T) {
	t.Parallel()
	l := newRig(3)
	r := as(t, "fleet", 0)
	assert.Equal(t, instanceRate, admitted(func(int) *Error { return l.work(r, Instance{ID: "w"}, known) }))
	assert.Equal(
		t,
		longPollRate,
		admitted(func(int) *Error { return l.work(r, Instance{ID: "w", Held: true}, known) }),
	)
	assert.Equal(t, newInstances,
		admitted(func(i int) *Error { return l.work(r, Instance{ID: strconv.Itoa(i)}, unknown) }))
	assert.Nil(t, l.work(as(t, "other", 0), Instance{ID: "w"}, known), "another token cannot spend a worker's budget")
}

func TestFailedSignIn_LimitsProgramsOnlyWithAGeneralLimit(t *testing.T) {
	t.Parallel()
	r := from("192.0.2.1:1")
	off, on := newRig(0), newRig(100)
	assert.Equal(t, 2000, admitted(func(int) *Error { return off.Unauthenticated(r) }))
	assert.Equal(t, failureBurst, admitted(func(int) *Error { return off.FailedSignIn(r) }))
	assert.Equal(t, failureBurst, admitted(func(int) *Error { return on.Unauthenticated(r) }))
	assert.Nil(t, on.Unauthenticated(from("192.0.2.2:1")))
}

func TestRequest_AFloodOfAddressesFillsTwoGenerationsAndLimitsNoOther(t *testing.T) {
	t.Parallel()
	l := newRig(1)
	address := netip.MustParseAddr("10.0.0.0")
	for range 5 * generationSize {
		address = address.Next()
		require.Nil(t, l.Request(from(address.String()+":1")))
	}
	assert.LessOrEqual(t, len(l.callers.newer)+len(l.callers.older), 2*generationSize)
}

func TestWorker_AllocatesNothing(t *testing.T) {
	l := newRig(1000)
	r := as(t, "fleet", 0)
	assert.Zero(t, testing.AllocsPerRun(100, func() { _ = l.work(r, Instance{Group: "g", ID: "w"}, known) }))
}
