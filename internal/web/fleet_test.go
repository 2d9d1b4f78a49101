package web

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/html"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/cluster"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/ledger/file"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules"
)

// fleet is the dashboard on a real coordinator, in virtual time.
type fleet struct {
	*coordinator.Coordinator

	t    *testing.T
	site http.Handler
}

func withFleet(t *testing.T, test func(t *testing.T, f *fleet)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		store, err := file.Open(t.Context(), file.Options{Dir: t.TempDir()})
		require.NoError(t, err)
		f := &fleet{t: t}
		elector := cluster.NewStandalone("a", "",
			func(ctx context.Context, session string) (uint64, error) {
				return f.Begin(ctx, session)
			}, slog.New(slog.DiscardHandler))
		f.Coordinator = coordinator.New(coordinator.Options{
			Store:   store,
			Elector: elector,
			Rules:   rules.Rules{Config: model.DefaultConfig()},
			Limits:  model.DefaultLimits(),
			Actor:   func(ctx context.Context) string { return auth.From(ctx).Name },
		})
		f.must(elector.TryAcquire(t.Context()))
		go func() { _ = f.Lead(t.Context()); _ = store.Close() }()
		f.site, err = New(Options{Service: f, Reader: f.Reader(), Webhooks: newStage().hooks})
		require.NoError(t, err)
		test(t, f)
	})
}

func (f *fleet) must(_ any, err error) {
	f.t.Helper()
	require.NoError(f.t, err)
}

// beat is a heartbeat with ten messages in flight.
func (f *fleet) beat(id string, subs ...string) {
	f.t.Helper()
	f.must(f.Heartbeat(f.t.Context(), model.Heartbeat{
		InstanceID: id, Incarnation: "1", Subscriptions: subs, InFlightCount: 10, HasInFlight: true,
	}))
}

func (f *fleet) drain(id string, within time.Duration) {
	f.t.Helper()
	f.beat(id, "work-"+id)
	f.must(f.HandleShutdown(f.t.Context(), model.Shutdown{
		InstanceID: id, Incarnation: "1", Intent: model.IntentGraceful, DrainTimeout: within,
		HasDrainTimeout: true,
	}))
}

// crash returns the id of the orphan that a peer leaves.
func (f *fleet) crash(id string) string {
	f.t.Helper()
	f.beat(id, "work-"+id)
	time.Sleep(16 * time.Second)
	return f.Reader().PeerOrphans(model.PeerKey{Group: model.DefaultGroup, InstanceID: id}, 1).Items[0].ID
}

// reads is the text of a page, or of the panel that follows a #.
func (f *fleet) reads(path string) string {
	f.t.Helper()
	path, panel, _ := strings.Cut(path, "#")
	page, err := html.Parse(get(f.t, f.site, path).Body)
	require.NoError(f.t, err)
	for n := range page.Descendants() {
		if attr(n, "id") == "part-"+panel {
			page = n
			break
		}
	}
	var all []string
	for n := range page.Descendants() {
		if n.Type == html.TextNode {
			all = append(all, strings.Fields(n.Data)...)
		}
	}
	return strings.NewReplacer(" .", ".", " ,", ",").Replace(strings.Join(all, " "))
}

// link is the address of a page's first link with that text, or "".
func (f *fleet) link(path, label string) string {
	f.t.Helper()
	return append(f.links(path, label), "")[0]
}

func (f *fleet) links(path, label string) (hrefs []string) {
	f.t.Helper()
	walk(f.t, get(f.t, f.site, path).Body.String(), func(n *html.Node) {
		if n.Data == "a" && strings.TrimSpace(text(n)) == label {
			hrefs = append(hrefs, attr(n, "href"))
		}
	})
	return hrefs
}

func (f *fleet) shows(path string, texts ...string) {
	f.t.Helper()
	for _, text := range texts {
		assert.Contains(f.t, f.reads(path), text, path)
	}
}

