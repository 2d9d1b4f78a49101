package web

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// candidatesOffered limits the workers that the form offers, and candidatesRead the healthy workers from which they are
// picked.
const candidatesOffered, candidatesRead = 200, 10 * listLimit

// askAssign builds the confirmation for assigning an orphan to a worker that the user chooses, optionally with the
// other orphans of the same former owner.
func (f *form) askAssign() (*confirmation, error) {
	o, err := f.Reader.Orphan(f.values.Get(paramOrphan))
	if err != nil {
		return nil, nameNotFound(err, "orphan")
	}
	peers, err := f.candidates(o.Group, candidatesRead)
	q := f.orphanConfirmation(newConfirmation("Assign", textf("Assign {} to a worker?", o.Subscription)), &o)
	others := f.siblingOrphans(&o)
	q.Fields = []views.Field{targetField(peers)}
	q.Effects = nodes(
		"The worker is asked in the answers to its heartbeats, and decides by itself.",
		"The orphan resolves when a healthy worker reports the subscription.",
		textf("{} holds the claim on it. Both workers may start.", cmp.Or(o.Claim, &query.Claim{}).Holder),
		when(
			o.Claim == nil && o.StoppedAt.IsZero(),
			textf("{} is still draining, and may be working on it.", o.InstanceID),
		),
	)
	q.Warnings = nodes(
		textf("{} was already asked to take it. Both workers may start.",
			cmp.Or(o.Assignment, &state.Assignment{}).Target),
	)
	if len(others) > 0 {
		q.Fields = append(q.Fields, views.Field{
			Name: paramWith, Checkbox: true, Hint: joinFirst(others, namesShown),
			Label: fmt.Sprintf("Also %s of the same worker", countNoun(len(others), "other orphan", "other orphans")),
		})
	}
	if len(peers) == 0 && q.noChangeMessage == "" {
		q.Blocked = "No worker of this group can take it over. Start one, then come back."
	} else if len(peers) > 0 {
		q.Suggestion = block("suggestion", textf("Least loaded: {}, {}.", peers[0].InstanceID, peerLoad(&peers[0])))
	}
	q.do = func(ctx context.Context) (outcome, error) {
		subs := append([]string{o.Subscription}, pick(f.values.Get(paramWith) != "", others, nil)...)
		return f.assign(ctx, &o, f.values.Get(paramTarget), subs)
	}
	return q, err
}

// candidates returns the least loaded of a group's first workers that can take an orphan.
func (p *screen) candidates(group string, limit int) (peers []query.Peer, _ error) {
	q := query.PeerQuery{
		Group:  group,
		Status: []model.Status{model.StatusHealthy},
		Page:   model.Page{Limit: min(limit, listLimit)},
	}
	for more := true; more && len(peers) < limit; more = q.Cursor != "" {
		list, err := p.Reader.Peers(q)
		if err != nil {
			return nil, err
		}
		peers = append(peers, slices.DeleteFunc(list.Items, func(x query.Peer) bool { return !x.CanTakeOver })...)
		q.Cursor = list.NextCursor
	}
	slices.SortStableFunc(peers, func(a, b query.Peer) int {
		return cmp.Or(
			a.Assigned-b.Assigned,
			cmp.Compare(loadFactor(&a), loadFactor(&b)),
			len(a.Subscriptions)-len(b.Subscriptions),
		)
	})
	return peers[:min(len(peers), candidatesOffered)], nil
}

func peerLoad(x *query.Peer) string {
	return fmt.Sprintf("load %s, %s", loadText(x), countNoun(len(x.Subscriptions), "subscription", "subscriptions"))
}

func targetField(peers []query.Peer) views.Field {
	f := selectField(paramTarget, "Worker", "", "Choose a worker")
	for i := range peers {
		x := &peers[i]
		f.Choices = append(f.Choices, views.Choice{Value: x.InstanceID, Label: x.InstanceID + " · " + peerLoad(x) +
			pick(x.Assigned > 0, " · "+countNoun(x.Assigned, "open assignment", "open assignments"), "")})
	}
	f.Required = true
	return f
}

