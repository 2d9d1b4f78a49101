package presence

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/tidwall/btree"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Lag is how far one peer is behind with one subscription.
type Lag struct {
	model.PeerKey
	model.Work

	Subscription string
	// MovedAt is when the position last changed, or the peer began to be behind.
	AdvancedAt time.Time
	// Curve has the newest values of BehindSeconds, the oldest first.
	Curve     []float32
	sampledAt time.Time
}

const curvePoints, curveStep = 32, 4 * time.Second

// Lags has what the newest heartbeats said as work. It is safe for concurrent use.
type Lags struct {
	mu     sync.Mutex
	byPeer map[model.PeerKey]map[string]*Lag
	// all and byGroup begin with the furthest behind.
	all, byGroup *btree.BTreeG[*Lag]
}

// NewLags knows nothing.
func NewLags() *Lags {
	order := func(a, b *Lag) int {
		return cmp.Or(cmp.Compare(b.BehindSeconds, a.BehindSeconds), cmp.Compare(a.Group, b.Group),
			cmp.Compare(a.Subscription, b.Subscription), cmp.Compare(a.InstanceID, b.InstanceID))
	}
	unlocked := btree.Options{NoLocks: true}
	return &Lags{
		byPeer: map[model.PeerKey]map[string]*Lag{},
		all:    btree.NewBTreeGOptions(func(a, b *Lag) bool { return order(a, b) < 0 }, unlocked),
		byGroup: btree.NewBTreeGOptions(func(a, b *Lag) bool {
			return cmp.Or(cmp.Compare(a.Group, b.Group), order(a, b)) < 0
		}, unlocked),
	}
}

// Forget is for a new term.
func (l *Lags) Forget() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.byPeer)
	l.all.Clear()
	l.byGroup.Clear()
}

// Record replaces the work of a peer. It returns the subscriptions that are new, have moved or are gone.
func (l *Lags) Record(now time.Time, peer model.PeerKey, work map[string]model.Work) (changed []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	known := l.byPeer[peer]
	if known == nil && len(work) == 0 { // the usual heartbeat
		return nil
	}
	for sub, lag := range known {
		if _, still := work[sub]; !still {
			l.unlist(lag)
			delete(known, sub)
			changed = append(changed, sub)
		}
	}
	if len(work) == 0 {
		delete(l.byPeer, peer)
		return changed
	}
	if known == nil {
		known = map[string]*Lag{}
		l.byPeer[peer] = known
	}
	for sub, w := range work {
		lag := known[sub]
		if lag == nil {
			lag = &Lag{PeerKey: peer, Subscription: sub}
			known[sub] = lag
		}
		if lag.AdvancedAt.IsZero() || lag.Position != w.Position || lag.HasPosition != w.HasPosition ||
			(lag.BehindSeconds > 0) != (w.BehindSeconds > 0) {
			lag.AdvancedAt, changed = now, append(changed, sub)
		}
		l.update(now, lag, w)
	}
	return changed
}

func (l *Lags) update(now time.Time, lag *Lag, w model.Work) {
	l.unlist(lag)
	lag.Work = w
	l.all.Set(lag)
	l.byGroup.Set(lag)
	if now.Sub(lag.sampledAt) >= curveStep {
		kept := lag.Curve[max(0, len(lag.Curve)-curvePoints+1):]
		lag.Curve, lag.sampledAt = append(lag.Curve[:copy(lag.Curve, kept)], float32(w.BehindSeconds)), now
	}
}

func (l *Lags) unlist(lag *Lag) {
	l.all.Delete(lag)
	l.byGroup.Delete(lag)
}

// Of returns false if the peer reports no work for the subscription.
func (l *Lags) Of(peer model.PeerKey, sub string) (Lag, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if lag := l.byPeer[peer][sub]; lag != nil {
		return lag.snapshot(), true
	}
	return Lag{}, false
}

func (l *Lag) snapshot() Lag {
	own := *l
	own.Curve = slices.Clone(l.Curve)
	return own
}

// Furthest lists up to most of a group ("" for all), the furthest behind first.
func (l *Lags) Furthest(group string, most int) (lags []Lag) {
	l.mu.Lock()
	defer l.mu.Unlock()
	take := func(lag *Lag) bool {
		more := len(lags) < most && (group == "" || group == lag.Group)
		if more {
			lags = append(lags, lag.snapshot())
		}
		return more
	}
	if group == "" {
		l.all.Scan(take)
	} else {
		l.byGroup.Ascend(&Lag{PeerKey: model.PeerKey{Group: group}, Work: model.Work{BehindSeconds: 1e300}}, take)
	}
	return lags
}
