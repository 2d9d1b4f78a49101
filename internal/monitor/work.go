package monitor

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor/presence"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// The counts of messages and the lags change with every heartbeat, so they stay in memory. This file judges them each
// second, and stores only a verdict that has changed.
//
//	a subscription is  once, for alert_after                                  until
//	-----------------  -----------------------------------------------------  ----------------------------
//	failing            more than half of its recent messages have failed      at least half have succeeded
//	behind             its lag has exceeded max_behind, and has not shrunk    its lag is within the limit

const reviewWorkEvery = time.Second

// workReview has what the reviews remember. Only the ledger's writer uses it.
type workReview struct {
	at time.Time
	// The maps are keyed by the name of a subscription, or by the group for a version.
	failing, behind, versions suspects
	// raised has the subscriptions that were failing at the last review. dismissedAt says when a person has ended that
	// alarm, after which only new messages count.
	raised      map[string]bool
	dismissedAt map[string]time.Time
}

// suspect is something that has looked bad in every review since a time.
type suspect struct {
	since, seenAt time.Time
	// failsSince is when its messages began to fail, and lag is that at the time since.
	failsSince time.Time
	lag        float64
}

type suspects map[string]*suspect

// note returns a suspect, which is new unless the last review has noted it too.
func (all suspects) note(name string, now time.Time) *suspect {
	if all[name] == nil {
		all[name] = &suspect{since: now}
	}
	all[name].seenAt = now
	return all[name]
}

func newWorkReview() workReview {
	return workReview{
		failing: suspects{}, behind: suspects{}, versions: suspects{},
		raised: map[string]bool{}, dismissedAt: map[string]time.Time{},
	}
}

// recordMessages keeps the counts of a watched worker. Placed work reports its failures as runs.
func (m *Monitor) recordMessages(v *state.State, now time.Time, hb *model.Heartbeat) {
	if hb.Messages == nil || hb.CanServe != nil || hb.NextRunWithin > 0 {
		return
	}
	p := v.Peers.LookUp(hb.Group, hb.InstanceID)
	isNew := p == nil || p.Incarnation != hb.Incarnation || now.Sub(p.ProcessStart()) < presence.MessageWindow
	m.messages.Record(now, hb, isNew)
}

func (m *Monitor) reviewWork(d *state.Draft) {
	w := &m.work
	if d.Now.Sub(w.at).Abs() < reviewWorkEvery {
		return
	}
	w.at = d.Now
	w.noteDismissals(d)
	senders := m.messages.Senders(d.Now)
	for _, group := range slices.Sorted(maps.Keys(senders)) {
		w.reviewMessages(d, group, senders[group])
		w.reviewVersions(d, group, senders[group])
	}
	for _, group := range d.Workloads.WithMaxBehind() {
		m.reviewLags(d, group)
	}
	peers.EndNeedlessWorkStalls(d)
	for _, all := range []suspects{w.failing, w.behind, w.versions} {
		maps.DeleteFunc(all, func(_ string, s *suspect) bool { return !s.seenAt.Equal(d.Now) })
	}
}

func (w *workReview) noteDismissals(d *state.Draft) {
	for name := range w.raised {
		if d.Stalls.OfWork(state.SplitName(name)) == nil {
			w.dismissedAt[name] = d.Now
			delete(w.raised, name)
		}
	}
	maps.DeleteFunc(w.dismissedAt, func(name string, _ time.Time) bool {
		return d.Row(state.SplitName(name)) == state.NoRow
	})
}

// sendersBySubscription leaves out the subscriptions that are not failing and cannot be, because most messages of each
// batch have succeeded.
func sendersBySubscription(s *state.State, group string, senders []presence.Sender) map[string][]*presence.Sender {
	bySub := map[string][]*presence.Sender{}
	for _, stall := range s.Stalls.OfWorkIn(group) {
		bySub[stall.Subscription] = nil
	}
	for i := range senders {
		if slices.ContainsFunc(senders[i].Batches, func(b presence.Batch) bool { return b.Failed >= b.Succeeded }) {
			for _, sub := range senders[i].Subscriptions {
				bySub[sub] = nil
			}
		}
	}
	for i := 0; i < len(senders) && len(bySub) > 0; i++ {
		for _, sub := range senders[i].Subscriptions {
			if known, matters := bySub[sub]; matters {
				bySub[sub] = append(known, &senders[i])
			}
		}
	}
	return bySub
}

