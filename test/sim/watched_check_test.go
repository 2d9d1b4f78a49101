package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

// watchedTruth is what has really happened to each subscription, and what people have been told.
type watchedTruth struct {
	// heardUntil is when a pod that the service can hear last ran the subscription. heardSince is since when one has.
	heardSince, heardUntil map[string]time.Time
	// crashedAt has each subscription's last crash, until a later pod has lasted long enough to end a crash loop.
	crashedAt map[string]time.Time
	// pages has the group's reason for each time that it began to need a person.
	pages       []string
	needsPerson bool
	// alarmed has the instance ids of the subscription.orphaned events that have not ended.
	alarmed map[string]bool
	read    uint64
	// deploys is keyed by version. ranUntil is when any pod last ran a subscription, also in a drain.
	deploys  map[string]*trueDeploy
	newest   string
	ranUntil map[string]time.Time
}

// trueDeploy lasts from the first start of a version until its last start, or the last end of another version.
type trueDeploy struct {
	began, ended time.Time
	longestGap   time.Duration
	crashes      int
}

// started must be called before the pod runs.
func (t *watchedTruth) started(p *pod, others []*pod) {
	if t.deploys[p.version] == nil {
		t.deploys[p.version] = &trueDeploy{began: p.startedAt}
		t.newest = p.version
	}
	deploy := t.deploys[p.version]
	deploy.ended = p.startedAt
	for _, name := range p.names {
		covered := slices.ContainsFunc(others, func(other *pod) bool { return slices.Contains(other.names, name) })
		if until := t.ranUntil[name]; !covered && !until.IsZero() {
			deploy.longestGap = max(deploy.longestGap, p.startedAt.Sub(until))
		}
	}
}

func (t *watchedTruth) stopped(p *pod) {
	for _, name := range p.names {
		t.ranUntil[name] = time.Now()
	}
	if p.version != t.newest {
		t.deploys[t.newest].ended = time.Now()
	}
}

func newWatchedTruth() watchedTruth {
	return watchedTruth{
		heardSince: map[string]time.Time{}, heardUntil: map[string]time.Time{}, crashedAt: map[string]time.Time{},
		alarmed: map[string]bool{}, deploys: map[string]*trueDeploy{}, ranUntil: map[string]time.Time{},
	}
}

func (t *watchedTruth) crashed(p *pod) {
	t.deploys[p.version].crashes++
	for _, name := range p.names {
		t.crashedAt[name] = time.Now()
	}
}

// compare checks the leader's view against the pods.
func (f *watchedFleet) compare() {
	now := time.Now()
	running := map[string]bool{}
	for _, p := range f.pods {
		for _, name := range p.names {
			running[name] = running[name] || !p.cut && !p.draining
			if f.hasLasted(p) && !p.startedAt.Before(f.truth.crashedAt[name]) {
				delete(f.truth.crashedAt, name)
			}
		}
	}
	for name, runs := range running {
		if runs {
			f.truth.heardSince[name] = cmp.Or(f.truth.heardSince[name], now)
			f.truth.heardUntil[name] = now
		}
	}
	v := f.leader().View()
	var rows state.Tally
	for name := range f.truth.heardUntil {
		if !running[name] {
			delete(f.truth.heardSince, name)
		}
		rows[v.Row(watchedGroup, name)]++
		f.compareRow(v, name)
	}
	group := health.OfGroup(v, now, watchedGroup)
	if group.Tally != rows {
		f.failf("the tally is %v, but the rows are %v", group.Tally, rows)
	}
	if group.Level.NeedsPerson() && !f.truth.needsPerson {
		f.truth.pages = append(f.truth.pages, group.Reason)
	}
	f.truth.needsPerson = group.Level.NeedsPerson()
	f.compareEvents(v)
}

// hasLasted reports whether a pod has run for a minute, and the service has had time to notice. The heartbeat that
// proves it can take one interval to arrive, and the service checks once in each interval.
func (f *watchedFleet) hasLasted(p *pod) bool {
	return time.Since(p.startedAt) > time.Minute+2*f.interval+time.Second
}

func (f *watchedFleet) compareRow(v *state.State, name string) {
	row := v.Row(watchedGroup, name)
	since, heard := f.truth.heardSince[name]
	steady := f.truth.crashedAt[name].IsZero()
	switch silence := time.Since(f.truth.heardUntil[name]); {
	case heard && steady && time.Since(since) > f.interval && row != state.RowRunning:
		f.failf("%s has run for %v, but its row is %v", name, time.Since(since), row)
	case silence > f.timeout+time.Second && row != state.RowWithoutWorker && row != state.RowUnserved:
		f.failf("%s has not run for %v, but its row is %v", name, silence, row)
	}
	want := map[state.Row]health.State{
		state.RowRunning: health.Served, state.RowHandingOver: health.Stopping, state.RowWithoutWorker: health.Waiting,
		state.RowUnserved: health.Waiting, state.RowCrashLoop: health.Failing,
	}[row]
	got := health.Of(v, time.Now(), model.SubscriptionKey{Group: watchedGroup, Subscription: name})
	if got.State != want {
		f.failf("%s has the row %v, but the state %s", name, row, got.State)
	}
}

// compareEvents checks that only subscription.orphaned is raised, and that each end has the id of its beginning.
func (f *watchedFleet) compareEvents(v *state.State) {
	var unread []*state.EntryEvents
	for name, entry := range v.Events.Backward() {
		if state.EventNumber(name) <= f.truth.read {
			break
		}
		unread = append(unread, entry)
	}
	f.truth.read = v.Number
	for _, entry := range slices.Backward(unread) {
		for _, e := range entry.Events {
			switch {
			case e.Type == model.EventSubscriptionOrphaned:
				f.truth.alarmed[e.InstanceID] = true
			case e.Type == model.EventSubscriptionOrphanedEnded && f.truth.alarmed[e.InstanceID]:
				delete(f.truth.alarmed, e.InstanceID)
			case strings.HasPrefix(string(e.Type), "subscription."):
				f.failf("a false alarm: %s", e.JSON)
			}
		}
	}
	if f.truth.needsPerson != (len(f.truth.alarmed) > 0) {
		f.failf("the group needs a person: %t; but the open alarms are %v", f.truth.needsPerson, f.truth.alarmed)
	}
}
