// Package replicas knows which replicas there are. Each tells the one that leads of itself every few seconds, and hears
// how many there are and whether another process answers to its name.
package replicas

import (
	"cmp"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Word is what a replica says of itself.
type Word struct {
	Identity string `json:"identity"`
	// Run names the process.
	Run       string             `json:"run"`
	URL       string             `json:"url,omitempty"`
	Version   string             `json:"version,omitempty"`
	StartedAt time.Time          `json:"started_at"`
	Parts     []model.PartHealth `json:"parts"`
	// SaidAt is by its own clock.
	SaidAt time.Time `json:"said_at"`
}

// Answer is what the one that leads says to it.
type Answer struct {
	Replicas int `json:"replicas"`
	// Twin is where another process answers to the same identity; nil: there is none.
	Twin *string `json:"twin,omitempty"`
}

const (
	// forgotten is how long a replica may say nothing before it is gone.
	forgotten = 15 * time.Second
	// maxSkew is the difference of clocks from which on it is told.
	maxSkew = time.Second
)

// Registry is a replica's.
type Registry struct {
	self func() Word
	log  *slog.Logger

	mu sync.Mutex
	// others are by their processes, as far as they told this replica of themselves.
	others map[string]heard
	// answered is what the one that leads said last, at.
	answered Answer
	at       time.Time
}

type heard struct {
	Word
	at time.Time
}

// New returns a registry that knows of nobody but the replica itself.
func New(self func() Word, log *slog.Logger) *Registry {
	return &Registry{self: self, log: log, others: map[string]heard{}}
}

// Hear takes another replica's word in, while this one leads.
func (r *Registry) Hear(w Word) Answer {
	now, self := time.Now(), r.self()
	if skew := now.Sub(w.SaidAt).Abs(); skew > maxSkew {
		r.log.Warn("the clocks of two replicas differ", "replica", w.Identity, "by_seconds", skew.Seconds())
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if w.Run == self.Run { // it came to lead while it told the one that did
		return Answer{Replicas: len(r.others) + 1}
	}
	if _, known := r.others[w.Run]; !known {
		r.log.Info("a replica is here", "replica", w.Identity, "its_url", w.URL)
	}
	r.others[w.Run] = heard{w, now}
	r.forget(now)
	a := Answer{Replicas: len(r.others) + 1}
	if w.Identity == self.Identity {
		a.Twin = &self.URL
	}
	for run, other := range r.others {
		if run != w.Run && other.Identity == w.Identity {
			a.Twin = &other.URL
		}
	}
	return a
}

func (r *Registry) forget(now time.Time) {
	for run, other := range r.others {
		if now.Sub(other.at) > forgotten {
			delete(r.others, run)
			r.log.Info("a replica is gone", "replica", other.Identity, "last_heard", other.at)
		}
	}
}

// Answered notes what the one that leads said.
func (r *Registry) Answered(a Answer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if a.Twin != nil && r.answered.Twin == nil {
		r.log.Error("another process runs under this replica's identity: give each a --identity of its own",
			"identity", r.self().Identity, "its_url", *a.Twin)
	}
	r.answered, r.at = a, time.Now()
}

// Lead forgets what belongs to earlier times: who is there tells this replica within seconds.
func (r *Registry) Lead() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.others)
	r.answered = Answer{}
}

// HasTwin reports whether another process answers to this replica's identity.
func (r *Registry) HasTwin() bool {
	self, now := r.self(), time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.answered.Twin != nil && now.Sub(r.at) <= forgotten {
		return true
	}
	for _, other := range r.others {
		if other.Identity == self.Identity && now.Sub(other.at) <= forgotten {
			return true
		}
	}
	return false
}

// Views are the replicas in the order of their names, the one that leads being this one.
func (r *Registry) Views() []model.ReplicaView {
	self, now := r.self(), time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.forget(now)
	views := []model.ReplicaView{view(&self, now)}
	views[0].Self, views[0].Leading = true, true
	for _, other := range r.others {
		views = append(views, view(&other.Word, other.at))
	}
	slices.SortFunc(views, func(a, b model.ReplicaView) int {
		return cmp.Or(cmp.Compare(a.Identity, b.Identity), a.StartedAt.Compare(b.StartedAt))
	})
	return views
}

// Count is how many replicas there are, as far as this one knows.
func (r *Registry) Count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return max(len(r.others)+1, r.answered.Replicas)
}

func view(w *Word, seen time.Time) model.ReplicaView {
	return model.ReplicaView{
		Identity: w.Identity, URL: w.URL, Version: w.Version, StartedAt: w.StartedAt, SeenAt: seen, Parts: w.Parts,
	}
}
