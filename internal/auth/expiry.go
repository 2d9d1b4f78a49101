package auth

import (
	"errors"
	"time"
)

// expiryNotice is how long before a token's expiry the log warns of it.
const expiryNotice = 7 * 24 * time.Hour

// ParseExpiry reads a time, or a date. A date stands for its beginning in UTC.
func ParseExpiry(text string) (time.Time, error) {
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		if at, err := time.Parse(layout, text); err == nil && !at.IsZero() {
			return at, nil
		}
	}
	return time.Time{}, errors.New("must be a date such as 2027-01-31, or a time such as 2027-01-31T18:00:00Z")
}

// Expired reports whether the token has expired.
func (e Entry) Expired(now time.Time) bool { return !e.ExpiresAt.IsZero() && !now.Before(e.ExpiresAt) }

// unlessExpired returns the entry's principal if the token is known and has not expired. It reads the clock only for a
// token with an expiry, because it runs for every heartbeat.
func (f *File) unlessExpired(e Entry, known bool) (Principal, bool) {
	if !known || !e.ExpiresAt.IsZero() && e.Expired(f.options.Now()) {
		return Principal{}, false
	}
	return e.Principal, true
}

// warnOfExpiries logs one warning when a token is about to expire, and another when it has expired.
func (f *File) warnOfExpiries() {
	now := f.options.Now()
	warned := map[string]string{}
	for _, e := range f.current.Load().tokens.entries {
		switch {
		case e.Expired(now):
			warned[e.id] = "token has expired"
		case e.Expired(now.Add(expiryNotice)):
			warned[e.id] = "token expires soon"
		default:
			continue
		}
		if warned[e.id] != f.warned[e.id] {
			f.options.Logger.Warn(warned[e.id], "principal", e.Name, "expires_at", e.ExpiresAt) //nolint:sloglint // one of two constants
		}
	}
	f.warned = warned
}
