package kubernetes

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/elector"
)

const (
	annotationSession = "coordsvc-session"
	annotationHolder  = "coordsvc-holder"
	// microTime is the only form that the API server accepts in a Lease.
	microTime = "2006-01-02T15:04:05.000000Z07:00"
	// pollEvery is the pause between reads while watching fails.
	pollEvery = 250 * time.Millisecond
)

type leaseSpec struct {
	HolderIdentity       string `json:"holderIdentity,omitempty"`
	LeaseDurationSeconds int    `json:"leaseDurationSeconds,omitempty"`
	RenewTime            string `json:"renewTime,omitempty"`
}

// leaseState is the content of the Lease object.
type leaseState struct {
	// session is "" while the Lease is free.
	session string
	// holder is the leader's identity and address, without its signing secret.
	holder elector.Holder
	// length is the lease duration that the holder chose. Replicas may have different settings.
	length time.Duration
	// renewal is the renewTime as text. Replicas only check whether it has changed, and never compare it with their
	// clocks.
	renewal string
	version version
}

func (s *Store) readLease(ctx context.Context) (leaseState, error) {
	o, err := s.leases.get(ctx, "leader")
	h := leaseState{
		session: o.Metadata.Annotations[annotationSession], renewal: o.Spec.RenewTime,
		length: time.Duration(o.Spec.LeaseDurationSeconds) * time.Second, version: o.Metadata.version,
	}
	// A holder that was edited by hand has no address. The Lease still expires.
	_ = json.Unmarshal([]byte(o.Metadata.Annotations[annotationHolder]), &h.holder)
	return h, err
}

// writeLease writes h with a new renewal time, provided that the Lease is still at h.version.
func (s *Store) writeLease(ctx context.Context, h leaseState) error {
	h.holder.Secret = ""
	holder, err := json.Marshal(h.holder)
	if err != nil {
		return err
	}
	o := s.leases.object("leader", h.version)
	o.Metadata.Annotations = map[string]string{annotationSession: h.session, annotationHolder: string(holder)}
	o.Spec = leaseSpec{
		LeaseDurationSeconds: int(s.opts.Lease / time.Second), RenewTime: time.Now().UTC().Format(microTime),
	}
	if h.session != "" {
		o.Spec.HolderIdentity = h.holder.Identity
	}
	_, err = s.leases.put(ctx, o)
	return err
}

// Elector returns an elector whose lock is the Lease. It sets the lock and the timing in o.
func (s *Store) Elector(o elector.Options) *elector.Elector {
	o.Lock = &lease{store: s}
	o.Kind = "kubernetes"
	o.RenewEvery = s.opts.Lease / 5
	o.TrustWindow = s.opts.Lease * 4 / 5
	o.Abstain = elector.DefaultAbstain
	return elector.New(o)
}

// HoldersLease is the length of the lease that its last holder chose; 0 if it cannot be read.
func (s *Store) HoldersLease(ctx context.Context) time.Duration {
	h, _ := s.readLease(ctx)
	return h.length
}

// lease implements elector.Lock.
type lease struct {
	store *Store
	timer elector.LeaseTimer

	mu sync.Mutex
	// seen is the Lease as it was last read. Unless it is renewed, it expires at freeAt, on the clock of
	// elector.Elapsed.
	seen   leaseState
	freeAt time.Duration
	// free is true if the last read found the Lease free or expired. A failed read resets it.
	free bool
	// secret caches the signing secret that was read last.
	secret sessionSecret
}

// Read implements elector.Lock.
func (l *lease) Read(ctx context.Context, index uint64, wait time.Duration) (elector.LockState, error) {
	if index != 0 {
		l.awaitChange(ctx, wait)
	}
	asked := elector.Elapsed()
	h, err := l.store.readLease(ctx)
	if err != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.timer.Restart()
		l.free = false
		return elector.LockState{}, err
	}
	seen := l.observe(h, asked)
	if seen.Session != "" && seen.Holder.Epoch != 0 {
		seen.Holder.Secret, err = l.secretOf(ctx, seen.Session)
	}
	return seen, err
}

// observe records a read of the Lease, and returns the lock's state at the time when the read was sent.
func (l *lease) observe(h leaseState, asked time.Duration) elector.LockState {
	l.mu.Lock()
	defer l.mu.Unlock()
	if h.version == (version{}) && l.seen.session != "" { // the Lease was deleted, but its holder may not know that yet
		h.session = l.seen.session
		h.length = l.seen.length
	}
	l.seen = h
	l.freeAt = l.timer.ExpiresAt(h.length, h.session, h.renewal)
	l.free = h.session == "" || asked >= l.freeAt
	seen := elector.LockState{Session: h.session, Holder: h.holder, Renewal: h.renewal, Index: 1}
	if l.free {
		seen.Session = ""
	}
	return seen
}

// awaitChange returns when the Lease has changed or expired, and at the latest after wait.
func (l *lease) awaitChange(ctx context.Context, wait time.Duration) {
	l.mu.Lock()
	if !l.free {
		wait = min(wait, l.freeAt-elector.Elapsed())
	}
	query := url.Values{
		"watch": {"true"}, "fieldSelector": {"metadata.name=" + l.store.leases.name("leader")},
		"resourceVersion": {l.seen.version.ResourceVersion},
	}
	l.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	var event struct{ Type string }
	err := l.store.leases.api.Do(ctx, http.MethodGet, l.store.leases.path+"?"+query.Encode(), nil, &event)
	if err != nil || event.Type == "ERROR" {
		elector.Sleep(ctx, pollEvery)
	}
}

// Take implements elector.Lock.
func (l *lease) Take(ctx context.Context, h elector.Holder) (session string, taken bool, err error) {
	l.mu.Lock()
	free := l.free
	replaces := l.seen.version
	l.mu.Unlock()
	if !free {
		return "", false, nil
	}
	session = rand.Text()
	err = l.store.writeLease(ctx, leaseState{session: session, holder: h, version: replaces})
	if errors.Is(err, errOutdated) {
		return "", false, nil
	}
	return session, err == nil, err
}

// Announce implements elector.Lock.
func (l *lease) Announce(ctx context.Context, session string, h elector.Holder) error {
	if err := l.store.writeSecret(ctx, sessionSecret{session, h.Secret}); err != nil {
		return err
	}
	return l.update(ctx, session, func(held *leaseState) { held.holder = h })
}

// Renew implements elector.Lock.
func (l *lease) Renew(ctx context.Context, session string) error {
	return l.update(ctx, session, func(*leaseState) {})
}

// Free implements elector.Lock.
func (l *lease) Free(ctx context.Context, session string, h elector.Holder) error {
	err := l.update(ctx, session, func(held *leaseState) {
		held.session = ""
		held.holder = h
	})
	if err != nil && !errors.Is(err, elector.ErrLost) {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.seen.session == session { // otherwise observe would treat it as held after a deletion
		l.seen.session = ""
	}
	return nil
}

// update applies edit to the Lease and renews it, if the session holds it.
func (l *lease) update(ctx context.Context, session string, edit func(*leaseState)) error {
	for {
		held, err := l.store.readLease(ctx)
		switch {
		case err != nil:
			return err
		case held.session != session:
			return elector.ErrLost
		}
		edit(&held)
		if err := l.store.writeLease(ctx, held); !errors.Is(err, errOutdated) {
			return err
		}
	}
}
