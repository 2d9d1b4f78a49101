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

// sendStatus sends this replica's status to l. It returns an error if l does not respond, and false if l is not the
// leader.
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
	resp, err := r.post(ctx, l, statusPath, status)
	if err != nil {
		return false, err
	}
	defer resp.Body.Close()
	var reply statusReply
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxBufferedBody))
	accepted = err == nil && resp.StatusCode == http.StatusOK && json.Unmarshal(text, &reply) == nil
	if accepted {
		r.recordReply(reply)
	}
	return accepted, nil
}

// replicaCaller is the caller's address in the requests that a replica makes itself. Forwarded requests have a real
// address.
const replicaCaller = "replica"

// post sends a JSON report from this replica to the leader.
func (r *Replica) post(ctx context.Context, l *leader, path string, report any) (*http.Response, error) {
	text, err := json.Marshal(report)
	if err != nil {
		return nil, err
	}
	out := &http.Request{
		Method: http.MethodPost, URL: &url.URL{Path: path},
		Header: http.Header{headerCaller: {caller{address: replicaCaller}.String()}},
	}
	return r.transport.RoundTrip(r.addressTo(out.WithContext(ctx), l, text, true))
}

// readReport decodes another replica's report. If that fails, it responds with 400, and returns false.
func readReport(w http.ResponseWriter, in *http.Request, report any) bool {
	err := json.NewDecoder(http.MaxBytesReader(w, in.Body, maxBufferedBody)).Decode(report)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return false
	}
	return true
}

// barFromElections keeps this replica out of elections while another process has its identity. Otherwise a second
// installation could lead the first one's workers, with its own token file.
func (r *Replica) barFromElections() {
	if !r.opts.Elector.Health().Ready { // while the store is down, no leader can tell whether the duplicate still runs
		r.prolongBar()
	}
	elector, competes := r.opts.Elector.(interface{ Bar(until time.Time) })
	if until, barred := r.barred(); competes && barred {
		elector.Bar(until)
	}
}

// ownURL returns this replica's URL. It caches the result, because finding it can take a request to the store.
func (r *Replica) ownURL(ctx context.Context) string {
	if r.replicaURL == "" && r.opts.URL != nil {
		r.replicaURL = r.opts.URL(ctx)
	}
	return r.replicaURL
}

// otherURLs returns the addresses of the other replicas, from the leader's last reply.
func (r *Replica) otherURLs() []string {
	urls := r.knownURLs()
	if last := r.last.Load(); last != nil && !slices.Contains(urls, last.URL) {
		urls = append(urls, last.URL)
	}
	return slices.DeleteFunc(urls, func(url string) bool { return url == r.replicaURL })
}

func (r *Replica) serveStatus(w http.ResponseWriter, in *http.Request) {
	var status Status
	if !readReport(w, in, &status) {
		return
	}
	if status.Refused && status.Run != r.self.Run {
		r.recordStandbyRejection(status.Identity)
	}
	_ = json.NewEncoder(w).Encode(r.receive(status)) // the sender repeats it anyway
}
