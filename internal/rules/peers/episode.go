package peers

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// markDeparted changes a peer's status to draining, terminated or stale. It emits the event, and creates an orphan for
// each of the peer's subscriptions.
func (r Rules) markDeparted(d *state.Draft, p *state.Peer, as model.Status, event model.EventType) {
	from := p.Status
	p.Status = as
	p.Since = d.Now.UTC()
	p.LastSeen = model.Earlier(p.LastSeen, p.Since) // an earlier leader's clock may have been ahead
	p.Transient = p.Transient && departsInOrder(p)
	emitStatus(d, event, p, from)
	if as != model.StatusDraining {
		endStuck(d, p, nil)
	}
	a := &state.Episode{Number: p.EpisodeCount + 1, OpenedAt: p.Since}
	if p.Episode != nil {
		a = cloneEpisode(p.Episode)
	}
	// The peer is leaving, but its episode began earlier, when it dropped subscriptions while healthy. Begin a new
	// episode for the departure, and carry the existing orphans over.
	if a.Cause == model.CauseDropped {
		a.Number = p.EpisodeCount + 1
		a.Cause = ""
		a.OpenedAt = p.Since
	}
	a.DelayedUntil = time.Time{}
	if as == model.StatusStale {
		a.DelayedUntil = r.orphanDelay(d, p)
	}
	escalates := as == model.StatusTerminated && a.Cause != "" && a.Cause != as
	a.Cause = as
	a.LastSeen = p.KnownLastSeen()
	if from == model.StatusHealthy && p.Placement == nil {
		a.Version = p.Version()
	}
	if p.Drain != nil {
		a.Intent, a.HandsBack = p.Drain.Intent, p.HandsBack()
		a.Deadline = p.Drain.Deadline
	}
	p.EpisodeCount = a.Number
	p.Episode = a
	found := addOrphans(d, p, p.Serves)
	dropClaimed(d, p, model.Later(d.Now, a.DelayedUntil))
	// Once the peer's orphans are no longer delayed, open them. That happens when a stale peer announces its shutdown.
	if !isDelayed(d, p) {
		for o := range a.Open() {
			if o.State == model.OrphanDelayed {
				found = true
				o.State = model.OrphanOpen
				o.Dropped = false
			}
		}
	}
	putPeer(d, p)
	open := orphanedSubscriptions(a, model.OrphanOpen)
	if found {
		d.Emit(model.EventOrphanDetected, OrphanData(d, p, orphanedSubscriptions(a, "")))
	} else if escalates && len(open) > 0 {
		d.Emit(model.EventOrphanEscalated, OrphanData(d, p, open))
	}
}

// reviseEpisode updates the episode of a draining peer. It copies the drain's current deadline, and adds orphans for
// the given subscriptions.
func reviseEpisode(d *state.Draft, p *state.Peer, subs []string) {
	p.Episode = cloneEpisode(p.Episode)
	p.Episode.Intent, p.Episode.HandsBack = p.Drain.Intent, p.HandsBack()
	p.Episode.Deadline = p.Drain.Deadline
	found := addOrphans(d, p, subs)
	putPeer(d, p)
	if found {
		d.Emit(model.EventOrphanDetected, OrphanData(d, p, orphanedSubscriptions(p.Episode, "")))
	}
}

// addOrphans creates an orphan for each given subscription that has none in the peer's episode yet. It reports whether
// the caller must emit orphan.detected.
func addOrphans(d *state.Draft, p *state.Peer, subs []string) (found bool) {
	for _, sub := range subs {
		if isJobWork(&d.State, p, sub) {
			continue
		}
		if o := p.Episode.Find(sub); o != nil && (!o.Dropped || o.State != model.OrphanResolved) {
			o.Dropped = false
			continue
		}
		o := state.Orphan{
			ID: d.ID("orp"), Subscription: sub, State: model.OrphanOpen, OpenedAt: d.Now.UTC(),
		}
		switch {
		case d.Peers.Served(p.Group, sub, p.Name()):
			o.State = model.OrphanResolved
			o.Resolution = model.ResolvedTakenOver
			o.ResolvedAt = o.OpenedAt
		case stopsInOrder(p) && isRetiring(d, p, sub):
			o.State = model.OrphanResolved
			o.Resolution = model.ResolvedRetired
			o.ResolvedAt = o.OpenedAt
		case isDelayed(d, p):
			o.State = model.OrphanDelayed
		default:
			found = true
		}
		putOrphan(p.Episode, &o)
	}
	return found
}

// putOrphan adds an orphan to an episode. It replaces a resolved orphan of the same subscription.
func putOrphan(a *state.Episode, o *state.Orphan) {
	if old := a.Find(o.Subscription); old != nil {
		*old = *o
	} else {
		a.Orphans = append(a.Orphans, *o)
	}
}

