package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/auth"
)

const (
	// coalesceFor is the shortest time between two renderings of one page. Requests in between wait, and share the next
	// rendering, so a hundred open dashboards cost little more than one.
	coalesceFor = 250 * time.Millisecond
	// maxSlots is the number of tracked pages above which idle ones are removed.
	maxSlots = 512
)

var errRenderPanic = errors.New("the request that rendered this page panicked")

// coalescer renders a page once for all requests that arrive at about the same time. No request gets a rendering that
// began before it arrived, so a page that reloads because of a change always sees that change.
type coalescer struct {
	mu    sync.Mutex
	turns map[string]*renderSlot
}

// renderSlot has the state of one page: when its last rendering began, and the next rendering, if requests wait for
// one.
type renderSlot struct {
	began time.Time
	next  *rendering
}

// rendering is a pending or running rendering, which several requests share.
type rendering struct {
	done         chan struct{}
	renderedPage renderedPage
}

// get renders a page, or waits for another request's rendering. A rendering is shared, so it continues if its own
// client disconnects.
func (s *coalescer) get(ctx context.Context, key string, render func(context.Context) renderedPage) renderedPage {
	r, mine, wait := s.join(key)
	if !mine {
		select {
		case <-r.done:
			return r.renderedPage
		case <-ctx.Done():
			return renderedPage{err: ctx.Err()}
		}
	}
	if wait > 0 {
		<-time.After(wait)
	}
	s.begin(key)
	defer close(r.done)
	r.renderedPage.err = errRenderPanic // the other requests get this if render panics
	r.renderedPage = render(context.WithoutCancel(ctx))
	return r.renderedPage
}

// join returns the page's next rendering, whether the caller must run it, and how long to wait first.
func (s *coalescer) join(key string) (r *rendering, mine bool, wait time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.turns[key]
	if t == nil {
		s.sweep()
		t = &renderSlot{}
		s.turns[key] = t
	}
	if t.next != nil {
		return t.next, false, 0
	}
	t.next = &rendering{done: make(chan struct{})}
	return t.next, true, time.Until(t.began.Add(coalesceFor))
}

// begin marks a rendering as started, so that later requests wait for the next one.
func (s *coalescer) begin(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.turns[key]
	t.began = time.Now()
	t.next = nil
}

// sweep forgets the pages that nobody has requested lately.
func (s *coalescer) sweep() {
	if len(s.turns) < maxSlots {
		return
	}
	for key, t := range s.turns {
		if t.next == nil && time.Since(t.began) > coalesceFor {
			delete(s.turns, key)
		}
	}
}

// coalesceKey returns everything that a page depends on, apart from the service's state.
func (s *site) coalesceKey(r *http.Request) string {
	key := r.Host + " " + r.URL.EscapedPath() + "?" + r.URL.RawQuery
	if auth.OverTLS(r) {
		key = "s " + key
	}
	return fmt.Sprintf("%#v %s %s", s.viewerOf(r), theme(r), key)
}
