package cluster

import (
	"cmp"
	"log/slog"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Status is what a replica sends to the leader every second.
type Status struct {
	Identity string `json:"identity"`
	// Run is a random ID of the replica's process.
	Run       string             `json:"run"`
	URL       string             `json:"url,omitempty"`
	Version   string             `json:"version,omitempty"`
	StartedAt time.Time          `json:"started_at"`
	Parts     []model.PartHealth `json:"parts"`
	// ReplicaURL is where the other replicas reach it; URL is for people.
	ReplicaURL string `json:"replica_url,omitempty"`
	// Refused is true if the replica has rejected a request at one of its limits since its last accepted status.
	Refused bool `json:"refused,omitempty"`
	// Barred is true while the replica stays out of elections, because another process has the same identity.
	Barred bool `json:"barred,omitempty"`
	// SentAt is the time of sending, by the sender's clock.
	SentAt time.Time `json:"said_at"`
}

// statusReply is the leader's response to a Status.
type statusReply struct {
	Replicas int `json:"replicas"`
	// URLs are the addresses of the standbys.
	URLs []string `json:"urls,omitempty"`
	// Twin is the address of another process with the same identity, or nil.
	Twin *string `json:"twin,omitempty"`
	// Contested is true if a process at another address has recently reported with the same identity. That may be a
	// predecessor that has died. Rival is true if both have been running at the same time.
	Contested bool `json:"contested,omitempty"`
	Rival     bool `json:"rival,omitempty"`
}

const (
	// replicaTimeout is how long a replica may be out of contact with the leader.
	replicaTimeout = 15 * time.Second
	// rivalWindow is how recently another process with the same identity must have reported to count as still running.
	rivalWindow = statusEvery + statusTimeout
	// maxSkew is the difference of clocks that is logged.
	maxSkew = time.Second
)

// registry lists the replicas, and detects two processes with one identity.
type registry struct {
	self Status
	log  *slog.Logger

	mu sync.Mutex
	// others has the other replicas, by their process's unique id.
	others map[string]received
	// reply is the leader's last response.
	reply statusReply
	// barredUntil is until when this replica stays out of elections. It survives a change of leader, because the next
	// leader does not know of the duplicate identity at once.
	barredUntil time.Time
	// admitted becomes true with the first response that reports no duplicate of this replica's identity.
	admitted bool
	// urls are the replicas' addresses from the newest statusReply. They are kept after the leader's term ends.
	urls    []string
	logSkew rate.Sometimes
}

type received struct {
	Status
	// since and at are when its first and its newest status arrived.
	since, at time.Time
}

func newRegistry(self Status, log *slog.Logger) *registry {
	return &registry{
		self: self, log: log, others: map[string]received{}, logSkew: rate.Sometimes{Interval: time.Minute},
	}
}

// receive records another replica's status, while this one leads.
func (r *registry) receive(w Status) statusReply {
	now := time.Now()
	self := r.self
	if skew := now.Sub(w.SentAt).Abs(); skew > maxSkew && w.Run != self.Run {
		r.logSkew.Do(func() {
			r.log.Warn("the clocks of two replicas differ", "replica", w.Identity, "by_seconds", skew.Seconds())
		})
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	sender := received{Status: w, at: now}
	if w.Run != self.Run { // the leader sends status reports to itself too
		earlier, known := r.others[w.Run]
		if !known {
			r.log.Info("replica joined", "replica", w.Identity, "its_url", w.URL)
		}
		sender.since = cmp.Or(earlier.since, now)
		r.others[w.Run] = sender
	}
	a := r.list(now)
	a.checkDuplicate(&sender, &received{Status: self, at: now})
	for _, other := range r.others {
		a.checkDuplicate(&sender, &other)
	}
	return a
}

// checkDuplicate records in the reply whether another process has the sender's identity.
func (a *statusReply) checkDuplicate(sender, other *received) {
	if other.Run == sender.Run || other.Identity != sender.Identity {
		return
	}
	overlap := !other.at.Before(sender.since) // both have run at the same time
	if overlap {
		a.Twin = new(other.URL)
	}
	// A duplicate that is already barred does not count, so that the original installation can restart its replicas.
	if !other.Barred && other.ReplicaURL != sender.ReplicaURL && sender.at.Sub(other.at) <= rivalWindow {
		a.Contested = true
		a.Rival = a.Rival || overlap
	}
}

// list returns a reply with the number and addresses of the replicas that have reported recently.
func (r *registry) list(now time.Time) statusReply {
	r.forget(now)
	r.urls = nil
	for _, other := range r.others {
		if other.ReplicaURL != "" {
			r.urls = append(r.urls, other.ReplicaURL)
		}
	}
	return statusReply{Replicas: len(r.others) + 1, URLs: r.urls}
}

// lastReached returns when another replica last reported to this one, or zero.
func (r *registry) lastReached() (at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, other := range r.others {
		at = model.Later(at, other.at)
	}
	return at
}

func (r *registry) knownURLs() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.urls)
}