func TestOverview_PagesShowCrashedWorkFirstAndThenWhoEndsNext(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.crash("z")
		for i := range 70 {
			f.drain(fmt.Sprintf("w%02d", i), time.Duration(100-i)*time.Minute)
		}
		assert.Equal(t, []string{"z", "w69", "w68"}, names(t, f.site, "/peers")[:3])
		assert.Regexp(t, `^Draining 25 of 70 \D+69 `, f.reads("/drains#drains"))
		for _, path := range []string{"/#orphans", "/orphans", "/subscriptions"} {
			assert.Equal(t, "work-z", regexp.MustCompile(`work-\w+`).FindString(f.reads(path)), path)
		}
		f.shows("/", "default is changing. 70 workers are draining; 1 subscription is without a worker",
			"70 Workers +1 stale 0 Healthy 70 Draining", "Without a worker 1 70 handing over work-z",
			"Draining 70 all drains w69 until 00:31:16 w68")
	})
}

func TestPeerStatus_PagesDoNotCallALateWorkerDead(t *testing.T) {
	withFleet(t, func(_ *testing.T, f *fleet) {
		f.drain("a", 5*time.Second)
		f.shows("/subscriptions", "work-a Handing over for under a minute a until 00:00:05")
		time.Sleep(6 * time.Second)
		f.shows("/drains", "due now", "may still be working")
		f.shows("/?status=draining", "1 Draining 0 Stale 0 Ended", "a Draining", "due now 10 in flight")
		f.shows("/orphans", "a Draining")
		f.shows("/subscriptions", "a due now")
		f.beat("a", "work-a")
		f.shows("/drains", "Draining 0, and 1 overdue", "since 00:00:05 Overdue")
		f.shows("/?flag=overdue", "1 Workers 0 Healthy 0 Draining 0 Stale 0 Ended 1 Overdue", "a Overdue")
		f.shows("/peers?status=terminated", "No worker matches")
		f.shows("/orphans", "a Overdue")
		f.shows("/subscriptions", "work-a Handing over for under a minute a since 00:00:05")
		time.Sleep(16 * time.Second)
		f.shows("/drains", "No worker is draining")
		f.shows("/", "0 Workers", "ended 00:00:06")
		f.shows("/subscriptions", "work-a Without a worker for under a minute none")
	})
}

func TestPeers_ListsFoldEndedPeersIntoOneRow(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		for i := range 12 {
			f.must(f.HandleShutdown(t.Context(), model.Shutdown{
				InstanceID: fmt.Sprint("old", i), Intent: model.IntentGraceful, Finished: true,
			}))
		}
		f.shows("/", "No worker is running. 12 workers that have ended")
		f.beat("new")
		assert.Equal(t, []string{"new"}, names(t, f.site, "/"))
		assert.Len(t, names(t, f.site, "/?status=terminated"), 12)
		assert.Equal(t, []string{"new"}, names(t, f.site, "/peers"))
	})
}

func TestUnserved_PagesShowDismissedWorkUntilItIsServed(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.must(f.DismissOrphan(t.Context(), f.crash("z"), ""))
		f.beat("a", "work-a")
		f.shows("/", "No subscription is without a worker. 1 dismissed")
		f.shows("/orphans", "No open orphans. 1 dismissed")
		f.shows("/subscriptions", "work-z Dismissed none Dismissed")
		f.shows(f.link("/orphans", "1 dismissed subscription"), "work-z Dismissed")
		f.shows("/peers/a", "This worker has no open orphans. Recent")
		f.beat("a", "work-z")
		assert.NotContains(t, f.reads("/"), "dismissed, not served")
	})
}

func TestElectionsShowTheExpiredFirst(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		for name, ttl := range map[string]time.Duration{"a": time.Hour, "ledger-close": time.Second} {
			_, _, err := f.AcquireElection(t.Context(), coordinator.Lease{Name: name, Identity: "w", TTL: ttl})
			require.NoError(t, err)
		}
		time.Sleep(2 * time.Second)
		assert.Regexp(t, "ledger-close Expired none .* a Held", f.reads("/elections"))
	})
}

