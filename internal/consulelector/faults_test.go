//go:build engines

package consulelector

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/conformance"
	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/timed"
)

// clientAt is a client of the agent at an address, with connections of its own.
func clientAt(t *testing.T, address, token string) *api.Client {
	t.Helper()
	transport := &http.Transport{MaxIdleConnsPerHost: 8}
	t.Cleanup(transport.CloseIdleConnections)
	client, err := api.NewClient(&api.Config{
		Address: address, Token: token, HttpClient: &http.Client{Transport: transport},
	})
	if err != nil {
		t.Fatal(err)
	}
	return client
}

// tenure is one stretch of leading, as the elector's clock shows it.
type tenure struct {
	fence model.Fence
	from  time.Time
}

// started runs an elector until the test ends or stop is called, and reports each gain of leadership.
func started(t *testing.T, options Options) (e *Elector, gained <-chan tenure, stop func()) {
	t.Helper()
	options.Logger = slog.New(slog.NewTextHandler(t.Output(), nil)).With("replica", options.Identity)
	e, err := New(options)
	if err != nil {
		t.Fatal(err)
	}
	gains := make(chan tenure, 100)
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	var done sync.WaitGroup
	done.Go(func() { conformance.WatchTerms(ctx, e, func(f model.Fence) { gains <- tenure{f, time.Now()} }) })
	done.Go(func() {
		if err := e.Run(ctx); err != nil {
			t.Errorf("%s: %v", options.Identity, err)
		}
	})
	stop = func() { cancel(); done.Wait() }
	t.Cleanup(stop)
	return e, gains, stop
}

// testTimeout is how long a test waits for what must come to be so: only a broken elector lets it run out.
const testTimeout = time.Minute

func await(t *testing.T, gained <-chan tenure) tenure {
	t.Helper()
	select {
	case g := <-gained:
		return g
	case <-time.After(testTimeout):
		t.Fatal("nobody gained leadership")
		return tenure{}
	}
}

// until waits for a condition.
func until(t *testing.T, what string, holds func() bool) {
	t.Helper()
	deadline := time.After(testTimeout)
	look := time.NewTicker(time.Millisecond)
	defer look.Stop()
	for !holds() {
		select {
		case <-look.C:
		case <-deadline:
			t.Fatalf("never: %s", what)
		}
	}
}

// A path that is cut gives no error: the leader must stop by its own clock, before the session's end lets another lead.
func TestRenew_ALeaderThatIsCutOffStopsBeforeAnotherLeads(t *testing.T) {
	consul, key, epochs := engine.SharedConsul(t), keyOf(t), counter()
	proxy := loopback.NewProxy(t, consul.Addr(1))
	a, gainedA, _ := started(t, Options{
		Client: clientAt(t, proxy.Addr(), consul.Token()), Key: key, Identity: "a", Epoch: epochs,
	})
	first := await(t, gainedA)
	b, gainedB, _ := started(t, Options{Client: clientOf(t), Key: key, Identity: "b", Epoch: epochs})

	proxy.Cut()
	cut := time.Now()
	// The session ends while the leader cannot hear of it, as its check would do.
	if _, err := clientOf(t).Session().Destroy(first.fence.Session, nil); err != nil {
		t.Fatal(err)
	}
	until(t, "the one that is cut off stops", func() bool {
		leads := a.IsLeader()
		if b.IsLeader() && leads && a.IsLeader() {
			t.Fatal("both lead")
		}
		return !leads
	})
	second := await(t, gainedB)
	if second.fence.Epoch <= first.fence.Epoch {
		t.Errorf("epoch %d follows %d", second.fence.Epoch, first.fence.Epoch)
	}
	if after := second.from.Sub(cut); after < time.Second {
		t.Errorf("the next led after %v, within the trust window", after)
	}

	proxy.Restore()
	until(t, "the one that was cut off follows", func() bool { return a.CurrentLeader() == "b" })
	if a.IsLeader() || a.Epoch() != second.fence.Epoch {
		t.Errorf("leads: %t, knows of epoch %d, want %d", a.IsLeader(), a.Epoch(), second.fence.Epoch)
	}
}

// A silence shorter than the session's life ends in the same term.
func TestRenew_ALeaderInDoubtResumesItsTerm(t *testing.T) {
	consul := engine.SharedConsul(t)
	proxy := loopback.NewProxy(t, consul.Addr(1))
	e, gained, _ := started(t, Options{
		Client: clientAt(t, proxy.Addr(), consul.Token()), Key: keyOf(t), Identity: "a", Epoch: counter(),
	})
	first := await(t, gained)
	proxy.Cut()
	until(t, "the leader doubts", func() bool { return !e.IsLeader() })
	if e.CurrentLeader() != "" {
		t.Errorf("the leader in doubt names %q", e.CurrentLeader())
	}
	until(t, "the election is reported as not ready", func() bool { return !e.Health().Ready })
	proxy.Restore()
	if again := await(t, gained); again.fence != first.fence {
		t.Errorf("resumed as %+v, want %+v", again.fence, first.fence)
	}
	until(t, "the election is ready again", func() bool { return e.Health().Ready })
}

