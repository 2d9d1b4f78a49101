package client_test

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

// urn grants one election by the service's rule: a lease counts from when the request arrived.
type urn struct {
	mu     sync.Mutex
	holder string
	epoch  int
	until  time.Time
}

func (u *urn) answer(r request) (int, any) {
	u.mu.Lock()
	defer u.mu.Unlock()
	identity, _ := r.body["identity"].(string)
	now := time.Now()
	switch {
	case strings.HasSuffix(r.path, "/acquire"):
		ttl := time.Duration(r.body["ttl_seconds"].(float64) * float64(time.Second))
		if !now.Before(u.until) || u.holder == identity {
			if u.holder != identity || !now.Before(u.until) {
				u.epoch++
			}
			u.holder, u.until = identity, now.Add(ttl)
		}
		return http.StatusOK, object{
			"name": "e", "identity": identity, "is_leader": u.holder == identity, "epoch": u.epoch,
			"current_leader": u.holder,
		}
	case strings.HasSuffix(r.path, "/release"):
		u.until = now
		return http.StatusOK, object{"state": "released"}
	case strings.HasPrefix(r.path, "/v1/elections/"):
		return http.StatusOK, object{"state": "held"}
	}
	return serving(nil)(r)
}

// leading keeps Lead running until its context ends, and records its terms.
type leading struct {
	mu     sync.Mutex
	epochs []int64
	ended  []time.Time
}

func (l *leading) lead(ctx context.Context, epoch int64) {
	l.mu.Lock()
	l.epochs = append(l.epochs, epoch)
	l.mu.Unlock()
	<-ctx.Done()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = append(l.ended, time.Now())
}

func TestCampaign_ALeaderStopsBeforeItsLeaseEndsWhateverTheServersDo(t *testing.T) {
	for name, hangs := range map[string]bool{"refuses": false, "hangs": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, u, l := newNetwork(), &urn{}, &leading{}
				n.set("a", u.answer)
				w, _ := n.worker(t, client.Options{RequestTimeout: 20 * time.Second}, "a")
				e, err := w.Campaign(client.Candidacy{Name: "e", TTL: 6 * time.Second, Lead: l.lead})
				require.NoError(t, err)
				pass(18500 * time.Millisecond) // renewed at 18 s
				require.True(t, e.Leads())
				assert.Equal(t, int64(1), e.Epoch())
				if hangs {
					n.hang("a", true)
				} else {
					n.set("a", nil)
				}
				pass(5 * time.Second) // until 23.5
				assert.True(t, e.Leads())
				pass(300 * time.Millisecond) // 23.8: the lease is over at 24, a twentieth before it is not relied on
				assert.False(t, e.Leads())
				require.Len(t, l.ended, 1)
				assert.True(t, l.ended[0].Before(u.until))
				pass(time.Second)
				n.hang("a", false)
				n.set("a", u.answer)
				pass(30 * time.Second)
				assert.True(t, e.Leads())
				assert.Equal(t, []int64{1, 2}, l.epochs)
			})
		})
	}
}

func TestCampaign_TheLeaseCountsFromTheRequestAndNotFromItsLateAnswer(t *testing.T) {
	for name, answered := range map[string]time.Duration{
		"the first": 1600 * time.Millisecond, "a renewal": 10 * time.Second,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, u, l := newNetwork(), &urn{}, &leading{}
				n.set("a", func(r request) (int, any) {
					defer time.Sleep(1500 * time.Millisecond)
					return u.answer(r)
				})
				w, _ := n.worker(t, client.Options{}, "a")
				_, err := w.Campaign(client.Candidacy{Name: "e", TTL: 6 * time.Second, Lead: l.lead})
				require.NoError(t, err)
				pass(answered)
				n.set("a", nil)
				pass(10 * time.Second)
				require.Len(t, l.ended, 1)
				assert.Equal(t, 300*time.Millisecond, u.until.Sub(l.ended[0]), "a twentieth before a rival can lead")
			})
		})
	}
}

func TestCampaign_ALeadThatReturnsOrPanicsGivesTheTermUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, u := newNetwork(), &urn{}
		n.set("a", u.answer)
		w, _ := n.worker(t, client.Options{}, "a")
		var terms []int64
		e, err := w.Campaign(client.Candidacy{
			Name: "e", TTL: 3 * time.Second,
			Lead: func(_ context.Context, epoch int64) {
				terms = append(terms, epoch)
				panic("contained")
			},
		})
		require.NoError(t, err)
		pass(500 * time.Millisecond)
		assert.False(t, e.Leads())
		assert.Len(t, n.to("/v1/elections/e/release"), 1)
		pass(2 * time.Second)
		assert.Equal(t, []int64{1, 2, 3}, terms)
	})
}