func TestOrphanRow_PagesShowWhoWasAskedToTakeAnOrphan(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		orphan := f.crash("z")
		f.beat("a")
		f.beat("b")
		plan, err := f.MakePlan(t.Context(), coordinator.PlanRequest{})
		require.NoError(t, err)
		f.must(f.ApplyPlan(t.Context(), plan.ID))
		f.shows("/orphans", "asked a valid until 00:10:16")
		f.shows("/actions/assign?orphan="+orphan, "a was already asked", "Least loaded: b")
		assert.NotContains(t, get(t, f.site, "/assignments").Body.String(), "/peers/coordsvc-plan")
	})
}

func TestAskReleaseEndsAClaimWhoseHolderDoesNotStart(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.crash("z")
		claim, _, err := f.Claim(t.Context(), coordinator.ClaimRequest{Subscription: "work-z", InstanceID: "a"})
		require.NoError(t, err)
		for range 3 {
			f.shows("/?group=default", "claimed by a ready")
			f.beat("a")
			time.Sleep(10 * time.Second)
		}
		f.shows("/orphans", "claimed by a has not started", "Release work-z")
		f.shows("/assignments", "Not started", "Release work-z")
		release := "/actions/release?claim=" + claim.ID
		assert.Equal(t, "The claim on work-z is released", resultOf(t, f.site, do(t, f.site, release)))
		f.shows("/orphans", "unclaimed")
		f.shows(release, "has ended already")
	})
}

func TestAGroupsFirstOrphanCanBeAssignedAndTheAssignmentWithdrawn(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.crash("z")
		f.beat("a")
		f.shows("/orphans", "Assign work-z")
		made, err := f.Assign(t.Context(), model.Assignment{TargetInstanceID: "a", Subscriptions: []string{"work-z"}})
		require.NoError(t, err)
		f.shows("/orphans", "Withdraw work-z")
		f.shows("/assignments", "Withdraw a")
		withdraw := "/actions/unassign?assignment=" + made.ID
		assert.Equal(t, "The assignment to a is withdrawn", resultOf(t, f.site, do(t, f.site, withdraw)))
		f.shows("/orphans", "unclaimed")
		f.shows(withdraw, "has ended already")
	})
}

func TestAskDrainWarnsOfAGroupWithoutSurvivors(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.beat("a", "s")
		f.beat("b", "u")
		f.shows("/actions/drain?all=1", "No healthy worker would be left in default. 2 subscriptions stop.")
		assert.NotContains(t, f.reads("/actions/drain?peer=default/a"), "No healthy worker would")
	})
}

func TestFilter_SearchFindsEventsAndPeersBySubscription(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.crash("z")
		f.beat("a")
		f.shows("/events?q=work-z#events", "Events 3 ")
		assert.Equal(t, []string{"z"}, names(t, f.site, "/peers?q=work-z"))
	})
}

func TestFailAnswersHtmxWithAPage(t *testing.T) {
	for _, path := range []string{"/peers/nobody", "/actions/drain"} {
		w := get(t, site1(t, rollout()), path, "Accept", "*/*", "HX-Request", "true")
		assert.Contains(t, w.Header().Get("Content-Type"), "text/html", path)
	}
}

func TestOutageRow_ALostGroupOffersToForgetItsWorker(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		w := model.DefaultWorkload(model.DefaultGroup)
		w.DismissAfter = w.AlertAfter
		w.MinWorkers = new(0)
		f.must(f.Declare(t.Context(), w, coordinator.DeclareOptions{}))
		f.must(f.Heartbeat(t.Context(), model.Heartbeat{Group: model.DefaultGroup, InstanceID: "last"}))
		time.Sleep(time.Minute)
		assert.NotContains(t, f.reads("/groups/default"), "Dismiss")
		f.shows(f.link("/groups/default", "Forget The group"), "Forget last ?")
	})
}
