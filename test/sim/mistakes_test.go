package sim

import (
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

type mistake struct{ name, file, right, wrong string }

// mistakes are one change each that the simulation must catch, in a file below internal.
var mistakes = []mistake{
	{
		"readers see what is not stored", "ledger/ledger.go", "if err == nil && changed {\n		l.publish()",
		"if changed {\n		l.publish()",
	},
	{
		"a lost answer is taken for success", "ledger/ledger.go",
		"	for errors.Is(err, ErrUnavailable) {",
		"	if errors.Is(err, ErrUnavailable) {\n		return true, nil\n	}\n	for errors.Is(err, ErrUnavailable) {",
	},
	{"answers do not wait for the store", "ledger/ledger.go", "cmp.Or(err, refusals[i])", "cmp.Or(refusals[i])"},
	{
		"a term begins with what the last one knew", "ledger/ledger.go",
		"l.draft = state.Draft{State: state.New(), Recipients: l.opts.Recipients, TraceOf: l.opts.TraceOf}",
		"if l.draft.Number == 0 {\n		l.draft = state.Draft{State: state.New(), Recipients: l.opts.Recipients, TraceOf: l.opts.TraceOf}\n	}",
	},
	{"a healthy peer gets no timeout", "monitor/stored.go", "	m.track(&d.State, name, p)\n", ""},
	{"a new leader starts no timeouts", "monitor/monitor.go", "m.track(v, name, p)", "_, _ = name, p"},
	{
		"a notification that is sent again drains again", "rules/peers/shutdown.go",
		"known != nil && known.ReceivedAt.Equal(n.ReceivedAt)", "false",
	},
	{
		"who drains reloads by itself", "rules/peers/heartbeat.go", "case p.Drain == nil:",
		"case p.Drain == nil, !hb.Timestamp.After(d.Now):\n		p.Drain = nil",
	},
	{
		"what is taken over stays open", "rules/peers/resolve.go",
		"d.Peers.Served(p.Group, o.Subscription, p.Name()) {",
		"false {",
	},
	{"a shorter list drops nothing", "rules/peers/heartbeat.go", "r.dropUnreported(d, old, &p)", ""},
	{"a drop never becomes an orphan", "rules/peers/drop.go", "orphanDropped(d, &p, subs)", "_ = subs"},
	{"a claim that was never begun is forgotten", "rules/peers/drop.go", "state.Without(subs, p.Serves)", "subs[:0]"},
	{"a peer recovers what it does not serve", "rules/peers/drop.go", "serves[o.Subscription]", "serves != nil"},
	{"finished is ignored", "rules/peers/finish.go", "return n.Finished", "return false"},
	{"a late announcement undoes finished", "rules/peers/shutdown.go", " || r.followsFinished(d, &p, n)", ""},
	{
		"a process with an incarnation never rejoins", "rules/peers/drain.go",
		"if isFromAnotherProcess(p.Drain, hb) {\n		return true",
		"if hb.Incarnation != \"\" {\n		return isFromAnotherProcess(p.Drain, hb)",
	},
	{"a woken worker is not told what it lost", "rules/peers/episode.go", "	r.updateYieldRanks(d, p, nil)\n", ""},
	{"a pending subscription is handed over", "state/peer.go", "Set(p.Reported, p.Pending)", "Set(p.Reported)"},
	{"a stopped subscription waits for the others", "state/peer.go", "p.HandsOver &&", "false &&"},
	{"a deposed leader confirms what it knows", "ledger/ledger.go", "if !l.opts.IsLeader() {", "if false {"},
	{"who leaves keeps its claims", "rules/takeover/claim.go", "holder != nil && holder.Gone(), ", ""},
	{
		"claims outlive what was claimed", "rules/takeover/claim.go",
		"case d.Peers.OrdinaryOwner(c.Group, c.Subscription) != nil, ",
		"case ",
	},
	{
		"an election is won while somebody leads", "rules/elections/election.go",
		"case old.Active() && old.Identity != identity:",
		"case false:",
	},
	{
		"leases never run out", "monitor/reconcile.go",
		"elections.Expire(d, name, m.Leases.RenewedAt(name))", "_, _ = name, elections.Expire",
	},
	{"drains never end", "rules/order.go", "	r.Peers().ExpireDrains(d)\n", ""},
	{"what is claimed is given to another one", "rules/takeover/claim.go", "case old.Active():", "case false:"},
	{
		"who is silent stays healthy", "monitor/reconcile.go", "for name := range m.Presence.PopExpired() {",
		"for _, name := range []string{} {",
	},
	{"tokens repeat", "rules/takeover/claim.go", "max(c.Token, old.Token+1)", "old.Token"},
	{"epochs repeat", "rules/elections/election.go", "max(e.Epoch, old.Epoch+1)", "old.Epoch"},
	{"an index keeps what is over", "state/table/rows.go", "ix.set.Delete(string(key) + name)", "_ = key"},
	{
		"what is forgotten stays stored", "state/table/entry.go", "	e.writes[key] = value\n	e.bytes",
		"	if value != nil {\n		e.writes[key] = value\n	}\n	e.bytes",
	},
	{
		"only one of several orphans is resolved", "state/peer_changes.go",
		"distinct(changed, orphaned)", "changed",
	},
	{
		"what a silent peer served is no orphan", "rules/peers/episode.go",
		"		putOrphan(p.Episode, &o)\n", "",
	},
	{
		"a webhook that arrived stays due", "rules/notify/attempt.go",
		"	d.RemoveUnsent(s.EventKey, s.Webhook)\n	return first",
		"	return first",
	},
	{
		"a webhook that failed is not sent again", "rules/notify/attempt.go",
		"		r.scheduleRetry(d, one, s)\n	}\n	d.Put",
		"		finishDelivery(d, one, DeadExhausted)\n	}\n	d.Put",
	},
	{
		"a silence loses an end", "rules/notify/silence.go",
		"		withholdEnd(d, w)\n", "",
	},
	{
		"an end does not wait for its beginning", "rules/notify/order.go",
		"	return earlier, len(earlier) < maxPredecessors", "	return nil, true",
	},
	{
		"a webhook is tried again as if it were new", "rules/notify/attempt.go",
		"	if old := d.Deliveries.Get(s.ID); old != nil {",
		"	if old := d.Deliveries.Get(s.ID); old != nil && old.Test {",
	},
}

// plant returns the path of the file, and its text with the mistake.
func (m mistake) plant(t *testing.T) (path, text string) {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("..", "..", "internal", m.file))
	require.NoError(t, err)
	source, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, 1, strings.Count(string(source), m.right), "%s has not exactly one %q", m.file, m.right)
	return path, strings.Replace(string(source), m.right, m.wrong, 1)
}

func TestMistakesCanBePlanted(t *testing.T) {
	t.Parallel()
	for _, m := range slices.Concat(mistakes,
		placementMistakes, runMistakes, gateMistakes, teamMistakes, rolloutMistakes) {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			path, text := m.plant(t)
			_, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution)
			require.NoError(t, err)
		})
	}
}
