// Package endpoint says how to reach a broker or a store: its URL, its credentials, and its files for TLS.
package endpoint

import (
	"cmp"
	"log/slog"
	"slices"
	"sync"
)

// Access has the user's settings for connecting to one server.
type Access struct {
	URL string
	// NewestURL, if set, returns the URL with its current credentials. It is called for each new connection.
	NewestURL func() string
	TLS       TLSFiles
}

// WithCredentials returns the URL whose credentials a new connection uses.
func (a Access) WithCredentials(first *URL) *URL {
	if a.NewestURL == nil {
		return first
	}
	newest, _ := ParseURL(a.NewestURL())
	return cmp.Or(newest, first)
}

// Credentials returns the user name and the password that a new connection uses.
func (a Access) Credentials(first *URL) (user, password string) {
	login := a.WithCredentials(first).User
	password, _ = login.Password()
	return login.Username(), password
}

// ReloadingURL returns a function for NewestURL, which calls read and falls back to the last valid result. It ignores a
// URL with other hosts, because that password is meant for another server.
func ReloadingURL(first string, read func() (string, error), log *slog.Logger) func() string {
	var mu sync.Mutex
	var ignored string
	last := first
	return func() string {
		mu.Lock()
		defer mu.Unlock()
		text, _ := read() // the file may be missing while it is replaced
		if text == first || shareAHost(first, text) {
			last = text
		} else if text != ignored && text != "" {
			ignored = text
			log.Warn("the URL's file is malformed or names other hosts; keeping the last login until a restart")
		}
		return last
	}
}

func shareAHost(a, b string) bool {
	one, _ := ParseURL(a)
	other, _ := ParseURL(b)
	return one != nil && other != nil &&
		slices.ContainsFunc(one.Hosts, func(host string) bool { return slices.Contains(other.Hosts, host) })
}
