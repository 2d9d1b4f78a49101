package faults

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func checksOf(findings []finding) (checks []string) {
	for _, f := range findings {
		checks = append(checks, f.check)
	}
	slices.Sort(checks)
	return slices.Compact(checks)
}

// handover is a history without a finding. All work of a group moves from a to b after 10 s.
type handover struct {
	history

	a, b *life
	// old and next are the runs of the first name.
	old, next *run
}

func newHandover(group string) *handover {
	h := &handover{a: &life{id: "a", group: group}, b: &life{id: "b", group: group}}
	h.lives = []*life{h.a, h.b}
	h.restored = never
	h.delivered = map[string][]string{}
	for _, w := range worksOf(group) {
		h.runs = append(h.runs,
			&run{span: span{0, 10 * time.Second}, work: w, owner: h.a, token: 1, stopped: true},
			&run{span: span{10 * time.Second, never}, work: w, owner: h.b, token: 2})
	}
	h.old = h.runs[0]
	h.next = h.runs[1]
	h.episodes = []*episode{{span: span{5 * time.Second, 30 * time.Second}, promises: map[string]promise{group: {}}}}
	h.emit("peer.joined")
	return h
}

// emit adds an event about the peer a, its first subscription and its orphan, and delivers it.
func (h *handover) emit(eventType string) {
	e := event{ID: string(rune('0' + len(h.journal))), Type: eventType, Timestamp: h.began.Add(10 * time.Second)}
	e.Data.InstanceID = "a"
	e.Data.Subscriptions = []string{"s-0"}
	e.Data.OrphanIDs = []string{"o"}
	e.Data.Epoch = 1
	h.journal = append(h.journal, e)
	h.streamed = append(h.streamed, e.ID)
	h.delivered[e.ID] = []string{"delivery"}
}

func emitting(types ...string) func(*handover) {
	return func(h *handover) {
		for _, eventType := range types {
			h.emit(eventType)
		}
	}
}

func frozenUntil(thaw time.Duration) func(*handover) {
	return func(h *handover) { h.a.frozen = []span{{9 * time.Second, thaw}} }
}

func growing(step sample) func(*handover) {
	return func(h *handover) {
		for i := range 20 {
			h.b.samples = append(h.b.samples, sample{
				at: time.Duration(i) * sampleEvery, cpu: time.Duration(i) * step.cpu,
				files: i * step.files, threads: i * step.threads, mib: i * step.mib,
			})
		}
	}
}

// busyJVM uses a whole core between two samples.
func busyJVM(from, to int) func(*handover) {
	return func(h *handover) {
		h.b.id = "b-java-0"
		for i := range 20 {
			busy := min(max(i, from), to) - from
			h.b.samples = append(h.b.samples,
				sample{at: time.Duration(i) * sampleEvery, cpu: time.Duration(busy) * sampleEvery})
		}
	}
}

func TestCheck_FindsEachBrokenPromiseAndOnlyThat(t *testing.T) {
	cutOff := []span{{time.Second, 20 * time.Second}}
	hurt := func(h *handover) { h.a.hurt = cutOff }
	lingers := func(h *handover) { h.old.to += 5 * time.Second }
	late := func(h *handover) { h.next.from += slack + 1 }
	for name, c := range map[string]struct {
		group   string
		changes []func(*handover)
		want    string
	}{
		"a clean handover": {stopping, nil, ""},
		"a shared token":   {stopping, after(func(h *handover) { h.next.token = 1 }), "token"},
		"a lower token":    {election, after(func(h *handover) { h.next.token = 0 }), "token"},
		"a lower token after a restore": {
			stopping, after(func(h *handover) { h.next.token = 0 }, func(h *handover) { h.restored = 0 }), "token",
		},
		"an overlap":                       {continuing, after(lingers), "overlap"},
		"an overlap of a cut-off worker":   {continuing, after(lingers, hurt), ""},
		"the same with when_cut_off: stop": {stopping, after(lingers, hurt), "overlap"},
		"an overlap after a restore":       {stopping, after(lingers, func(h *handover) { h.restored = time.Second }), ""},
		"an overlap while frozen":          {election, after(lingers, frozenUntil(13*time.Second)), ""},
		"an overlap long after a freeze":   {election, after(lingers, frozenUntil(12*time.Second)), "overlap"},
		"a gap within the slack":           {stopping, after(func(h *handover) { h.next.from += slack }), ""},
		"a gap":                            {stopping, after(late), "gap"},
		"a gap in a storm":                 {stopping, after(late, func(h *handover) { h.episodes[0].storm = true }), ""},
		"a gap in a pause": {
			stopping, after(late, func(h *handover) { h.pauses = map[work][]span{h.old.work: cutOff} }), "",
		},
		"work that never returns": {stopping, after(func(h *handover) { h.runs = slices.Delete(h.runs, 1, 2) }), "gap"},
		"a stop in a harmless fault": {
			election, after(func(h *handover) { h.episodes[0].promises[election] = promise{steady: true} }), "restart",
		},
		"an event missing from the stream": {stopping, after(func(h *handover) { h.streamed = nil }), "events"},
		"an event never delivered":         {stopping, after(func(h *handover) { clear(h.delivered) }), "events"},
		"an event under two webhook ids": {
			stopping, after(func(h *handover) { h.delivered["0"] = []string{"x", "y"} }), "events",
		},
		"an end without a drain":     {stopping, after(emitting("peer.terminated")), "events"},
		"an open alarm":              {stopping, after(emitting("subscription.unserved")), "events"},
		"an end of no alarm":         {stopping, after(emitting("subscription.served")), "events"},
		"an open orphan":             {stopping, after(emitting("orphan.detected")), "events"},
		"a resolved orphan":          {stopping, after(emitting("orphan.detected", "orphan.resolved")), ""},
		"a repeated epoch":           {stopping, after(emitting("leader.changed", "leader.changed")), "events"},
		"a healthy stale worker":     {stopping, after(emitting("peer.stale")), "stale"},
		"a hurt stale worker":        {stopping, after(emitting("peer.stale"), hurt), ""},
		"an exit":                    {stopping, after(func(h *handover) { h.b.exit = "ended" }), "exit"},
		"a busy loop":                {stopping, after(growing(sample{cpu: time.Second})), "spin"},
		"a JVM's slow start":         {stopping, after(busyJVM(0, 8)), ""},
		"a JVM that stays busy":      {stopping, after(busyJVM(0, 9)), "spin"},
		"a JVM that gets busy again": {stopping, after(busyJVM(3, 6)), "spin"},
		"leaked files":               {stopping, after(growing(sample{files: 3})), "leak"},
		"leaked threads":             {stopping, after(growing(sample{threads: 2})), "leak"},
		"leaked memory":              {stopping, after(growing(sample{mib: 5})), "leak"},
	} {
		h := newHandover(c.group)
		for _, change := range c.changes {
			change(h)
		}
		got := append(checksOf(h.check()), "")
		assert.Equal(t, slices.Compact([]string{c.want, ""}), got, name)
	}
}

func after(changes ...func(*handover)) []func(*handover) { return changes }
