//go:build engines

package consulelector

import (
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/timed"
)

// What Consul sees of a process that was killed: no renewals, and nobody listens for the check.
func TestCheck_AReplicaThatIsGoneIsReplacedByItsCheckNotItsTTL(t *testing.T) {
	consul, key, epochs := engine.SharedConsul(t), keyOf(t), counter()
	var took []time.Duration
	for range 2 {
		proxy := loopback.NewProxy(t, consul.Addr(1))
		a, gainedA, stopA := started(t, Options{
			Client: clientAt(t, proxy.Addr(), consul.Token()), Key: key, Identity: "a", Epoch: epochs,
			CheckListen: "127.0.0.1:0", SessionTTL: time.Hour, // so only the check can end the session
		})
		await(t, gainedA)
		_, gainedB, stopB := started(t, Options{
			Client: clientOf(t), Key: key, Identity: "b", Epoch: epochs, CheckListen: "127.0.0.1:0",
		})
		begin := time.Now()
		proxy.Cut()
		a.lock.check.Load().die()
		took = append(took, await(t, gainedB).from.Sub(begin))
		proxy.Restore()
		stopA()
		stopB()
	}
	slices.Sort(took)
	timed.Within(t, "the quickest change", took[0], 10*time.Second)
	if services, err := clientOf(t).Agent().Services(); err != nil || len(services) > 0 {
		t.Errorf("services left behind: %v, %v", services, err)
	}
}

// die makes the check fail as the death of the process would.
func (c *check) die() { _ = c.listener.Close() }

// One that is killed and started again at the same address must not keep the session of the one before alive.
func TestCheck_AReplicaAnswersTheCheckForItselfAlone(t *testing.T) {
	answer := func(url string) int {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		return response.StatusCode
	}
	options := Options{Client: clientOf(t), Key: keyOf(t), Identity: "a", Epoch: counter(), CheckListen: "127.0.0.1:0"}
	first, _, stop := started(t, options)
	until(t, "the check listens", func() bool { return first.lock.check.Load() != nil })
	c := first.lock.check.Load()
	if status := answer(c.url); status != http.StatusOK {
		t.Errorf("%s: %d", c.url, status)
	}
	stop()
	options.CheckListen = c.listener.Addr().String()
	second, _, _ := started(t, options)
	until(t, "the next check listens", func() bool { return second.lock.check.Load() != nil })
	if status := answer(c.url); status != http.StatusNotFound {
		t.Errorf("%s answers %d for the process before", c.url, status)
	}
}

func TestCheck_AReplicaThatIsStoppedAsItRegistersLeavesNothingBehind(t *testing.T) {
	client, key, epochs := clientOf(t), keyOf(t), counter()
	for range 30 {
		e, _, stop := started(t, Options{
			Client: client, Key: key, Identity: "a", Epoch: epochs, CheckListen: "127.0.0.1:0",
		})
		until(t, "the check listens", func() bool { return e.lock.check.Load() != nil })
		stop()
	}
	if services, err := client.Agent().Services(); err != nil || len(services) > 0 {
		t.Errorf("services left behind: %v, %v", services, err)
	}
}

// A check that Consul cannot call must not end one session after the other.
func TestCheck_ACheckThatConsulDoesNotReachIsDoneWithout(t *testing.T) {
	e, gained, _ := started(t, Options{
		Client: clientOf(t), Key: keyOf(t), Identity: "a", Epoch: counter(), CheckListen: "127.0.0.1:0",
		CheckAddress: "127.0.0.1:1",
	})
	first := await(t, gained)
	entry, _, err := clientOf(t).Session().Info(first.fence.Session, nil)
	if err != nil || entry == nil || len(entry.ServiceChecks) > 0 || len(entry.NodeChecks) > 0 {
		t.Fatalf("the session is %+v, %v", entry, err)
	}
	if fence, leads := e.Fence(); !leads || fence != first.fence {
		t.Errorf("leads: %t, %+v", leads, fence)
	}
}

func TestCheck_ASessionWithoutTheCheckIsReplacedOnceThatWorks(t *testing.T) {
	listen := loopback.ReserveAddr(t)
	proxy := loopback.NewProxy(t, listen)
	proxy.Refuse()
	_, gained, _ := started(t, Options{
		Client: clientOf(t), Key: keyOf(t), Identity: "a", Epoch: counter(), CheckListen: listen,
		CheckAddress: proxy.Addr(), SessionTTL: time.Hour,
	})
	for _, checks := range []int{0, 2} {
		entry, _, err := clientOf(t).Session().Info(await(t, gained).fence.Session, nil)
		if err != nil || entry == nil || len(entry.ServiceChecks) != checks {
			t.Fatalf("the session is %+v, %v; want %d checks", entry, err, checks)
		}
		if checks == 0 {
			proxy.Restore()
		}
	}
}

// countRegistrations passes requests on and counts those that register a service.
type countRegistrations struct {
	http.RoundTripper
	n atomic.Int32
}

func (c *countRegistrations) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path == "/v1/agent/service/register" {
		c.n.Add(1)
	}
	return c.RoundTripper.RoundTrip(r)
}

// A replica that stood still finds its check silent, and the agent may have the news that it answers again still to
// send: to register the check then would have Consul's servers refuse its sessions.
func TestCheck_ACheckIsRegisteredAgainOnlyWhenTheAgentForgotIt(t *testing.T) {
	consul := engine.SharedConsul(t)
	counted := &countRegistrations{RoundTripper: &http.Transport{DisableKeepAlives: true}}
	client, err := api.NewClient(&api.Config{
		Address: consul.Addr(1), Token: consul.Token(), HttpClient: &http.Client{Transport: counted},
	})
	if err != nil {
		t.Fatal(err)
	}
	e, gained, _ := started(t, Options{
		Client: client, Key: keyOf(t), Identity: "a", Epoch: counter(), CheckListen: "127.0.0.1:0",
	})
	await(t, gained)
	c := e.lock.check.Load()
	silent := func() { c.probed.Store(0) }

	for range 3 {
		silent()
		until(t, "Consul calls again", c.fresh)
	}
	if n := counted.n.Load(); n != 1 {
		t.Errorf("registered %d times, though the agent had it", n)
	}

	if err := clientOf(t).Agent().ServiceDeregister(c.id); err != nil {
		t.Fatal(err)
	}
	silent()
	until(t, "the check is registered again", func() bool { return counted.n.Load() == 2 })
	until(t, "Consul calls again", c.fresh)
}
