package rules

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/outages"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// ChangesNothing reports whether a heartbeat needs no write. The coordinator then answers it from memory.
func (r *Rules) ChangesNothing(s *state.State, now time.Time, p *state.Peer, hb *model.Heartbeat) bool {
	return peers.Unchanged(p, hb) && !r.Peers().TimeoutNeedsUpdate(s, p, hb) &&
		(hb.CanServe == nil && p.Placement == nil || r.Placement().OfferUnchanged(s, now, p, hb)) &&
		s.Refusals.Of(senderOf(p), model.MessageHeartbeat) == nil
}

// Heartbeat applies a heartbeat. Pass alive = true if the peer's heartbeat timeout has not expired. It returns ErrLimit
// if there is no room for a new peer, or for its can_serve list. The other subjects follow in Reconcile.
func (r *Rules) Heartbeat(d *state.Draft, hb *model.Heartbeat, alive bool, seen model.Seen) (model.Outcome, error) {
	offer, err := r.Placement().NewOffer(d, hb)
	if err != nil {
		return "", err
	}
	r.Placement().DetectRestore(d, hb)
	outcome, err := r.Peers().ApplyHeartbeat(d, hb, alive, seen)
	placement.StoreOffer(d, hb, offer)
	sender := hb.Key()
	if hb.NextRunWithin > 0 && err == nil {
		sender = senderOf(d.Peers.LookUp(hb.Group, hb.InstanceID))
	}
	peers.EndRefusal(d, sender, model.MessageHeartbeat)
	return outcome, err
}

// senderOf returns the key under which a peer's messages arrive, and may be refused.
func senderOf(p *state.Peer) model.PeerKey {
	return model.PeerKey{Group: p.Group, InstanceID: p.InstanceID()}
}

// Reconcile updates the records that earlier changes marked as dirty, and those whose deadlines have passed. It stops
// when the ledger entry is full, and continues in the next entry.
func (r *Rules) Reconcile(d *state.Draft) {
	defer SettleIncidents(d) // the step below is skipped in a full entry
	d.SaveMigrated()
	peers.ForgetRestoredPeers(d)
	r.Peers().ExpireDrains(d)
	for _, step := range []func(*state.Draft){
		// First, apply the consequences of recent changes.
		peers.RetireRemovedNames,
		deploys.RecordExits,
		peers.UpdateJobs,
		r.reconcilePeers,
		r.Peers().ReconcileOrphans,
		takeover.ReconcileClaims,
		takeover.WithdrawUnwanted,
		r.Takeover().ExpireClaims,
		r.Placement().Place,
		placement.ForgetRuns,
		// Then handle the deadlines that have passed.
		peers.OpenDrops,
		takeover.ExpireAssignments,
		peers.ExpireDirectives,
		r.Peers().AnnounceConflicts,
		r.Peers().EndSteadyStreaks,
		deploys.Rules{Config: &r.Config}.UpdateRollouts,
		outages.UpdateStaffing,
		outages.Update,
		peers.RaiseDueAlarms,
		placement.AnnounceCheckpointAlarms,
		notify.AnnounceBrokenWebhooks,
		peers.EndMassStaleness,
		peers.OpenDelayed,
		peers.EndFlapping,
		r.Takeover().AssignPlanned,
		markUncertain,
		logRollouts,
		incidents.UpdateTotals,
		SettleIncidents,
		// Finally, delete old records.
		r.Peers().ForgetDeparted,
		takeover.ForgetEnded,
		peers.ForgetEpisodes,
		peers.ForgetTransient,
		peers.ForgetRefusals,
		peers.ForgetRuns,
		takeover.ForgetPlans,
		forgetRollouts,
		incidents.Forget,
		r.Placement().ForgetFormerCheckpoints,
		notify.EndSilences,
		r.Notify().CatchUpWebhooks,
		r.Notify().SpreadNews,
		notify.ForgetWebhooks,
	} {
		if !d.Full() {
			step(d)
		}
	}
}

// RepeatOrphans announces again the orphans that nobody has taken. Call it after the ledger entry's last Reconcile.
func (r *Rules) RepeatOrphans(d *state.Draft) {
	if !d.Full() {
		takeover.RepeatDetected(d, r.Notify().Repeat)
	}
}

// reconcilePeers updates the assignments, crashes, alarms, directives and conflicts of changed peers.
func (r *Rules) reconcilePeers(d *state.Draft) {
	for m := range d.DirtyPeers() {
		p := d.Peers.Get(m.Name)
		r.Peers().UpdateCrashes(d, m, p)
		if !m.OnlyStreaks {
			r.reconcilePeer(d, m, p)
		}
		if d.Full() {
			return
		}
	}
}

func (r *Rules) reconcilePeer(d *state.Draft, m state.DirtyPeer, p *state.Peer) {
	if p != nil {
		takeover.CompleteAssignments(d, p)
	}
	takeover.ExpirePlanned(d, m.Name, p)
	takeover.ScheduleRepeat(d, p)
	peers.UpdateAlarms(d, m.Name, p)
	outages.NoteIdleCrash(d, p)
	notify.ForgetWithheld(d, m.Name)
	peers.EndAnsweredDirectives(d, m.Name, p)
	peers.UpdateStalls(d, m.Name, p)
	if p == nil || !p.Gone() || d.Conflicts.Len() > 0 { // a peer that is gone can only end a conflict
		r.Peers().UpdateConflicts(d, state.GroupOf(m.Name), m.Changed)
	}
	peers.EndWaiting(d, d.Peers.Get(m.Name))
}
