package teams

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// script is a story without chance, in which a group has a chat and a pager.
type script struct {
	t         *testing.T
	service   *service
	receivers *receivers
	pagerID   string
	running   sync.WaitGroup

	mu      sync.Mutex
	workers map[string]*model.Heartbeat
}

func playScript(t *testing.T, story func(*script)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		x := &script{t: t, workers: map[string]*model.Heartbeat{}, receivers: &receivers{log: t.Logf}}
		x.service = &service{
			store: &store{records: map[string][]byte{}}, config: model.DefaultConfig(), receivers: x.receivers,
		}
		x.service.config.Memory = x.service.memoryUse
		t.Cleanup(func() { x.running.Wait(); x.service.running.Wait() })
		x.service.start(t.Context(), 0)
		x.pagerID = x.addPager()
		x.addWebhook(&webhook.Registration{URL: chatURL, Template: keyedTemplate})
		story(x)
	})
}

func (x *script) do(request func(context.Context, *replica) error) {
	x.t.Helper()
	require.NoError(x.t, x.service.insist(x.t.Context(), false, request))
}

func (x *script) addWebhook(hook *webhook.Registration) (id string) {
	x.do(func(ctx context.Context, r *replica) error {
		w, err := r.hooks.Create(ctx, *hook)
		id = w.ID
		return err
	})
	return id
}

func (x *script) addPager(types ...string) (id string) {
	return x.addWebhook(&webhook.Registration{
		URL: dutyURL, Format: "pagerduty", RoutingKey: strings.Repeat("k", 32), EventTypes: types,
	})
}

func (x *script) patch(id string, change *webhook.Patch) {
	x.do(func(ctx context.Context, r *replica) error {
		_, err := r.hooks.Patch(ctx, id, *change)
		return err
	})
}

func (x *script) remove(id string) {
	x.do(func(ctx context.Context, r *replica) error { return r.hooks.Delete(ctx, id) })
}

func (x *script) declare(change func(*model.Workload)) {
	w := model.DefaultWorkload(group)
	change(&w)
	x.do(func(ctx context.Context, r *replica) error {
		_, err := r.Declare(ctx, w, coordinator.DeclareOptions{})
		return err
	})
}

// run starts a worker, or gives other work to one that is running.
func (x *script) run(id, version string, subs ...string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if hb := x.workers[id]; hb != nil {
		hb.Subscriptions = subs
		return
	}
	hb := &model.Heartbeat{
		Group: group, InstanceID: id, Subscriptions: subs, HasSubscriptions: true,
		Incarnation: time.Now().Format("150405"), Labels: map[string]string{model.VersionLabel: version},
	}
	x.workers[id] = hb
	x.running.Go(func() {
		for ; x.t.Context().Err() == nil; time.Sleep(5 * time.Second) {
			x.mu.Lock()
			next, isAlive := *hb, x.workers[id] == hb
			x.mu.Unlock()
			if !isAlive {
				return
			}
			_ = x.service.request(x.t.Context(), false, func(ctx context.Context, r *replica) error {
				_, err := r.Heartbeat(ctx, next)
				return err
			})
		}
	})
}

// runAll runs the workers w0, w1 and so on for long enough to be steady.
func (x *script) runAll(n int, workOf func(int) []string) {
	for i := range n {
		x.run(fmt.Sprint("w", i), "v1", workOf(i)...)
	}
	time.Sleep(3*time.Minute + 2*time.Second) // what follows does not coincide with a heartbeat
}

func (x *script) kill(wait time.Duration, ids ...string) {
	x.mu.Lock()
	for _, id := range ids {
		delete(x.workers, id)
	}
	x.mu.Unlock()
	time.Sleep(wait)
}

func (x *script) change(id string, change func(*model.Heartbeat)) {
	x.mu.Lock()
	defer x.mu.Unlock()
	change(x.workers[id])
}

func (x *script) drop(id, sub string) {
	x.change(id, func(hb *model.Heartbeat) {
		hb.Subscriptions = slices.DeleteFunc(slices.Clone(hb.Subscriptions), func(s string) bool { return s == sub })
	})
}

func (x *script) shutDown(n *model.Shutdown) {
	n.Group, n.Finished = group, true
	x.do(func(ctx context.Context, r *replica) error {
		_, err := r.HandleShutdown(ctx, *n)
		return err
	})
}

func (x *script) failJob(name string) {
	x.shutDown(&model.Shutdown{
		InstanceID: "cron-" + name, Subscriptions: []string{name}, HasSubscriptions: true,
		Intent: model.IntentHealthFailure, NextRunWithin: 25 * time.Hour, HasDrainTimeout: true,
	})
}

func (x *script) reader() *query.Reader {
	r, _ := x.service.leader(false)
	return r.Reader()
}

// incidents returns the open ones and then the others, the newest first.
func (x *script) incidents() []query.Incident {
	list, err := x.reader().Incidents(query.IncidentQuery{})
	require.NoError(x.t, err)
	return list.Items
}

// lastMessage returns the chat's newest message about an incident.
func (x *script) lastMessage() message {
	all := slices.DeleteFunc(x.receivers.all(), func(m message) bool { return m.Status == "info" })
	require.NotEmpty(x.t, all)
	return all[len(all)-1]
}

func ownWork(i int) []string  { return []string{fmt.Sprint("a-", i), fmt.Sprint("b-", i)} }
func sharedWork(int) []string { return []string{"orders"} }

func tenantsOf(i int) (subs []string) {
	for k := range 250 {
		subs = append(subs, fmt.Sprint("tenant-", i*250+k))
	}
	return subs
}
