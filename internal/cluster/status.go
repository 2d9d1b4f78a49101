package cluster

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"
)

const (
	// statusPath is where the leader receives the status of other replicas.
	statusPath    = "/replica"
	statusTimeout = 2 * time.Second
)

// sendStatus returns an error if l does not answer. It is not accepted if l does not lead.
func (r *Replica) sendStatus(ctx context.Context, l *leader) (accepted bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	status := r.self
	status.ReplicaURL = r.ownURL(ctx)
	status.Parts = r.opts.Coordinator.Health()
	status.SentAt = time.Now()
	_, status.Barred = r.barred()
	status.Refused = r.refused.Swap(false)
	defer func() {
		if status.Refused && !accepted {
			r.refused.Store(true)
		}
	}()
	text, err := json.Marshal(status)
	if err != nil {
		return false, err
	}
	out := &http.Request{
		Method: http.MethodPost, URL: &url.URL{Path: statusPath},
		Header: http.Header{headerCaller: {caller{address: "replica"}.String()}},
	}
	resp, err := r.transport.RoundTrip(r.addressed(out.WithContext(ctx), l, text, true))
	if err != nil {
		return false, err
	}
	defer resp.Body.Close()
	var reply statusReply
	text, err = io.ReadAll(io.LimitReader(resp.Body, maxKept))
	accepted = err == nil && resp.StatusCode == http.StatusOK && json.Unmarshal(text, &reply) == nil
	if accepted {
		r.recordReply(reply)
	}
	return accepted, nil
}

// barFromElections keeps a second installation from leading the first one's workers, with its own token file.
func (r *Replica) barFromElections() {
	if !r.opts.Elector.Health().Ready { // without the store, no leader can say whether the twin lives
		r.prolongBar()
	}
	elector, competes := r.opts.Elector.(interface{ Bar(until time.Time) })
	if until, barred := r.barred(); competes && barred {
		elector.Bar(until)
	}
}

// ownURL asks only once, because that can take a request to the engine.
func (r *Replica) ownURL(ctx context.Context) string {
	if r.replicaURL == "" && r.opts.URL != nil {
		r.replicaURL = r.opts.URL(ctx)
	}
	return r.replicaURL
}

// otherURLs are those of the replicas that the leader listed last. A leader of version e4b7771 lists none.
func (r *Replica) otherURLs() []string {
	urls := r.knownURLs()
	if last := r.last.Load(); last != nil && !slices.Contains(urls, last.URL) {
		urls = append(urls, last.URL)
	}
	return slices.DeleteFunc(urls, func(url string) bool { return url == r.replicaURL })
}

func (r *Replica) serveStatus(w http.ResponseWriter, in *http.Request) {
	var status Status
	if err := json.NewDecoder(http.MaxBytesReader(w, in.Body, maxKept)).Decode(&status); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if status.Refused && status.Run != r.self.Run {
		r.noteStandbyRefusal(status.Identity)
	}
	_ = json.NewEncoder(w).Encode(r.receive(status)) // the sender repeats it anyway
}
