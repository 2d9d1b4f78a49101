//go:build clients

package faults

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/program"
)

// patience is how long the test waits for what must happen. Only a broken product lets it run out.
const patience = time.Minute

// setting describes a world.
type setting struct {
	seed uint64
	// languages has one entry for each worker of a group.
	languages []string
	// defect is planted in the Go workers, or "".
	defect string
	// recovery is how long after a fault all work must run again.
	recovery time.Duration
}

// Ten consecutive seeds cover all stores, with and without TLS. FAULTS_STORE has the names to draw from instead.
func (s setting) storeName() string {
	names := strings.Fields(cmp.Or(os.Getenv("FAULTS_STORE"), "consul postgres etcd zookeeper redis"))
	return names[s.seed%uint64(len(names))]
}

func (s setting) withTLS() bool { return s.seed%2 == 1 }

// world is a store, three replicas, HAProxy, and the workers of all groups.
type world struct {
	setting

	t *testing.T
	// logs is the directory for the processes' standard error.
	logs     string
	programs *programs
	// cert is nil without TLS.
	cert     *engine.Certificate
	store    *store
	replicas []*replica
	balancer string
	slots    map[string][]*slot
	// earlierEvents counts the events from before the webhook and the stream.
	earlierEvents int

	mu       sync.Mutex
	history  history
	findings []finding
}

// newWorld returns when all work runs.
func newWorld(t *testing.T, p *programs, s setting) *world {
	t.Helper()
	if _, err := procfs.Self(); err != nil {
		program.LeaveOut(t, "/proc")
	}
	w := &world{setting: s, t: t, programs: p, logs: logDirectory(t), slots: map[string][]*slot{}}
	w.history = history{
		began: time.Now().Round(0), restored: never, pauses: map[work][]span{}, delivered: map[string][]string{},
	}
	t.Cleanup(func() { w.edit(w.writeHistory) })
	if s.withTLS() {
		w.cert = engine.NewCertificate(t)
	}
	w.store = startStore(t, s.storeName())
	w.startReplicas()
	w.followEvents()
	for _, group := range placedGroups {
		w.must("PUT", "/v1/workloads/"+group, object{"subscriptions": []string{declared}, "when_cut_off": group}, nil)
		w.must("PUT", work{group, member}.path(), object{"config": 0}, nil)
	}
	w.must("PUT", "/v1/workloads/"+stepping, object{"subscriptions": []string{declared, member}}, nil)
	rng := rand.New(rand.NewPCG(s.seed, 0))
	for _, group := range append(allGroups, stepping) {
		for i, rank := range rng.Perm(len(s.languages)) {
			w.slots[group] = append(w.slots[group], w.newSlot(group, i, routes[rank%len(routes)], rng))
		}
	}
	// The client that starts fastest would always be the first leader.
	first := oneOf(rng, w.slots[election]...)
	first.startNew()
	within(patience, func() bool { return len(w.running(worksOf(election)[0])) > 0 })
	for _, group := range append(allGroups, stepping) {
		for _, each := range w.slots[group] {
			if each != first {
				each.startNew()
			}
		}
	}
	w.awaitRecovery("the start", s.recovery)
	return w
}

// logDirectory returns a directory that is kept if the test fails.
func logDirectory(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(program.Path(t, "artefacts"), t.Name())
	require.NoError(t, os.RemoveAll(dir))
	require.NoError(t, os.MkdirAll(dir, 0o750))
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("the logs are in", dir)
			return
		}
		require.NoError(t, os.RemoveAll(dir))
	})
	return dir
}

// now uses the wall clock, as the workers do.
func (w *world) now() time.Duration { return time.Since(w.history.began) }

// edit reads or changes the history.
func (w *world) edit(change func(*history)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change(&w.history)
}

// timing appends the time that a function takes to a list of the history.
func (w *world) timing(list *[]span, do func()) {
	began := w.now()
	do()
	w.edit(func(*history) { *list = append(*list, span{began, w.now()}) })
}

func (w *world) report(findings ...finding) {
	w.edit(func(*history) { w.findings = append(w.findings, findings...) })
}

// allFindings returns what the world has reported, and what the checks of its history find.
func (w *world) allFindings() (all []finding) {
	w.edit(func(h *history) { all = slices.Concat(w.findings, h.check()) })
	return all
}

// hold lets a fault last.
func hold(d time.Duration) { time.Sleep(d) }

// within polls a condition, and reports whether it came true in time.
func within(limit time.Duration, holds func() bool) bool {
	for deadline := time.Now().Add(limit); !holds(); <-time.After(250 * time.Millisecond) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// writeHistory puts the faults, runs and events beside the logs, as lines in the order of their times.
func (w *world) writeHistory(h *history) {
	var lines []string
	add := func(at time.Duration, format string, args ...any) {
		clock := h.began.Add(at).Format("15:04:05.000")
		lines = append(lines, fmt.Sprintf("%s %7s %s\n", clock, seconds(at), fmt.Sprintf(format, args...)))
	}
	for _, e := range h.episodes {
		add(e.from, "FAULT %s (%s)", e.row, e.detail)
	}
	for _, r := range h.runs {
		add(r.from, "start %s", r)
		if r.to != never {
			add(r.to, "end   %s", r)
		}
	}
	for _, e := range h.journal {
		add(e.Timestamp.Sub(h.began), "event %s %+v", e.Type, e.Data)
	}
	slices.Sort(lines)
	require.NoError(w.t, os.WriteFile(filepath.Join(w.logs, "history.txt"), []byte(strings.Join(lines, "")), 0o600))
}