func (w *workReview) reviewMessages(d *state.Draft, group string, senders []presence.Sender) {
	bySub := sendersBySubscription(&d.State, group, senders)
	for _, sub := range slices.Sorted(maps.Keys(bySub)) {
		name := state.Name(group, sub)
		counts := presence.Recent(bySub[sub], d.Now.Add(-presence.MessageWindow), w.dismissedAt[name])
		switch stall := d.Stalls.OfWork(group, sub); {
		case stall != nil && stall.Reason == state.StallFailing:
			w.raised[name] = true
			if counts.AreWorking() && !d.Full() {
				peers.EndStallAt(d, stall, onWallClock(d, presence.SucceedSince(bySub[sub], d.Now)))
				delete(w.raised, name)
			}
		case !counts.AreFailing():
		default:
			s := w.failing.note(name, d.Now)
			if s.failsSince.IsZero() { // the first failures may have left the window by the time of the alarm
				s.failsSince = presence.FailSince(bySub[sub], d.Now)
			}
			if d.Now.Sub(s.since) < d.Workloads.Of(group).AlertAfter || d.Full() {
				continue
			}
			stall = &state.Stall{
				Group: group, InstanceID: mostFailing(bySub[sub]).ID, Subscription: sub,
				Since: onWallClock(d, s.failsSince), Reason: state.StallFailing, Messages: counts,
			}
			if peers.MarkWorkStalled(d, stall) {
				w.raised[name] = true
			}
		}
	}
}

// mostFailing returns the process whose log a person should read.
func mostFailing(senders []*presence.Sender) *presence.Sender {
	failed := func(s *presence.Sender) int64 {
		return presence.Recent([]*presence.Sender{s}, time.Time{}, time.Time{}).Failed
	}
	return slices.MaxFunc(senders, func(a, b *presence.Sender) int {
		return cmp.Or(cmp.Compare(failed(a), failed(b)), cmp.Compare(b.ID, a.ID))
	})
}

// reviewVersions compares a rollout's version with the others. Both count only the last alert_after, because five
// minutes of successes would hide that the old version has just begun to fail too.
func (w *workReview) reviewVersions(d *state.Draft, group string, senders []presence.Sender) {
	r := d.WatchedRollouts.Current(group)
	if r == nil || d.Full() {
		return
	}
	var onOld, onNew []*presence.Sender
	for i := range senders {
		if s := &senders[i]; s.Version == r.Version {
			onNew = append(onNew, s)
		} else {
			onOld = append(onOld, s)
		}
	}
	alertAfter := d.Workloads.Of(group).AlertAfter
	since := d.Now.Add(-alertAfter)
	// The messages of an earlier attempt with the same version don't count.
	recentNew := presence.Recent(onNew, since, r.AttemptBegan().Add(-time.Nanosecond))
	deploys.RecordMessages(d, r, presence.Recent(onOld, since, time.Time{}), recentNew)
	r = d.WatchedRollouts.Current(group)
	if recentNew.AreFailing() && deploys.MessagesBlameVersion(r) &&
		d.Now.Sub(w.versions.note(group, d.Now).since) >= alertAfter {
		deploys.FailForMessages(d, r)
	}
}

func (m *Monitor) reviewLags(d *state.Draft, group string) {
	workload := d.Workloads.Of(group)
	limit := workload.MaxBehind.Seconds()
	stalls := d.Stalls.OfWorkIn(group)
	worst := map[string]presence.Lag{}
	m.Lags.Scan(group, func(lag *presence.Lag) bool {
		if _, known := worst[lag.Subscription]; !known {
			worst[lag.Subscription] = *lag
		}
		return lag.BehindSeconds > limit || len(stalls) > 0
	})
	for _, sub := range slices.Sorted(maps.Keys(worst)) {
		lag := worst[sub]
		switch stall := d.Stalls.OfWork(group, sub); {
		case stall != nil && stall.Reason == state.StallBehind && lag.BehindSeconds <= limit && !d.Full():
			peers.EndStall(d, stall)
		case stall == nil && lag.BehindSeconds > limit:
			m.work.reviewLag(d, &lag, workload.AlertAfter)
		}
	}
}

// reviewLag compares the two ends of each alert_after, because a lag rises and falls between two reports.
func (w *workReview) reviewLag(d *state.Draft, lag *presence.Lag, alertAfter time.Duration) {
	s := w.behind.note(state.Name(lag.Group, lag.Subscription), d.Now)
	s.lag = cmp.Or(s.lag, lag.BehindSeconds)
	if d.Now.Sub(s.since) < alertAfter || d.Full() {
		return
	}
	if lag.BehindSeconds >= s.lag {
		since := s.since
		if lag.HasPosition { // it may have stood still before it was too late
			since = model.Earlier(since, lag.AdvancedAt)
		}
		peers.MarkWorkStalled(d, &state.Stall{
			Group: lag.Group, InstanceID: lag.InstanceID, Subscription: lag.Subscription, Position: lag.Position,
			Since: onWallClock(d, since), Reason: state.StallBehind, BehindSeconds: lag.BehindSeconds,
		})
	}
	s.since, s.lag = d.Now, lag.BehindSeconds
}
