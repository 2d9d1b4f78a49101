package web

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const (
	// candidatesOffered bounds the list to choose from; the least loaded come first.
	candidatesOffered = 200
	// candidatesRead bounds how many healthy peers of a group are looked at.
	candidatesRead = 10 * listLimit
	// othersNamed is how many further orphans of the same peer are named.
	othersNamed = 3
)

// askAssign addresses an orphan's subscription, and those that its peer left besides, to a peer that a person chooses.
func (s *site) askAssign(f *form) (*question, error) {
	o, err := s.Service.Orphan(f.values.Get(paramOrphan))
	if err != nil {
		return nil, missing(err, "No such orphan", "It was resolved, and has left the history meanwhile.")
	}
	peers, err := s.candidates(o.Group)
	if err != nil {
		return nil, err
	}
	others := s.leftBesides(&o)
	q := &question{seen: digest(o.ID, string(o.State), claimOf(&o))}
	q.page = views.Confirm{
		Before: "Assign ", Name: o.Subscription, Group: o.Group, After: " to a peer?", Button: "Assign",
		Facts: s.orphanFacts(&o), Consequences: assignConsequences(&o), Fields: []views.Field{targetField(peers)},
	}
	if a := o.Assignment; a != nil {
		q.page.Warning = sentence(named(a.Target), words(" was already asked to take it. Both peers may start."))
	}
	if len(others) > 0 {
		q.page.Fields = append(q.page.Fields, views.Field{
			Name: paramWith, Kind: views.FieldCheck,
			Label: "Also " + counted(len(others), "other orphan", "other orphans") + " of the same peer",
			Hint:  some(others, othersNamed), Checked: f.values.Get(paramWith) != "",
		})
	}
	if suggested := leastLoaded(peers); suggested != nil {
		q.page.Suggestion = sentence(words("Least loaded: "), named(suggested.InstanceID),
			words(", "+peerLoad(suggested)+". Nothing is chosen for you."))
	}
	switch {
	case o.State == model.OrphanResolved:
		q.already = alreadySo(short(o.Subscription)+" is "+spaced(o.Resolution)+" already", "")
	case len(peers) == 0:
		q.page.Blocked = "No healthy peer is in this group; there is nobody to assign it to. Start one, then come back."
	}
	q.do = func(ctx context.Context) (outcome, error) {
		subs := []string{o.Subscription}
		if f.values.Get(paramWith) != "" {
			subs = append(subs, others...)
		}
		return s.assign(ctx, &o, f.values.Get(paramTarget), subs)
	}
	return q, nil
}

func assignConsequences(o *coordinator.Orphan) []views.Sentence {
	list := []views.Sentence{
		sentence(words("The peer is told in the answer to its next heartbeat, for ten minutes or until it takes the work. It is advice: the peer decides.")),
		sentence(words("The orphan resolves when a healthy peer reports the subscription.")),
	}
	if o.Claim != nil {
		list = append(list, sentence(named(o.Claim.Holder),
			words(" holds the claim on it. Two peers may work at once if both take it.")))
	} else if o.Cause == model.StatusDraining || o.Due || o.Overdue {
		list = append(list, sentence(named(o.InstanceID),
			words(" is still draining and may be at work on it. A worker that wants to be sure claims it first.")))
	}
	return list
}

// candidates are a group's healthy peers, those least loaded first; those that are stuck or asked to drain come last.
func (s *site) candidates(group string) ([]coordinator.Peer, error) {
	var all []coordinator.Peer
	q := coordinator.PeerQuery{
		Group: group, Status: []model.Status{model.StatusHealthy}, Page: model.Page{Limit: listLimit},
	}
	for len(all) < candidatesRead {
		list, err := s.Service.Peers(q)
		if err != nil {
			return nil, err
		}
		all = append(all, list.Items...)
		if q.Cursor = list.NextCursor; q.Cursor == "" {
			break
		}
	}
	slices.SortStableFunc(all, func(a, b coordinator.Peer) int {
		return cmp.Or(
			cmp.Compare(reservations(&a), reservations(&b)), cmp.Compare(a.Assigned, b.Assigned),
			cmp.Compare(loadFactor(&a), loadFactor(&b)),
			cmp.Compare(len(a.Subscriptions), len(b.Subscriptions)), cmp.Compare(a.InstanceID, b.InstanceID))
	})
	return all[:min(len(all), candidatesOffered)], nil
}