func cloneEpisode(a *state.Episode) *state.Episode {
	c := *a
	c.Orphans = slices.Clone(a.Orphans)
	return &c
}

// orphanedSubscriptions returns the subscriptions that were orphaned by a peer's departure. The second argument filters
// them by the orphan's state, and "" matches any state.
func orphanedSubscriptions(a *state.Episode, in model.OrphanState) (subs []string) {
	for i := range a.Orphans {
		if o := &a.Orphans[i]; a.CauseOf(o) == a.Cause && (in == "" || o.State == in) {
			subs = append(subs, a.Orphans[i].Subscription)
		}
	}
	return subs
}

// RepeatOrphanDetected repeats orphan.detected for one of a peer's open orphans.
func RepeatOrphanDetected(d *state.Draft, p *state.Peer, sub string) {
	d.Emit(model.EventOrphanDetected, OrphanData(d, p, []string{sub}))
}

// OrphanData builds the payload of an orphan event about some of a peer's subscriptions.
func OrphanData(d *state.Draft, p *state.Peer, subs []string) model.EventData {
	data := model.EventData{
		Group: p.Group, InstanceID: p.ID, Cause: model.CauseDropped, Subscriptions: subs, Uncovered: []string{},
		Intent: p.Episode.Intent, Deadline: model.OptionalTime(p.Episode.Deadline),
		LastSeen: model.OptionalTime(p.Episode.LastSeen),
	}
	limit := max(1, maxNamedInAll/max(1, len(subs)))
	room := maxNamedBytes
	for _, sub := range subs {
		o := p.Episode.Find(sub)
		if !o.Dropped {
			data.Cause = p.Episode.Cause
		}
		data.OrphanIDs = append(data.OrphanIDs, o.ID)
		if o.State != model.OrphanResolved {
			data.Uncovered = append(data.Uncovered, sub)
		} else if by := ServingIDs(d, p.Group, sub, p.Name()); len(by) > 0 && room > 0 {
			if data.CoveredBy == nil {
				data.CoveredBy = map[string][]string{}
			}
			by = by[:min(len(by), limit)]
			data.CoveredBy[sub] = by
			for _, id := range by {
				room -= len(id)
			}
		}
	}
	return data
}

// An orphan event lists the peers that already serve each subscription. These are the limits: the peers for one
// subscription, the peers in the whole event, and the total bytes of their ids.
const (
	maxNamed      = 20
	maxNamedInAll = 200
	maxNamedBytes = 32 << 10
)

// ServingIDs returns the instance ids of up to 20 healthy peers that serve a subscription. The peer with the given name
// is ignored.
func ServingIDs(d *state.Draft, group, sub, except string) (ids []string) {
	for name := range d.Peers.ServedBy(group, sub) {
		if name != except {
			ids = append(ids, state.LastPart(name))
		}
		if len(ids) == maxNamed {
			break
		}
	}
	return ids
}

// recordAbsence records when a returning watched worker had stopped. Otherwise the alarm for an orphan that it has not
// resumed yet would count from the start of its drain. For placed work, the run history has that time.
func recordAbsence(d *state.Draft, p *state.Peer) {
	if p.Episode == nil || p.Placement != nil {
		return
	}
	a := &state.Absence{Status: p.Status, LeftAt: p.Episode.OpenedAt, StoppedAt: p.Since, ReturnedAt: d.Now.UTC()}
	if p.Leaving() {
		a.StoppedAt = a.ReturnedAt
	}
	if p.Status != model.StatusStale && p.UndoneDrain != nil {
		a.StoppedAt = cmp.Or(p.UndoneDrain.StoppedAt, p.UndoneDrain.FinishedAt, a.StoppedAt)
	}
	p.Episode = cloneEpisode(p.Episode)
	p.Episode.Absence = a
}

// makeHealthy changes a peer's status to healthy, and emits the given event. If the peer serves an orphaned
// subscription again, the orphan is resolved as recovered.
func (r Rules) makeHealthy(d *state.Draft, p *state.Peer, event model.EventType) {
	recordAbsence(d, p)
	from := p.Status
	if from != model.StatusStale {
		p.Retiring = nil
	}
	wasCutOff := excuseSilence(d, p)
	p.Serves = servedSubscriptions(p)
	p.Status = model.StatusHealthy
	p.Since = d.Now.UTC()
	p.SilentSince = time.Time{}
	p.LifelineClosed = false
	p.WorkFinished = false
	p.Overdue = false
	p.HandsOver = false
	emitStatus(d, event, p, from)
	r.updateYieldRanks(d, p, nil)
	forgetDrops(p, func(drop state.Drop) bool { return drop.Due.IsZero() })
	archiveResolvedOrphans(d, p)
	if from == model.StatusStale && !wasCutOff {
		countRecovery(d, p)
	}
	putPeer(d, p)
}
