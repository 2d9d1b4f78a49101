package web

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
)

const (
	// pingEvery is how often a silent stream says that it is alive; the page takes a longer silence for a loss.
	pingEvery = 10 * time.Second
	// gather is how long the stream collects notices, so that a burst is one write.
	gather = 20 * time.Millisecond
	// pace is the pause between two writes: under load a page hears of a scope at most so often.
	pace = 400 * time.Millisecond
	// writeTimeout cuts off a reader that does not read.
	writeTimeout = 10 * time.Second

	paramLastEventID = "last_event_id"
)

type stream struct {
	w   http.ResponseWriter
	rc  *http.ResponseController
	now func() time.Time
	// boot tells this process' revisions from those of the one before.
	boot string
}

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
	out := &stream{w: w, rc: http.NewResponseController(w), now: s.Now, boot: s.boot}
	if err := s.follow(r, out); err != nil {
		s.Logger.Debug("live stream ended", slog.Any("error", err))
	}
}

func lastEventID(r *http.Request) string {
	return cmp.Or(r.Header.Get("Last-Event-ID"), r.URL.Query().Get(paramLastEventID))
}

// follow writes until the reader goes, the service ends the feed, or the site stops.
func (s *site) follow(r *http.Request, out *stream) error {
	ctx, cancel := context.WithCancel(r.Context())
	defer context.AfterFunc(s.Term(), cancel)()
	notices := make(chan coordinator.Invalidation)
	ended := make(chan error, 1)
	go func() {
		defer close(ended)
		ended <- s.Service.Invalidations(ctx, func(i coordinator.Invalidation) error {
			select {
			case notices <- i:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})
	}()
	// The feed must have let go before the handler returns.
	defer func() {
		cancel()
		for range ended { // until it is closed
		}
	}()

	ping := time.NewTicker(pingEvery)
	defer ping.Stop()
	greeted := false
	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-ended:
			return err
		case <-ping.C:
			if !s.knows(r) {
				return nil
			}
			if err := out.send(out.clock("ping")); err != nil {
				return err
			}
		case first := <-notices:
			if !s.knows(r) {
				return nil
			}
			if !greeted {
				greeted = true
				if err := out.send(out.hello(first.Revision, lastEventID(r))); err != nil {
					return err
				}
				continue
			}
			if err := out.send(out.batch(first, notices)); err != nil {
				return err
			}
			select {
			case <-time.After(pace):
			case <-ctx.Done():
			}
		}
	}
}

// knows reports whether the reader may still read. If its token was revoked or its session is over, the page asks again
// with the cookie of now.
func (s *site) knows(r *http.Request) bool {
	if s.Login == nil {
		return true
	}
	_, known := s.Login.Authenticate(r)
	return known
}

// batch collects what follows within a moment. Only its last event has an id: whoever did not get that one
// misses something.
func (o *stream) batch(first coordinator.Invalidation, notices <-chan coordinator.Invalidation) []byte {
	scopes, revision := slices.Clone(first.Scopes), first.Revision
	timer := time.NewTimer(gather)
	defer timer.Stop()
	for {
		select {
		case i := <-notices:
			for _, scope := range i.Scopes {
				if !slices.Contains(scopes, scope) {
					scopes = append(scopes, scope)
				}
			}
			revision = i.Revision
		case <-timer.C:
			var b []byte
			for i, scope := range scopes {
				if i == len(scopes)-1 {
					b = append(b, "id: "+o.id(revision)+"\n"...)
				}
				b = append(b, invalidation(scope, revision)...)
			}
			return b
		}
	}
}

func invalidation(scope string, revision uint64) []byte {
	name, err := json.Marshal(scope)
	if err != nil {
		return nil
	}
	b := append([]byte("event: invalidate\ndata: {\"scope\":"), name...)
	b = append(b, `,"revision":`...)
	b = strconv.AppendUint(b, revision, 10)
	return append(b, "}\n\n"...)
}

func (o *stream) id(revision uint64) string { return o.boot + "-" + strconv.FormatUint(revision, 10) }

// hello greets a reader that knows everything up to the event last.
func (o *stream) hello(revision uint64, last string) []byte {
	id := o.id(revision)
	b := append([]byte("id: "+id+"\nevent: hello\ndata: {\"now\":"), strconv.FormatInt(o.now().UnixMilli(), 10)...)
	b = append(b, `,"missed":`...)
	return append(strconv.AppendBool(b, id != last), "}\n\n"...)
}

func (o *stream) clock(event string) []byte {
	b := append([]byte("event: "+event+"\ndata: {\"now\":"), strconv.FormatInt(o.now().UnixMilli(), 10)...)
	return append(b, "}\n\n"...)
}

func (o *stream) send(b []byte) error {
	// A writer without deadlines (a test's recorder) is written to without one.
	_ = o.rc.SetWriteDeadline(time.Now().Add(writeTimeout))
	if _, err := o.w.Write(b); err != nil {
		return err
	}
	return o.rc.Flush()
}