func TestRun_ADestroyedSessionEndsTheTermAndTheReplicaCampaignsAnew(t *testing.T) {
	e, gained, _ := started(t, Options{Client: clientOf(t), Key: keyOf(t), Identity: "a", Epoch: counter()})
	first := await(t, gained)
	if _, err := clientOf(t).Session().Destroy(first.fence.Session, nil); err != nil {
		t.Fatal(err)
	}
	until(t, "the leader stops", func() bool { return !e.IsLeader() })
	second := await(t, gained)
	if second.fence.Session == first.fence.Session || second.fence.Epoch <= first.fence.Epoch {
		t.Errorf("the term after %+v is %+v", first.fence, second.fence)
	}
}

// Stops in turn, each waited for by a follower: an explicit release is not delayed. A busy machine may delay some.
func TestAddress_EveryReplicaKnowsHowTheLeaderIsReached(t *testing.T) {
	t.Parallel()
	key, epochs := keyOf(t), counter()
	at := func(identity string) Options {
		return Options{
			Client: clientOf(t), Key: key, Identity: identity, Epoch: epochs,
			URL: func(context.Context) string { return "http://" + identity },
		}
	}
	a, gained, stop := started(t, at("a"))
	await(t, gained)
	b, next, _ := started(t, at("b"))
	first := a.Address()
	if first.URL != "http://a" || first.Secret == "" {
		t.Fatalf("a does not know how it is reached itself: %+v", first)
	}
	until(t, "b knows, too", func() bool { return b.Address() == first })
	stop()
	await(t, next)
	if second := b.Address(); second.URL != "http://b" || second.Secret == "" || second.Secret == first.Secret {
		t.Errorf("b leads, and is reached by %+v", second)
	}
	if left := a.Address(); left.URL == "http://a" {
		t.Error("a still says that it is reached as the leader")
	}
}

func TestRelease_TheNextLeadsAtOnceAfterAStop(t *testing.T) {
	key, epochs := keyOf(t), counter()
	options := func(identity string) Options {
		return Options{Client: clientOf(t), Key: key, Identity: identity, Epoch: epochs}
	}
	_, gained, stop := started(t, options("a"))
	await(t, gained)
	var took []time.Duration
	for i := range 5 {
		next, gainedNext, stopNext := started(t, options([]string{"b", "a"}[i%2]))
		until(t, "the next follows", func() bool { return next.CurrentLeader() != "" })
		begin := time.Now()
		stop()
		took = append(took, await(t, gainedNext).from.Sub(begin))
		stop = stopNext
	}
	slices.Sort(took)
	timed.Within(t, "the quickest change, which has no lock-delay", took[0], time.Second)
}

// The client leaves an empty NodeChecks out of its request, and Consul then adds serfHealth.
func TestCreateSession_TheSessionIsBoundToTheChecksAndNothingElse(t *testing.T) {
	e, gained, _ := started(t, Options{
		Client: clientOf(t), Key: keyOf(t), Identity: "a", Epoch: counter(), CheckListen: "127.0.0.1:0",
	})
	first := await(t, gained)
	entry, _, err := clientOf(t).Session().Info(first.fence.Session, nil)
	if err != nil || entry == nil {
		t.Fatalf("%+v, %v", entry, err)
	}
	var bound []string
	for _, c := range entry.ServiceChecks {
		bound = append(bound, c.ID)
	}
	if len(entry.NodeChecks) > 0 || !slices.Equal(bound, e.lock.check.Load().ids()) {
		t.Errorf("node checks %v, service checks %v", entry.NodeChecks, bound)
	}
	if entry.Behavior != "release" || entry.TTL != "10s" || entry.LockDelay != 1200*time.Millisecond {
		t.Errorf("behaviour %q, TTL %q, lock-delay %v", entry.Behavior, entry.TTL, entry.LockDelay)
	}
}

func TestTryAcquire_TroubleWithConsulIsNamed(t *testing.T) {
	consul := engine.SharedConsul(t)
	for _, test := range []struct{ name, address, token, want string }{
		{"nobody listens", "127.0.0.1:1", "", "Consul cannot be reached"},
		{
			"a token that Consul does not know", consul.Addr(1), "2c56cf3e-0000-4000-8000-000000000000",
			"access control denies",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			e := open(t, Options{
				Client: clientAt(t, test.address, test.token), Key: keyOf(t), Identity: "a", Epoch: counter(),
			})
			leads, err := e.TryAcquire(t.Context())
			if leads || err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("acquired: %t, %v", leads, err)
			}
			if health := e.Health(); health.Ready || !strings.Contains(health.Reason, test.want) {
				t.Errorf("health: %+v", health)
			}
		})
	}
}

// The key's epoch survives the loss of Consul's leader; the term does too, unless the outage was longer than the TTL.
func TestRun_LeadershipSurvivesTheLossOfConsulsLeader(t *testing.T) {
	consul := engine.StartConsul(t, 3)
	dead := consul.Leader()
	alive := dead%3 + 1
	e, gained, _ := started(t, Options{
		Client: clientAt(t, consul.Addr(alive), consul.Token()), Key: keyOf(t), Identity: "a", Epoch: counter(),
	})
	first := await(t, gained)
	consul.Kill(dead)
	until(t, "the leader doubts", func() bool { return !e.IsLeader() })
	again := await(t, gained)
	if again.fence != first.fence {
		t.Errorf("the term after the outage is %+v, before it was %+v", again.fence, first.fence)
	}
}
