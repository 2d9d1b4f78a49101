package audit

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/state"
)

// keptLogouts bounds one principal's record. Beyond it, a logout also ends that principal's oldest sessions.
const keptLogouts = 500

// LogOut ends a session. It also forgets the logouts of sessions that have expired since.
func LogOut(d *state.Draft, principal string, session state.Logout) {
	expired := func(s state.Logout) bool { return s.Expires.Before(d.Now) }
	lasts := func(s state.Logout) bool { return !expired(s) }
	var r state.Logouts
	if old := d.Logouts.Get(principal); old != nil {
		r = state.Logouts{Sessions: slices.DeleteFunc(slices.Clone(old.Sessions), expired), AllUntil: old.AllUntil}
	}
	r.Sessions = append(r.Sessions, session)
	slices.SortStableFunc(r.Sessions, func(a, b state.Logout) int { return a.Expires.Compare(b.Expires) })
	if len(r.Sessions) > keptLogouts {
		r.AllUntil = r.Sessions[0].Expires
		r.Sessions = r.Sessions[1:]
	}
	d.PutLogouts(principal, &r)
	for name, other := range d.Logouts.All() { // deleting one record is enough, because each logout adds at most one
		if !slices.ContainsFunc(other.Sessions, lasts) {
			d.PutLogouts(name, nil)
			return
		}
	}
}
