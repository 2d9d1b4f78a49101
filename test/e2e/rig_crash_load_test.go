//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// fact is something that the service promised by its answer, and how to see that it is still so.
type fact struct {
	what  string
	holds func(s *service) error
	// event is the peer whose peer.draining must reach the webhook.
	event string
}

// load is what is done to the service while it is killed, and all that it acknowledged.
type load struct {
	t      *testing.T
	random *rand.Rand
	n      atomic.Int64
	// clustered: another replica is killed than the one that is asked. That sends requests again, or says that it does
	// not know what was done.
	clustered bool

	mu    sync.Mutex
	facts []fact
	// fresh are the peers of this round that are known by a heartbeat alone, and since when; known those that were
	// there after an earlier kill: nothing may take them away any more.
	fresh map[string]time.Time
	known map[string]bool
	// holders are by subscription and fencing token.
	holders map[string]string
}

func newLoad(t *testing.T) *load {
	t.Helper()
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	return &load{t: t, random: rand.New(rand.NewPCG(seed, 0)), known: map[string]bool{}, holders: map[string]string{}}
}

// rushTime is how long a round lasts. Every sixth lasts long enough for heartbeats to be flushed before the kill.
func rushTime(random *rand.Rand, round int) time.Duration {
	d := time.Duration(20+random.IntN(230)) * time.Millisecond
	if round%6 == 2 {
		d += 1100 * time.Millisecond
	}
	return d
}

// rush loads a replica from several sides, kills one after d, though not before something was acknowledged, and waits
// until everybody has noticed.
func (l *load) rush(s, victim *service, d time.Duration) {
	before := l.acknowledgedFacts()
	ctx, cancel := context.WithCancel(l.t.Context())
	var all sync.WaitGroup
	for worker := range 3 {
		random := rand.New(rand.NewPCG(l.random.Uint64(), uint64(worker)))
		all.Go(func() {
			for ctx.Err() == nil {
				l.act(s, random.IntN(9))
			}
		})
	}
	all.Go(func() {
		ticker := time.NewTicker(4 * time.Millisecond) // few enough for many rounds to end soon
		defer ticker.Stop()
		for ctx.Err() == nil {
			l.introduce(s)
			<-ticker.C
		}
	})
	timer := time.NewTimer(d)
	<-timer.C
	eventually(l.t, "the load is a load", func() bool { return l.acknowledgedFacts() > before+5 })
	victim.kill()
	cancel()
	all.Wait()
}

func (l *load) name(kind string) string { return fmt.Sprintf("%s-%d", kind, l.n.Add(1)) }

func (l *load) remember(f fact) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.facts = append(l.facts, f)
}

func (l *load) acknowledgedFacts() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.facts)
}

// act makes one durable call, or two; a fact is remembered only when its answer arrived.
func (l *load) act(s *service, kind int) {
	switch kind {
	case 0:
		l.claim(s)
	case 1:
		l.assign(s)
	case 2:
		l.cancel(s)
	case 3:
		l.remove(s)
	case 4:
		l.dismiss(s)
	case 5:
		l.contend(s)
	default:
		l.drain(s)
	}
}

// acknowledged makes a call and reports whether it got the answer wanted. While the service dies there is none; any
// other answer is a failure.
func (l *load) acknowledged(s *service, want int, method, path string, body object) (object, bool) {
	status, answer, err := s.try(method, path, body)
	if err != nil {
		return nil, false
	}
	if l.clustered && status == http.StatusServiceUnavailable {
		return nil, false
	}
	if l.clustered && status == http.StatusOK && want == http.StatusCreated { // it was sent again, and done already
		want = status
	}
	assert.Equal(l.t, want, status, "%s %s: %v", method, path, answer)
	return answer, status == want
}

// contend claims what others want, too, and gives it back: no token comes twice.
func (l *load) contend(s *service) {
	id, subscription := l.name("contender"), fmt.Sprint("wanted-", l.n.Load()%5)
	status, c, err := s.try(http.MethodPost, "/v1/claims", object{"instance_id": id, "subscription": subscription})
	if err != nil || status != http.StatusCreated && status != http.StatusOK {
		return
	}
	key := fmt.Sprint(subscription, " ", c["fencing_token"])
	l.mu.Lock()
	before := l.holders[key]
	l.holders[key] = id
	l.mu.Unlock()
	assert.Empty(l.t, before, "%s got what %s has: %s", id, before, key)
	_, _, _ = s.try(http.MethodDelete, fmt.Sprint("/v1/claims/", c["id"]), nil)
}