// siblingOrphans returns the other orphans of the same peer that have no claim and no assignment.
func (p *screen) siblingOrphans(o *query.Orphan) []string {
	var names []string
	left := p.Reader.PeerOrphans(model.PeerKey{Group: o.Group, InstanceID: o.InstanceID}, listLimit)
	for i := range left.Items {
		if x := &left.Items[i]; x.ID != o.ID && x.State == model.OrphanOpen && x.Claim == nil &&
			x.Assignment == nil {
			names = append(names, x.Subscription)
		}
	}
	return names
}

// assign creates an assignment, unless an equal one is open. It holds a lock, so that a double click creates only one.
func (p *screen) assign(ctx context.Context, o *query.Orphan, target string, subs []string) (outcome, error) {
	x, err := p.Reader.Peer(model.PeerKey{Group: o.Group, InstanceID: target})
	switch {
	case target == "":
		return outcome{}, model.Invalid("/worker", "must be chosen")
	case err != nil:
		return outcome{}, nameNotFound(err, "worker")
	case x.Status != model.StatusHealthy:
		return outcome{}, model.Invalid("/worker", "is "+string(x.Status)+" meanwhile; choose another one")
	case !x.CanTakeOver:
		return outcome{}, model.Invalid("/worker", "cannot take work over; choose another one")
	}
	work := pick(len(subs) == 1, shortName(subs[0]), countNoun(len(subs), "", "subscriptions"))
	p.assigning.Lock()
	defer p.assigning.Unlock()
	list, err := p.Reader.Assignments(query.AssignmentQuery{
		Group: o.Group, TargetInstanceID: target, Page: model.Page{Limit: listLimit},
		State: openAssignments(),
	})
	if err != nil {
		return outcome{}, err
	}
	for i := range list.Items {
		if !slices.ContainsFunc(subs, func(sub string) bool {
			return !slices.Contains(list.Items[i].Subscriptions, sub)
		}) {
			return unchanged(fmt.Sprintf("%s is asked already to take %s", shortName(target), work)), nil
		}
	}
	_, err = p.Service.Assign(ctx, model.Assignment{
		Group: o.Group, TargetInstanceID: target, Subscriptions: subs, SourceInstanceID: o.InstanceID,
	})
	return successOutcome(fmt.Sprintf("%s is asked to take %s", shortName(target), work)), err
}

func (p *screen) unassignAction(a *state.Assignment) []views.Link {
	if a == nil || !a.Open() {
		return nil
	}
	return p.actionLink("Withdraw", "unassign", paramAssignment, a.ID)
}

// askUnassign builds the confirmation for withdrawing an assignment.
func (f *form) askUnassign() (*confirmation, error) {
	a, err := f.Reader.AssignmentByID(f.values.Get(paramAssignment))
	q := newConfirmation("Withdraw", textf("Withdraw the assignment to {}?", a.Target), a.ID)
	q.Group = a.Group
	q.Facts = []views.Fact{fact("Subscriptions", joinFirst(a.Subscriptions, namesShown))}
	q.Effects = nodes(textf("{} is no longer asked to take this work. Its orphans stay open.", a.Target))
	q.Warnings = nodes(when(a.State == model.AssignmentDelivered,
		textf("{} has received the request. This does not stop work that it has claimed or started.", a.Target)))
	if !a.Open() {
		q.noChangeMessage = withShortName("The assignment to %s has ended already", a.Target)
	}
	q.do = func(ctx context.Context) (outcome, error) {
		_, err := f.Service.WithdrawAssignment(ctx, a.ID)
		return successOutcome(withShortName("The assignment to %s is withdrawn", a.Target)), err
	}
	return q, nameNotFound(err, "assignment")
}