func loadFactor(p *coordinator.Peer) float64 {
	if p.LastHeartbeat == nil {
		return 0
	}
	return p.LastHeartbeat.LoadFactor
}

func peerLoad(p *coordinator.Peer) string {
	return "load " + load(loadFactor(p)).Text + ", " + counted(len(p.Subscriptions), "subscription", "subscriptions")
}

// reservations count what speaks against giving work to a peer.
func reservations(p *coordinator.Peer) int {
	n := len(p.Directives)
	if p.Stuck {
		n++
	}
	return n
}

// leastLoaded is a suggestion, never a choice; who is stuck or asked to leave is not suggested.
func leastLoaded(peers []coordinator.Peer) *coordinator.Peer {
	if len(peers) == 0 || reservations(&peers[0]) > 0 {
		return nil
	}
	return &peers[0]
}

func targetField(peers []coordinator.Peer) views.Field {
	field := views.Field{
		Name: paramTarget, Kind: views.FieldSelect, Label: "Peer", Required: true,
		Choices: []views.Choice{{Label: "Choose a peer"}},
	}
	for i := range peers {
		label := peers[i].InstanceID + " · " + peerLoad(&peers[i])
		if len(peers[i].Directives) > 0 {
			label += " · asked to drain"
		}
		if n := peers[i].Assigned; n > 0 {
			label += " · " + counted(n, "open assignment", "open assignments")
		}
		if peers[i].Stuck {
			label += " · stuck"
		}
		field.Choices = append(field.Choices, views.Choice{Value: peers[i].InstanceID, Label: label})
	}
	return field
}

// leftBesides are the other subscriptions that the orphan's peer left and nobody claims or was assigned.
func (s *site) leftBesides(o *coordinator.Orphan) []string {
	var names []string
	left := s.Service.PeerOrphans(model.PeerKey{Group: o.Group, InstanceID: o.InstanceID}, listLimit)
	for i := range left.Items {
		if x := &left.Items[i]; x.ID != o.ID && x.State == model.OrphanOpen && x.Claim == nil &&
			x.Assignment == nil {
			names = append(names, x.Subscription)
		}
	}
	return names
}

// assign makes the assignment, unless the same one is open. One at a time, so that a form that is sent twice makes one.
func (s *site) assign(ctx context.Context, o *coordinator.Orphan, target string, subs []string) (outcome, error) {
	p, err := s.Service.Peer(model.PeerKey{Group: o.Group, InstanceID: target})
	switch {
	case target == "":
		return outcome{}, model.Invalid("/peer", "must be chosen")
	case err != nil:
		return outcome{}, missing(err, "The chosen peer is gone", "Choose another one.")
	case p.Status != model.StatusHealthy:
		return outcome{}, model.Invalid("/peer", "is "+string(p.Status)+" meanwhile; choose another one")
	}
	s.assigning.Lock()
	defer s.assigning.Unlock()
	list, err := s.Service.Assignments(coordinator.AssignmentQuery{
		Group: o.Group, TargetInstanceID: target, Page: model.Page{Limit: listLimit},
		State: []model.AssignmentState{model.AssignmentPending, model.AssignmentDelivered},
	})
	if err != nil {
		return outcome{}, err
	}
	for i := range list.Items {
		if !slices.ContainsFunc(subs, func(sub string) bool {
			return !slices.Contains(list.Items[i].Subscriptions, sub)
		}) {
			return outcome{result: done(short(target) + " is asked already to take " + work(subs))}, nil
		}
	}
	_, err = s.Service.Assign(ctx, model.Assignment{
		Group: o.Group, TargetInstanceID: target, Subscriptions: subs, SourceInstanceID: o.InstanceID,
	})
	return outcome{result: done(short(target) + " is asked to take " + work(subs)), objects: 1}, err
}

func work(subs []string) string {
	if len(subs) == 1 {
		return short(subs[0])
	}
	return strconv.Itoa(len(subs)) + " subscriptions"
}
