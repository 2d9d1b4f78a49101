package rules

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/rules/audit"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestLogOut_StaysBoundedAndRevivesNoSession(t *testing.T) {
	t.Parallel()
	began := time.Date(2026, 7, 27, 12, 0, 0, 0, time.UTC)
	session := func(i int) state.Logout {
		return state.Logout{Session: strconv.Itoa(i), Expires: began.Add(time.Hour + time.Duration(i)*time.Second)}
	}
	d := &state.Draft{State: state.New()}
	d.Open(began)
	for i := range keptLogouts + 10 {
		audit.LogOut(d, "ann", session(i))
	}
	assert.Len(t, d.Logouts.Get("ann").Sessions, keptLogouts)
	for i := range keptLogouts + 10 {
		assert.True(t, d.Logouts.Has("ann", session(i)), i)
	}
	assert.False(t, d.Logouts.Has("ann", session(keptLogouts+10)))
	assert.False(t, d.Logouts.Has("bob", session(0)))

	d.Open(began.Add(2 * time.Hour))
	audit.LogOut(d, "bob", session(10_000))
	assert.Nil(t, d.Logouts.Get("ann"), "her sessions have expired")
}
