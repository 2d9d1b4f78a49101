package web

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/query"
)

const (
	// pingEvery is the interval of keep-alives. A page treats a longer silence as a lost connection.
	pingEvery = 10 * time.Second
	// minEventInterval is the shortest time between two messages, which limits how often a page reloads under load.
	minEventInterval = 400 * time.Millisecond
	// writeTimeout disconnects a client that does not read.
	writeTimeout = 10 * time.Second

	paramLastEventID = "last_event_id"
)

// live streams server-sent events that tell pages when to reload. "hello" and "ping" carry the server's clock, and
// "invalidate" carries a scope and a revision. An event's id is the revision up to which the client knows all changes,
// so a client that reconnects with the newest id need not reload. A new EventSource cannot set Last-Event-ID, so the
// URL may carry the id instead.
func (s *site) live(w http.ResponseWriter, r *http.Request) {
	select {
	case s.streams <- struct{}{}:
		defer func() { <-s.streams }()
	default:
		w.Header().Set("Retry-After", "10")
		http.Error(w, "too many live streams", http.StatusServiceUnavailable)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("Cache-Control", "no-store")
	// nginx buffers a stream otherwise.
	h.Set("X-Accel-Buffering", "no")
	if r.Method == http.MethodHead {
		w.WriteHeader(http.StatusOK)
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer context.AfterFunc(s.Term(), cancel)()
	var feed sync.WaitGroup
	defer feed.Wait()
	defer cancel()
	messages := make(chan string)
	feed.Go(func() {
		defer cancel()
		_ = s.invalidations(ctx, r, messages) // it ends only with ctx
	})
	for ping := time.Tick(pingEvery); ; {
		var message string
		select {
		case <-ctx.Done():
			return
		case message = <-messages:
		case <-ping:
			message = fmt.Sprintf("event: ping\ndata: {\"now\":%d}\n\n", s.Now().UnixMilli())
		}
		if !s.isStillLoggedIn(r) || flush(w, message) != nil {
			return
		}
	}
}

// invalidations formats the service's change notifications as events. During the pause after each, the service merges
// further changes.
func (s *site) invalidations(ctx context.Context, r *http.Request, messages chan<- string) error {
	source, _ := s.sourcesFor(s.viewerOf(r))
	return source.Invalidations(ctx, func(i query.Invalidation) error {
		var b strings.Builder
		id := s.processID + "-" + decimal(i.Revision)
		pause := minEventInterval
		if len(i.Scopes) == 0 { // the stream's first message
			missed := id != cmp.Or(r.Header.Get("Last-Event-ID"), r.URL.Query().Get(paramLastEventID))
			fmt.Fprintf(&b, "id: %s\nevent: hello\ndata: {\"now\":%d,\"missed\":%t}\n\n", id, s.Now().UnixMilli(),
				missed)
			pause = 0
		}
		for n, scope := range i.Scopes {
			if n == len(i.Scopes)-1 { // only the last event has the id, so that a client which misses it reloads
				fmt.Fprintf(&b, "id: %s\n", id)
			}
			fmt.Fprintf(&b, "event: invalidate\ndata: {\"scope\":%q,\"revision\":%d}\n\n", scope, i.Revision)
		}
		select {
		case messages <- b.String():
		case <-ctx.Done():
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
		return ctx.Err()
	})
}

// isStillLoggedIn reports whether the stream's login is still valid. If it is not, the stream ends, and the page
// reconnects with its current cookie.
func (s *site) isStillLoggedIn(r *http.Request) bool {
	if s.Login == nil {
		return true
	}
	now, err := s.Login.Authenticate(r)
	return err == nil && now.SameRights(auth.From(r.Context()))
}

func flush(w http.ResponseWriter, message string) error {
	control := http.NewResponseController(w)
	_ = control.SetWriteDeadline(time.Now().Add(writeTimeout)) // httptest's recorder has no deadline
	_, err := io.WriteString(w, message)
	return errors.Join(err, control.Flush())
}