func (r *registry) forget(now time.Time) {
	for run, other := range r.others {
		if now.Sub(other.at) > replicaTimeout {
			delete(r.others, run)
			r.log.Info("replica timed out", "replica", other.Identity, "last_heard", other.at)
		}
	}
}

// recordReply stores the leader's reply to this replica's status.
func (r *registry) recordReply(a statusReply) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if a.Twin != nil && r.reply.Twin == nil {
		r.log.Error("another process runs under this replica's identity: give each installation its own --cluster, and each replica its own --identity",
			"identity", r.self.Identity, "its_url", *a.Twin)
	}
	now := time.Now()
	if a.Rival && !r.admitted {
		r.barredUntil = now.Add(replicaTimeout)
	}
	if !a.Contested && now.After(r.barredUntil) {
		r.admitted = true
	}
	r.reply = a
	r.urls = a.URLs
}

// reset forgets the replicas known from earlier terms. Those that still run report again within seconds.
func (r *registry) reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.others)
	r.reply = statusReply{}
}

// HasDuplicate reports whether another process uses this replica's identity.
func (r *registry) HasDuplicate() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.reply.Twin != nil || !time.Now().After(r.barredUntil)
}

// barred returns until when this replica stays out of elections because of a duplicate identity, and whether it does so
// now.
func (r *registry) barred() (until time.Time, now bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.barredUntil, !time.Now().After(r.barredUntil)
}

// prolongBar extends the time for which this replica stays out of elections, if it is doing so.
func (r *registry) prolongBar() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now := time.Now(); !now.After(r.barredUntil) {
		r.barredUntil = now.Add(replicaTimeout)
	}
}

// admissionProblem returns why this replica has never been ready yet, or "". Once ready, a replica stays ready if a
// duplicate of its identity appears, so that a second installation cannot take the first one down.
func (r *registry) admissionProblem() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.admitted:
		return ""
	case !time.Now().After(r.barredUntil):
		return "another replica has this identity; if two installations share the store, give each its own --cluster"
	case r.reply.Contested:
		return "starting: a process with this identity has just reported from another address"
	}
	return noLeaderYet
}

const noLeaderYet = "starting: no leader has answered yet"

// Views returns the replicas sorted by name, as the leader knows them.
func (r *registry) Views() []model.ReplicaView {
	self := r.self
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.forget(now)
	views := []model.ReplicaView{view(&self, now)}
	views[0].Self = true
	views[0].Leading = true
	for _, other := range r.others {
		views = append(views, view(&other.Status, other.at))
	}
	slices.SortFunc(views, func(a, b model.ReplicaView) int {
		return cmp.Or(cmp.Compare(a.Identity, b.Identity), a.StartedAt.Compare(b.StartedAt))
	})
	return views
}

// Count returns the number of replicas that this one knows of.
func (r *registry) Count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return max(len(r.others)+1, r.reply.Replicas)
}

func view(w *Status, seen time.Time) model.ReplicaView {
	return model.ReplicaView{
		Identity: w.Identity, URL: w.URL, Version: w.Version, StartedAt: w.StartedAt, SeenAt: seen, Parts: w.Parts,
	}
}
