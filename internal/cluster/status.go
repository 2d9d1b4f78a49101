package cluster

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"time"
)

const (
	// statusPath is where the leader receives the status of other replicas.
	statusPath                 = "/replica"
	statusEvery, statusTimeout = 5 * time.Second, 3 * time.Second
)

// reportStatus sends this replica's status to the leader, and so learns whether the leader is reachable.
func (r *Replica) reportStatus(ctx context.Context) {
	for ticks := time.Tick(statusEvery); ctx.Err() == nil; {
		changed := r.LeaderChanged()
		if l := r.leader.Load(); l == nil || r.sendStatus(ctx, l) == nil {
			r.unreachableSince.Store(nil)
		} else if ctx.Err() == nil && r.unreachableSince.CompareAndSwap(nil, new(time.Now())) {
			r.log.Warn("cannot reach leader; check its --replica-url and the network", "url", l.URL)
		}
		select {
		case <-ctx.Done():
		case <-ticks:
		case <-changed:
		}
	}
}

func (r *Replica) sendStatus(ctx context.Context, l *leader) error {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	status := r.self
	status.Parts, status.SentAt = r.opts.Coordinator.Health(), time.Now()
	text, err := json.Marshal(status)
	if err != nil {
		return err
	}
	out := &http.Request{
		Method: http.MethodPost, URL: &url.URL{Path: statusPath},
		Header: http.Header{headerCaller: {caller{address: "replica"}.String()}},
	}
	resp, err := r.transport.RoundTrip(r.addressed(out.WithContext(ctx), l, text, true))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	var reply statusReply
	if resp.StatusCode == http.StatusOK && json.NewDecoder(io.LimitReader(resp.Body, maxKept)).Decode(&reply) == nil {
		r.recordReply(reply)
	}
	return nil
}

func (r *Replica) serveStatus(w http.ResponseWriter, in *http.Request) {
	var status Status
	if err := json.NewDecoder(http.MaxBytesReader(w, in.Body, maxKept)).Decode(&status); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	_ = json.NewEncoder(w).Encode(r.receive(status)) // the sender repeats it anyway
}
