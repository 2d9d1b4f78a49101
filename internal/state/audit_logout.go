package state

import "time"

// Logouts lists the dashboard sessions that one user or token has logged out of, and that have not expired yet.
type Logouts struct {
	Sessions []Logout `json:"sessions"`
	// AllUntil invalidates every session that expires by this time. It covers the logouts that no longer fit into
	// Sessions.
	AllUntil time.Time `json:"all_until,omitzero"`
}

// Logout is one session, and when it would have expired.
type Logout struct {
	Session string    `json:"session"`
	Expires time.Time `json:"expires"`
}

// LogoutLog is the table of logouts, keyed by the principal's name.
type LogoutLog struct{ Table[*Logouts] }

func newLogoutLog() LogoutLog {
	return LogoutLog{newTable[Logouts](extensionPrefix+"logouts", timesStay)}
}

// Has reports whether a session was logged out.
func (t *LogoutLog) Has(principal string, s Logout) bool {
	r := t.Get(principal)
	if r == nil {
		return false
	}
	for _, ended := range r.Sessions {
		if ended.Session == s.Session {
			return true
		}
	}
	return !s.Expires.After(r.AllUntil)
}

// PutLogouts writes a principal's record. If r is nil, it deletes the record.
func (d *Draft) PutLogouts(principal string, r *Logouts) { put(d, &d.Logouts.Table, principal, r) }
