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
	// coalesceFor is how soon after one rendering of a page the next may begin: who asks meanwhile waits for that one,
	// together with all others who do. A hundred dashboards that are told of one change cost little more than one.
	coalesceFor = 250 * time.Millisecond
	// turnsKept bounds the memory of pages that are no longer requested.
	turnsKept = 512
)

var errRenderPanic = errors.New("the request that rendered this page panicked")

// coalescer renders a page once for all requests that arrive at about the same time. No request gets a rendering that
// began before it arrived, so the page has the change that caused the request.
type coalescer struct {
	mu    sync.Mutex
	turns map[string]*turn
}

// turn is one page: when it was last begun, and who waits for the next time.
type turn struct {
	began time.Time
	next  *rendering
}

// rendering is one that is still to begin, or runs.
type rendering struct {
	done    chan struct{}
	picture picture
}

// get renders, or waits for the rendering of another request. A rendering serves other requests too, so it goes on if
// its own reader leaves.
func (s *coalescer) get(ctx context.Context, key string, render func(context.Context) picture) picture {
	r, mine, wait := s.join(key)
	if !mine {
		select {
		case <-r.done:
			return r.picture
		case <-ctx.Done():
			return picture{err: ctx.Err()}
		}
	}
	if wait > 0 {
		<-time.After(wait)
	}
	s.begin(key)
	defer close(r.done)
	r.picture.err = errRenderPanic // what the others get if render does not return
	r.picture = render(context.WithoutCancel(ctx))
	return r.picture
}

// join returns the page's next rendering, whether the caller is to do it, and how long to wait before.
func (s *coalescer) join(key string) (r *rendering, mine bool, wait time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.turns[key]
	if t == nil {
		s.sweep()
		t = &turn{}
		s.turns[key] = t
	}
	if t.next != nil {
		return t.next, false, 0
	}
	t.next = &rendering{done: make(chan struct{})}
	return t.next, true, time.Until(t.began.Add(coalesceFor))
}

// begin lets those who ask from now on wait for another rendering.
func (s *coalescer) begin(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.turns[key]
	t.began = time.Now()
	t.next = nil
}

// sweep forgets pages whose turn is over.
func (s *coalescer) sweep() {
	if len(s.turns) < turnsKept {
		return
	}
	for key, t := range s.turns {
		if t.next == nil && time.Since(t.began) > coalesceFor {
			delete(s.turns, key)
		}
	}
}

// coalesceKey is what a page depends on beside the state of the service.
func (s *site) coalesceKey(r *http.Request) string {
	key := r.Host + " " + r.URL.EscapedPath() + "?" + r.URL.RawQuery
	if auth.OverTLS(r) {
		key = "s " + key
	}
	return fmt.Sprintf("%#v %s %s", s.readerOf(r), theme(r), key)
}
