package teams

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

// glance is what an operator saw of the newest rollout.
type glance struct {
	at      time.Time
	version string
	model.Judgement
}

// watchRollouts looks at each surface every few seconds, and checks that they agree.
func (d *day) watchRollouts(ctx context.Context) {
	for ; ctx.Err() == nil; elector.Sleep(ctx, 4*time.Second) {
		synctest.Wait() // so that all reads see the same state
		leader, _ := d.service.leader(false)
		if leader == nil {
			continue
		}
		records, _ := leader.Reader().Rollouts(group) // the group may be unknown
		if len(records) == 0 {
			continue
		}
		d.noteRollouts(records)
		d.compareSurfaces(leader.Reader(), &records[0])
		d.logging.Lock()
		if n := len(d.glances); n == 0 || d.glances[n-1].Outlook != records[0].Outlook {
			d.log.WriteString(d.clock(time.Now()) + " VERDICT " + records[0].String() + "\n")
		}
		d.glances = append(d.glances, glance{time.Now(), records[0].Version, records[0].Judgement})
		d.logging.Unlock()
	}
}

func (d *day) compareSurfaces(reader *query.Reader, record *query.RolloutRecord) {
	board, err := reader.Board(group, query.Period{})
	if err != nil || record.End != "" {
		return
	}
	waited, _ := reader.JudgeRollout(group, record.Version)
	sentence := record.String()
	disagrees := func(surface, says string) {
		d.t.Errorf("at %s, the record says %q, but %s says %q", d.clock(time.Now()), sentence, surface, says)
	}
	if waited.Judgement != record.Judgement {
		disagrees("the wait", waited.String())
	}
	if waited.LongestGap != record.LongestGap {
		disagrees("the wait's longest gap", waited.LongestGap.String())
	}
	if shown := board.Current(); shown != nil && shown.Judgement != record.Judgement {
		disagrees("the page", shown.String())
	}
	loops := record.Outlook == model.OutlookFailing && record.CountsCrashes
	mustSayIt := loops || record.Active && !board.Health.Level.NeedsPerson()
	says := []string{board.Health.Reason}
	for _, trouble := range board.Health.Problems {
		says = append(says, trouble.Cause)
	}
	said := strings.Join(says, "\n")
	leadsWithTheCrashes := strings.Contains(said, record.Detail) && strings.Contains(said, "its rollout "+record.Phrase)
	if mustSayIt && !strings.Contains(said, sentence) && !leadsWithTheCrashes {
		disagrees("the health", board.Health.Reason)
	}
}

// findWrongVerdict describes when operators did not see a clean deploy as complete, or returns "".
func (d *day) findWrongVerdict(e *episode) string {
	if !d.Version || e.version == e.versionBefore {
		return ""
	}
	complaint := d.findOtherVerdict(deploy{e.version, period{e.to.Add(-5 * time.Second), e.to}}, model.VerdictComplete)
	for _, blue := range d.idleBlue {
		if blue.overlaps(e.period) && e.surrounding.well {
			complaint = cmp.Or(complaint, d.findOtherVerdict(blue, model.VerdictComplete))
		}
	}
	return complaint
}

func (d *day) findOtherVerdict(want deploy, verdict model.Verdict) string {
	for _, g := range d.glances {
		if want.contains(g.at) && (g.version != want.version || g.Verdict != verdict) {
			return fmt.Sprintf("at %s, %s should be %s, but %s", d.clock(g.at), want.version, verdict, g.Judgement)
		}
	}
	return ""
}

func (d *day) checkNotAbandoned(e *episode) {
	for _, g := range d.glances {
		works := func(w *worker) bool {
			return w.version == g.version && (period{w.worksFrom.Add(d.Timeout), w.workedUntil}).contains(g.at)
		}
		if e.surrounding.well && e.contains(g.at) && g.Verdict == model.VerdictAbandoned &&
			slices.ContainsFunc(d.workers, works) {
			d.t.Errorf("at %s, a worker of %s works, but %s", d.clock(g.at), g.version, g.Judgement)
			return
		}
	}
}

// checkCrashLoop demands one page that stays open, and the verdict failing.
func (d *day) checkCrashLoop(loop crashLoop) {
	if !loop.due.Before(loop.to) {
		return
	}
	var complaint string
	if d.Version && len(d.disturbancesOf(&loop.outage)) == 0 {
		failing := deploy{loop.version, period{loop.due.Add(onTime), loop.to}}
		complaint = d.findOtherVerdict(failing, model.VerdictFailing)
	}
	d.checkOutage(loop.outage, cmp.Or(complaint, d.findUnnamedVersion(&loop)))
}

// checkBadDeploys demands that a verdict changes only on evidence, and that a repaired version can still complete.
func (d *day) checkBadDeploys(e *episode) {
	if !d.Version {
		return
	}
	for _, bad := range d.badDeploys {
		if complaint := d.findUnfoundedVerdict(bad, e.surrounding.well); e.contains(bad.from) && complaint != "" {
			d.t.Error(complaint)
		}
	}
	for _, repaired := range d.repairedTags {
		complaint := d.findOtherVerdict(repaired, model.VerdictComplete)
		if e.contains(repaired.from) && e.surrounding.well && complaint != "" {
			d.excuseEpisode(e, complaint)
		}
	}
}

// findUnfoundedVerdict describes praise for a crashing version, or a rollback that has not happened, or returns "". A
// service that is not well may miss crashes, but even then it must not take back a verdict.
func (d *day) findUnfoundedVerdict(bad badDeploy, well bool) string {
	hasFailed := false
	for _, g := range d.glances {
		if g.version != bad.version || !bad.contains(g.at) {
			continue
		}
		praises := g.Verdict == model.VerdictComplete || g.Outlook == model.OutlookWell
		switch {
		case hasFailed && g.Verdict != model.VerdictFailing, well && praises && g.at.After(bad.knownFrom):
			return fmt.Sprintf("at %s, %s keeps crashing, but %s", d.clock(g.at), g.version, g.Judgement)
		case well && d.showsCrashes() && strings.Contains(g.Detail, "no longer runs"):
			return fmt.Sprintf("at %s, nobody has rolled back, but %s", d.clock(g.at), g.Judgement)
		}
		hasFailed = g.Verdict == model.VerdictFailing
	}
	return ""
}
