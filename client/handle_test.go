package client_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

// calls are what handlers were told, in order.
type calls struct {
	mu   sync.Mutex
	list []string
}

func (c *calls) add(words ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.list = append(c.list, strings.Join(words, " "))
}

func (c *calls) all() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]string{}, c.list...)
}

// desk is a service whose answers the test lays out.
type desk struct {
	mu       sync.Mutex
	claims   []object
	work     []object
	records  map[string]string // claim id → state
	refusing bool
}

func claimOf(id, subscription string, ready bool) object {
	return object{
		"id": id, "group": "default", "subscription": subscription, "instance_id": "w1", "fencing_token": 42,
		"state": "active", "ready": ready,
	}
}

func (d *desk) change(edit func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	edit()
}

func (d *desk) answer(r request) (int, any) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if id, ok := strings.CutPrefix(r.path, "/v1/claims/"); ok {
		if r.method == http.MethodDelete {
			d.records[id], d.claims = "released", nil
		}
		state, known := d.records[id]
		if !known {
			return http.StatusNotFound, object{
				"type": "urn:coordsvc:problem:not-found", "title": "There is none", "status": 404,
			}
		}
		return http.StatusOK, object{"id": id, "subscription": "s", "state": state}
	}
	if d.refusing && strings.HasSuffix(r.path, "/ack") {
		return http.StatusServiceUnavailable, object{}
	}
	return serving(func() object { return object{"claims": d.claims, "assignments": d.work} })(r)
}

func TestNotifyClaims_AClaimIsHandedOverOnceAndWhenItMayBegin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, called := newNetwork(), &calls{}
		d := &desk{claims: []object{claimOf("c1", "s", false)}, records: map[string]string{"c1": "active"}}
		n.set("a", d.answer)
		w, _ := n.worker(t, client.Options{
			OnClaim: func(_ context.Context, c client.Claim) error {
				called.add("begin", c.Subscription)
				return nil
			},
			OnClaimLost: func(_ context.Context, c client.Claim) { called.add("lost", string(c.State)) },
		}, "a")
		pass(12 * time.Second)
		assert.Empty(t, called.all(), "its old owner is at work")
		d.change(func() { d.claims = []object{claimOf("c1", "s", true)} })
		pass(12 * time.Second)
		assert.Equal(t, []string{"begin s"}, called.all())
		assert.Equal(t, []string{"invoices", "s"}, names(n.last(t, "/v1/heartbeats").body["subscriptions"]))
		d.change(func() { d.claims, d.records["c1"] = nil, "done" })
		pass(12 * time.Second)
		assert.Equal(t, []string{"begin s"}, called.all())
		assert.Equal(t, []string{"invoices", "s"}, w.Subscriptions())
	})
}

func TestNotifyClaims_AClaimThatOneReplicaDoesNotKnowYetIsNotLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, called := newNetwork(), &calls{}
		d := &desk{claims: []object{claimOf("c1", "s", false)}, records: map[string]string{"c1": "active"}}
		n.set("a", d.answer)
		n.worker(t, client.Options{
			OnClaimLost: func(_ context.Context, c client.Claim) { called.add("lost", string(c.State)) },
		}, "a")
		pass(time.Second)
		d.change(func() { d.claims = nil })
		pass(10 * time.Second)
		assert.Empty(t, called.all())
		d.change(func() { d.records["c1"] = "revoked" })
		pass(10 * time.Second)
		assert.Equal(t, []string{"lost revoked"}, called.all())
	})
}

// An owner that came back, or another holder, ends what was begun: the worker stops to report it.
func TestNotifyClaims_AClaimThatEndsAfterItWasBegunIsCeased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, called := newNetwork(), &calls{}
		d := &desk{claims: []object{claimOf("c1", "s", true)}, records: map[string]string{"c1": "active"}}
		n.set("a", d.answer)
		w, _ := n.worker(t, client.Options{
			OnClaim:     func(context.Context, client.Claim) error { return nil },
			OnClaimLost: func(_ context.Context, c client.Claim) { called.add("lost", string(c.State)) },
		}, "a")
		pass(time.Second)
		d.change(func() { d.claims, d.records["c1"] = nil, "expired" })
		pass(5 * time.Second)
		assert.Equal(t, []string{"lost expired"}, called.all())
		assert.Equal(t, []string{"invoices"}, w.Subscriptions())
	})
}

func TestNotifyClaims_AClaimThatTheHostCannotBeginIsReleased(t *testing.T) {
	for name, fails := range map[string]func() error{
		"error": func() error { return errors.New("no room") },
		"panic": func() error { panic("no room") },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, called := newNetwork(), &calls{}
				d := &desk{claims: []object{claimOf("c1", "s", true)}, records: map[string]string{"c1": "active"}}
				n.set("a", d.answer)
				w, _ := n.worker(t, client.Options{OnClaim: func(context.Context, client.Claim) error {
					called.add("begin")
					return fails()
				}}, "a")
				pass(12 * time.Second)
				assert.Equal(t, []string{"begin"}, called.all())
				assert.Equal(t, "released", d.records["c1"])
				assert.Equal(t, []string{"invoices"}, w.Subscriptions())
				assert.Len(t, n.beats(), 3, "the worker lives on")
			})
		})
	}
}