// introduce makes a peer known by a heartbeat, which promises less.
func (l *load) introduce(s *service) {
	id := l.name("peer")
	if _, ok := l.acknowledged(s, http.StatusOK, http.MethodPost, "/v1/heartbeats", object{
		"instance_id": id, "subscriptions": []string{id},
	}); ok {
		l.mu.Lock()
		l.fresh[id] = time.Now()
		l.mu.Unlock()
	}
}

func (l *load) drain(s *service) (id string, ok bool) {
	id = l.name("drain")
	_, ok = l.acknowledged(s, http.StatusAccepted, http.MethodPost, "/v1/shutdowns", object{
		"instance_id": id, "intent": "graceful", "drain_timeout_seconds": 3600, "subscriptions": []string{"s-" + id},
	})
	if ok { // some are cancelled, and nobody is heard afterwards
		l.remember(fact{
			"drain of " + id, field("/v1/peers/"+id, "status", "draining", "terminated", "healthy", "stale", "unknown"),
			id,
		})
	}
	return id, ok
}

func (l *load) claim(s *service) {
	id := l.name("claimant")
	if _, ok := l.acknowledged(s, http.StatusOK, http.MethodPost, "/v1/heartbeats", object{"instance_id": id}); !ok {
		return
	}
	c, ok := l.acknowledged(s, http.StatusCreated, http.MethodPost, "/v1/claims", object{
		"instance_id": id, "subscription": "sub-" + id,
	})
	if !ok {
		return
	}
	claimID, _ := c["id"].(string)
	l.remember(fact{"claim " + claimID, field("/v1/claims/"+claimID, "fencing_token", c["fencing_token"]), ""})
}

func (l *load) assign(s *service) {
	a, ok := l.acknowledged(s, http.StatusCreated, http.MethodPost, "/v1/assignments", object{
		"target_instance_id": l.name("target"), "subscriptions": []string{"x"},
	})
	if ok {
		id, _ := a["id"].(string)
		l.remember(fact{"assignment " + id, field("/v1/assignments/"+id, "id", id), ""})
	}
}

func (l *load) cancel(s *service) {
	id, ok := l.drain(s)
	if !ok {
		return
	}
	if _, ok := l.acknowledged(s, http.StatusOK, http.MethodDelete, "/v1/peers/"+id+"/shutdown", nil); ok {
		l.remember(fact{"cancelled drain of " + id, field("/v1/peers/"+id, "shutdown", nil), ""})
	}
}

func (l *load) remove(s *service) {
	id := l.name("removed")
	if _, ok := l.acknowledged(s, http.StatusAccepted, http.MethodPost, "/v1/shutdowns", object{
		"instance_id": id, "intent": "graceful",
	}); !ok {
		return
	}
	if _, ok := l.acknowledged(s, http.StatusNoContent, http.MethodDelete, "/v1/peers/"+id, nil); ok {
		l.remember(fact{"removal of " + id, func(s *service) error {
			status, answer, err := s.try(http.MethodGet, "/v1/peers/"+id, nil)
			if err == nil && status != http.StatusNotFound {
				err = fmt.Errorf("%d %v", status, answer)
			}
			return err
		}, id})
	}
}

func (l *load) dismiss(s *service) {
	id, ok := l.drain(s)
	if !ok {
		return
	}
	status, list, err := s.try(http.MethodGet, "/v1/orphans?instance_id="+id, nil)
	if err != nil {
		return
	}
	found := list["items"]
	orphans, _ := found.([]any)
	if !assert.Equal(l.t, http.StatusOK, status) ||
		!assert.Len(l.t, orphans, 1, "an acknowledged drain has its orphan") {
		return
	}
	orphan, _ := orphans[0].(object)
	orphanID, _ := orphan["id"].(string)
	if _, ok := l.acknowledged(s, http.StatusOK, http.MethodPost, "/v1/orphans/"+orphanID+"/dismiss",
		object{"reason": "test"}); ok {
		l.remember(fact{"dismissal of " + orphanID, field("/v1/orphans/"+orphanID, "resolution", "dismissed"), ""})
	}
}

// field looks whether a resource is there and has one of the values.
func field(path, name string, values ...any) func(s *service) error {
	return func(s *service) error {
		status, answer, err := s.try(http.MethodGet, path, nil)
		if err != nil {
			return err
		}
		if status != http.StatusOK {
			return fmt.Errorf("GET %s: %d %v", path, status, answer)
		}
		if slices.Contains(values, answer[name]) {
			return nil
		}
		return fmt.Errorf("GET %s: %s is %v, want one of %v", path, name, answer[name], values)
	}
}
