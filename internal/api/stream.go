package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

const (
	// streamBatch is how many events are fetched at once.
	streamBatch = 100
	// streamChunk is how many bytes a stream buffers before it sends them.
	streamChunk = 64 << 10
	// streamRetry is how long a browser waits before it connects again.
	streamRetry = 2 * time.Second
)

// stream sends events until the client leaves or reads too slowly, or until the leader's term ends. It has no queue of
// its own: it reads from the journal, and a client that falls behind the journal's oldest event gets a gap.
func (a *API) stream(
	w http.ResponseWriter, r *http.Request, filter query.EventQuery, after *query.Position,
) error {
	ctx, leave, err := a.streams.join(r.Context(), filter.Group)
	if err != nil {
		return err
	}
	defer leave()
	s := &eventStream{
		api: a, filter: filter, request: r, out: w, control: http.NewResponseController(w), pos: a.reader.Head(),
		matchesSubscription: query.SubscriptionFilter(filter.Subscription),
	}
	if after != nil {
		s.pos = *after
	}
	h := w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("X-Accel-Buffering", "no") // nginx would hold events back
	w.WriteHeader(http.StatusOK)
	if err := s.run(ctx); err != nil {
		if errors.Is(err, os.ErrDeadlineExceeded) {
			a.streams.countCut()
		}
		a.log.DebugContext(r.Context(), "stream cut", "error", err)
	}
	return nil
}

// eventStream is one client's stream.
type eventStream struct {
	api    *API
	filter query.EventQuery
	// matchesSubscription reports whether an event matches the filter's Subscription.
	matchesSubscription func(event []byte) bool
	request             *http.Request
	out                 http.ResponseWriter
	control             *http.ResponseController
	// pos is the position up to which the client has seen the journal.
	pos  query.Position
	sent time.Time
	buf  bytes.Buffer
}

// run sends events until the stream ends. It returns nil if the server or the client has ended it in order.
func (s *eventStream) run(ctx context.Context) error {
	fmt.Fprintf(&s.buf, "retry: %d\n", streamRetry.Milliseconds())
	s.addPosition()
	if err := s.flush(); err != nil {
		return err
	}
	for ctx.Err() == nil {
		batch, err := s.wait(ctx)
		entries := slices.Values(batch)
		if !s.api.mayStillRead(s.request) {
			return nil // the client's token was revoked, or its rights have changed
		}
		if errors.Is(err, model.ErrGap) {
			entries = s.sendGap()
			err = nil
		}
		// A timeout only means that the next keep-alive is due.
		if err != nil && !errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
			return err
		}
		for e := range entries {
			s.add(&e)
			if s.buf.Len() < streamChunk {
				continue
			}
			if err := s.flush(); err != nil {
				return err
			}
		}
		if err := s.keepAlive(); err != nil {
			return err
		}
	}
	return nil
}

// keepAlive flushes the pending events, or sends a keep-alive after a long silence. That keeps proxies from closing the
// connection, and moves the client's position past the events that its filter hides.
func (s *eventStream) keepAlive() error {
	if s.buf.Len() == 0 {
		if s.api.opts.Now().Sub(s.sent) < s.api.opts.StreamKeepAlive {
			return nil
		}
		s.buf.WriteString(":\n")
		s.addPosition()
	}
	return s.flush()
}

// wait returns the next events, or times out when a keep-alive is due.
func (s *eventStream) wait(ctx context.Context) ([]query.JournalEntry, error) {
	silent := s.api.opts.StreamKeepAlive - s.api.opts.Now().Sub(s.sent)
	ctx, cancel := context.WithTimeout(ctx, max(silent, 0))
	defer cancel()
	return s.api.reader.After(ctx, s.pos, s.filter, streamBatch)
}

// sendGap tells the client that it has missed events, and returns those that the journal still has.
func (s *eventStream) sendGap() iter.Seq[query.JournalEntry] {
	fmt.Fprintf(&s.buf, "event: gap\ndata: {\"after\":\"%s\"}\n\n", s.pos)
	left := s.api.reader.AcrossGap(s.pos)
	s.pos = query.Position{} // it stays zero only if the journal is empty
	return left
}

// add appends an event to the buffer if it matches the client's filter.
func (s *eventStream) add(e *query.JournalEntry) {
	s.pos = e.Position
	if !s.filter.Matches(e.Event.Type, e.Event.Data.Group, e.Event.Data.InstanceID) || !s.matchesSubscription(e.Raw) {
		return
	}
	fmt.Fprintf(&s.buf, "id: %s\nevent: %s\ndata: %s\n\n", e.Position, e.Event.Type, e.Raw)
}

// addPosition appends a message without data, which only updates the client's Last-Event-ID.
func (s *eventStream) addPosition() {
	fmt.Fprintf(&s.buf, "id: %s\n\n", s.pos)
}

// flush sends what has been appended; it fails when the client does not read in time.
func (s *eventStream) flush() error {
	// A connection's deadline uses the real clock.
	deadline := time.Now().Add(s.api.opts.StreamWriteTimeout)
	if err := s.control.SetWriteDeadline(deadline); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return fmt.Errorf("set the write deadline: %w", err)
	}
	if _, err := s.out.Write(s.buf.Bytes()); err != nil {
		return fmt.Errorf("write events: %w", err)
	}
	if err := s.control.Flush(); err != nil {
		return fmt.Errorf("flush events: %w", err)
	}
	s.buf.Reset()
	s.sent = s.api.opts.Now()
	return nil
}