// A Lead that does not stop keeps this process from leading again: two of it would run.
func TestCampaign_NoTermBeginsWhileTheLastOnesLeadStillRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, u, l := newNetwork(), &urn{}, &leading{}
		n.set("a", u.answer)
		w, _ := n.worker(t, client.Options{}, "a")
		release := make(chan struct{})
		e, err := w.Campaign(client.Candidacy{
			Name: "e", TTL: 3 * time.Second,
			Lead: func(ctx context.Context, epoch int64) {
				l.lead(ctx, epoch)
				<-release
			},
		})
		require.NoError(t, err)
		pass(time.Second)
		u.mu.Lock()
		u.holder, u.until, u.epoch = "another", time.Now().Add(10*time.Second), 2
		u.mu.Unlock()
		pass(20 * time.Second)
		assert.False(t, e.Leads())
		assert.Equal(t, []int64{1}, l.epochs)
		assert.Equal(t, "another", u.holder)
		close(release)
		pass(2 * time.Second)
		assert.True(t, e.Leads())
	})
}

func TestCampaign_WrongCandidaciesAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		w, _ := n.worker(t, client.Options{}, "a")
		for want, c := range map[string]client.Candidacy{
			"Name is empty": {Lead: func(context.Context, int64) {}},
			"Lead is nil":   {Name: "e"},
			"TTL is 1ms":    {Name: "e", TTL: time.Millisecond, Lead: func(context.Context, int64) {}},
		} {
			_, err := w.Campaign(c)
			require.ErrorContains(t, err, want)
		}
		w.Drain(client.Departure{})
		<-w.Done()
		_, err := w.Campaign(client.Candidacy{Name: "e", Lead: func(context.Context, int64) {}})
		require.ErrorContains(t, err, "leaving")
	})
}

func TestCampaign_TheLeaseIsRenewedUntilASlowLeadHasReturned(t *testing.T) {
	for name, end := range map[string]func(*client.Worker, *client.Election){
		"resign":  func(_ *client.Worker, e *client.Election) { e.Resign() },
		"abandon": func(w *client.Worker, _ *client.Election) { w.Abandon() },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, u, l := newNetwork(), &urn{}, &leading{}
				n.set("a", u.answer)
				slow, _ := n.worker(t, client.Options{}, "a")
				e, err := slow.Campaign(client.Candidacy{
					Name: "e", TTL: 3 * time.Second,
					Lead: func(ctx context.Context, _ int64) { <-ctx.Done(); time.Sleep(20 * time.Second) },
				})
				require.NoError(t, err)
				pass(500 * time.Millisecond)
				rival, _ := n.worker(t, client.Options{}, "a")
				_, err = rival.Campaign(client.Candidacy{Name: "e", TTL: 3 * time.Second, Lead: l.lead})
				require.NoError(t, err)
				pass(200 * time.Millisecond)
				end(slow, e)
				pass(20*time.Second - 1)
				assert.True(t, e.Leads())
				l.mu.Lock()
				assert.Empty(t, l.epochs)
				l.mu.Unlock()
				pass(time.Second)
				assert.Equal(t, []int64{2}, l.epochs, "it follows a release, and does not wait for the lease")
			})
		})
	}
}

func TestCampaign_OnlyACandidateThatDoesNotLeadIsStarting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, u, l := newNetwork(), &urn{epoch: 6}, &leading{}
		n.set("a", u.answer)
		w, _ := n.worker(t, client.Options{}, "a")
		_, err := w.Campaign(client.Candidacy{Name: "e", TTL: 3 * time.Second, Lead: l.lead})
		require.NoError(t, err)
		pass(1500 * time.Millisecond)
		u.mu.Lock()
		u.epoch = 3 // a restore
		u.mu.Unlock()
		pass(2 * time.Second)
		var starting []any
		for _, r := range n.to("/v1/elections/e/acquire") {
			starting = append(starting, r.body["starting"])
		}
		assert.Equal(t, []any{true, false, true, false}, slices.Compact(starting))
	})
}
