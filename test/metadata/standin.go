package metadata

import (
	"net/http"
	"sync"
	"time"
)

// common is what the stand-ins share.
type common struct {
	mu sync.Mutex
	// trouble answers instead, when it returns true.
	trouble   func(http.ResponseWriter, *http.Request) bool
	ahead     time.Duration
	noticedAt time.Time
	asked     []Request
	changed   chan struct{}
}

// Request is one that came in.
type Request struct {
	Method, Path string
	At           time.Time
}

// Trouble lets f answer first; what it returns false for is answered as ever. Nil ends it.
func (c *common) Trouble(f func(http.ResponseWriter, *http.Request) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.trouble = f
}

// Ahead sets the service's clock ahead of the test's.
func (c *common) Ahead(by time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ahead = by
}

// NoticedAt is when a notice was first given out; zero before that.
func (c *common) NoticedAt() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.noticedAt
}

// Asked are the requests up to now.
func (c *common) Asked() []Request {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]Request(nil), c.asked...)
}

// begins notes a request, and is false when it was answered here.
func (c *common) begins(w http.ResponseWriter, r *http.Request) bool {
	c.mu.Lock()
	c.asked = append(c.asked, Request{r.Method, r.URL.Path, time.Now()})
	trouble := c.trouble
	now := time.Now().Add(c.ahead)
	c.mu.Unlock()
	w.Header().Set("Date", now.UTC().Format(http.TimeFormat))
	return trouble == nil || !trouble(w, r)
}

// notice notes that a notice is given out. It needs the lock.
func (c *common) notice() {
	if c.noticedAt.IsZero() {
		c.noticedAt = time.Now()
	}
}

// Slow is a Trouble: nothing comes before the asker gives up.
func Slow(_ http.ResponseWriter, r *http.Request) bool {
	<-r.Context().Done()
	return true
}

// Failing is a Trouble: every answer has that status.
func Failing(status int) func(http.ResponseWriter, *http.Request) bool {
	return func(w http.ResponseWriter, _ *http.Request) bool {
		w.WriteHeader(status)
		return true
	}
}
