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
	// pingEvery is how often a silent stream says that it is alive; the page takes a longer silence for a loss.
	pingEvery = 10 * time.Second
	// pace is the pause between two writes: under load a page hears of a scope at most so often.
	pace = 400 * time.Millisecond
	// writeTimeout cuts off a reader that does not read.
	writeTimeout = 10 * time.Second

	paramLastEventID = "last_event_id"
)

// live streams invalidations as server-sent events: `hello` and `ping` carry the server's clock, `invalidate` a scope
// and a revision. An id names the revision up to which the reader has been told everything: who comes back with the
// newest one has missed nothing, and is told so. An EventSource that a page makes anew cannot set the header, so the
// address may carry the id as well.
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
		if !s.knows(r) || flush(w, message) != nil {
			return
		}
	}
}

// invalidations formats the service's notices. During the pause after each, the service merges further changes.
func (s *site) invalidations(ctx context.Context, r *http.Request, messages chan<- string) error {
	source, _ := s.sourcesFor(s.readerOf(r))
	return source.Invalidations(ctx, func(i query.Invalidation) error {
		var b strings.Builder
		id := s.boot + "-" + decimal(i.Revision)
		pause := pace
		if len(i.Scopes) == 0 { // the first one
			missed := id != cmp.Or(r.Header.Get("Last-Event-ID"), r.URL.Query().Get(paramLastEventID))
			fmt.Fprintf(&b, "id: %s\nevent: hello\ndata: {\"now\":%d,\"missed\":%t}\n\n", id, s.Now().UnixMilli(),
				missed)
			pause = 0
		}
		for n, scope := range i.Scopes {
			if n == len(i.Scopes)-1 { // a reader without the last event has missed something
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

// knows reports whether the reader may still read. If its token was revoked or its session is over, the page asks again
// with the cookie of now.
func (s *site) knows(r *http.Request) bool {
	if s.Login == nil {
		return true
	}
	now, err := s.Login.Authenticate(r)
	return err == nil && now.SameRights(auth.From(r.Context()))
}

func flush(w http.ResponseWriter, message string) error {
	control := http.NewResponseController(w)
	_ = control.SetWriteDeadline(time.Now().Add(writeTimeout)) // a test's recorder has none
	_, err := io.WriteString(w, message)
	return errors.Join(err, control.Flush())
}