func TestNotifyAssignments_AnAssignmentIsOfferedUntilItIsTakenAndAcknowledgedUntilThatIsHeard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, called := newNetwork(), &calls{}
		d := &desk{work: []object{{"id": "asg_1", "subscriptions": []string{"x", "y"}}}, refusing: true}
		n.set("a", d.answer)
		w, _ := n.worker(t, client.Options{OnAssignment: func(_ context.Context, a client.Assignment) error {
			called.add(a.Subscriptions...)
			if len(called.all()) < 3 {
				return errors.New("not now")
			}
			return nil
		}}, "a")
		pass(8 * time.Second)
		assert.Len(t, called.all(), 2)
		assert.Empty(t, n.to("/v1/assignments/asg_1/ack"))
		pass(10 * time.Second)
		assert.Len(t, called.all(), 3)
		assert.Equal(t, []string{"invoices", "x", "y"}, w.Subscriptions())
		before := len(n.to("/v1/assignments/asg_1/ack"))
		assert.Greater(t, before, 1, "again, for it was not heard")
		d.change(func() { d.refusing, d.work = false, nil })
		pass(10 * time.Second)
		assert.Len(t, called.all(), 3)
	})
}

func TestHandle_ASlowHandlerHoldsUpNoHeartbeatAndHearsTheNewestNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, called := newNetwork(), &calls{}
		show := func(status string) {
			n.set("a", serving(func() object { return object{"status": status} }))
		}
		show("healthy")
		n.worker(t, client.Options{OnStatus: func(_ context.Context, s client.PeerStatus) {
			called.add(string(s))
			time.Sleep(32 * time.Second)
			panic("contained")
		}}, "a")
		pass(time.Second)
		show("unknown")
		pass(10 * time.Second)
		show("stale")
		pass(30 * time.Second)
		assert.Len(t, n.beats(), 9)
		assert.Equal(t, []string{"healthy", "stale"}, called.all())
	})
}

func TestTakeOver_AWorkerTakesOverWhatItWouldServeAndBacksOffInAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, called := newNetwork(), &calls{}
		left := []object{{"subscription": "mine"}, {"subscription": "not mine"}}
		n.set("a", func(r request) (int, any) {
			switch r.path {
			case "/v1/orphans":
				time.Sleep(5 * time.Second) // the list does not change during the wait
				return http.StatusOK, object{"items": left, "next_cursor": nil, "total": len(left), "version": "1"}
			case "/v1/claims":
				called.add(r.body["subscription"].(string))
				if len(called.all()) == 1 {
					return http.StatusConflict, object{
						"type": "urn:coordsvc:problem:claim-held", "title": "Held", "status": 409,
					}
				}
				left = left[1:]
				return http.StatusCreated, claimOf("c1", "mine", false)
			}
			return serving(nil)(r)
		})
		n.worker(t, client.Options{TakeOver: func(s string) bool { return s == "mine" }}, "a")
		pass(time.Minute)
		assert.Equal(t, []string{"mine", "mine"}, called.all())
		assert.Less(t, len(n.to("/v1/orphans")), 30)
		n.set("a", nil)
		before := len(n.to("/v1/orphans"))
		pass(time.Minute)
		assert.Less(t, len(n.to("/v1/orphans"))-before, 30)
	})
}

func TestClaim_ARefusedClaimNamesItsHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n.set("a", func(r request) (int, any) {
			if r.path != "/v1/claims" {
				return serving(nil)(r)
			}
			return http.StatusConflict, object{
				"type": "urn:coordsvc:problem:claim-held", "title": "Held", "status": 409, "holder": "w2",
			}
		})
		w, _ := n.worker(t, client.Options{}, "a")
		_, err := w.Claim(t.Context(), "s")
		var refused *client.RefusedError
		require.ErrorAs(t, err, &refused)
		assert.Equal(t, "w2", refused.Holder)
		assert.Equal(t, "urn:coordsvc:problem:claim-held", refused.Type)
		n.hang("a", true)
		began := time.Now()
		_, err = w.Claim(t.Context(), "s")
		require.ErrorContains(t, err, "no answer within 2s")
		assert.Equal(t, client.DefaultRequestTimeout, time.Since(began))
	})
}

func TestOnClaimLostStopsWhatWasTakenOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n.set("a", serving(func() object {
			return object{"lost": []object{{"subscription": "invoices", "holder": "w2", "fencing_token": 9}}}
		}))
		stopped := &calls{}
		w, _ := n.worker(t, client.Options{
			Subscriptions: []string{"invoices", "stock"},
			OnClaimLost: func(_ context.Context, c client.Claim) {
				stopped.add(c.Subscription + " " + c.InstanceID)
				assert.EqualValues(t, 9, c.FencingToken)
			},
		}, "a")
		unable, _ := n.worker(t, client.Options{}, "a")
		pass(time.Minute)
		assert.Equal(t, []string{"invoices w2"}, stopped.all())
		assert.Equal(t, []string{"stock"}, w.Subscriptions())
		assert.Equal(t, []string{"invoices"}, unable.Subscriptions(), "without a handler the work goes on")
		assert.Equal(t, []client.Loss{{Subscription: "invoices", Holder: "w2", FencingToken: 9}}, unable.Lost())
	})
}
