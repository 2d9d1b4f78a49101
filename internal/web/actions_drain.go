package web

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// askDrain asks peers to drain.
func (s *site) askDrain(f *form) (*question, error) {
	c, err := s.choosePeers(f)
	if err != nil {
		return nil, err
	}
	if len(c.list) == 0 {
		return nil, missing(model.ErrNotFound, "No such peer",
			"It was never heard, or it was forgotten meanwhile.")
	}
	q := s.aboutPeers(c, drainState, views.Confirm{
		Before: "Ask ", After: " to drain?", Button: "Ask to drain", Consequences: s.drainConsequences(c),
		Fields: []views.Field{{Name: paramReason, Label: "Reason", Hint: "Optional; the worker is told.", Max: "1024"}},
	})
	if emptied := s.emptiedGroups(c); len(emptied) > 0 {
		q.page.Warning, q.page.Danger = append(emptied, q.page.Warning...), true
	}
	if p := c.single(); p != nil {
		q.already, q.page.Blocked = drainObstacle(s.Now(), p)
	}
	q.do = func(ctx context.Context) (outcome, error) {
		wording := deed{done: "asked to drain", same: "asked already", moved: "leaving already, or gone"}
		return c.each(wording, func(p *coordinator.Peer) (bool, error) {
			key := model.PeerKey{Group: p.Group, InstanceID: p.InstanceID}
			_, created, err := s.Service.RequestDrain(ctx, key, f.values.Get(paramReason))
			return created, err
		})
	}
	return q, nil
}

// emptiedGroups warns of each group whose healthy peers are all chosen.
func (s *site) emptiedGroups(c *chosenPeers) (warning views.Sentence) {
	peers, subs := map[string]int{}, map[string][]string{}
	for i := range c.list {
		if p := &c.list[i]; p.Status == model.StatusHealthy {
			peers[p.Group]++
			subs[p.Group] = append(subs[p.Group], p.Subscriptions...)
		}
	}
	for _, group := range slices.Sorted(maps.Keys(peers)) {
		if peers[group] < scopeOf(s.Service.Glance(group), group).peers[model.StatusHealthy] {
			continue
		}
		n := len(slices.Compact(slices.Sorted(slices.Values(subs[group]))))
		warning = append(warning, words("No healthy peer would be left in "), named(group),
			words(": "+counted(n, "subscription stops", "subscriptions stop")+". "))
	}
	return warning
}

func drainState(p *coordinator.Peer) []string {
	state := []string{strconv.FormatBool(p.Shutdown != nil)}
	for i := range p.Directives {
		state = append(state, p.Directives[i].RequestedAt.String())
	}
	return state
}

// drainObstacle says why one peer cannot, or need not, be asked.
func drainObstacle(now time.Time, p *coordinator.Peer) (already *views.Result, blocked string) {
	switch {
	case p.Shutdown != nil && p.Status == model.StatusDraining:
		return alreadySo(short(p.InstanceID)+" is draining",
			"it announced its shutdown; there is nothing to ask of it"), ""
	case p.Shutdown != nil:
		return nil, "It announced its shutdown, and its drain is over; there is nothing to ask of it. " +
			"Forget it if it is gone for good."
	case len(p.Directives) > 0:
		d := &p.Directives[0]
		return alreadySo(short(p.InstanceID)+" is asked already",
			"since "+clockOf(now, d.RequestedAt).Text+" UTC, and until "+clockOf(now, d.ExpiresAt).Text+
				" UTC unless it follows"), ""
	}
	return nil, ""
}

func (s *site) drainConsequences(c *chosenPeers) []views.Sentence {
	list := []views.Sentence{
		sentence(words("It is told in the answer to its next heartbeat, and should announce its shutdown, finish its work and leave.")),
		sentence(words("What it serves and no healthy peer serves too becomes orphaned, for the others to take over.")),
		sentence(words("It is a request. A worker that does not know of it goes on; after " + length(s.DirectiveTTL) +
			" it is not asked any more.")),
	}
	p := c.single()
	if p == nil {
		list[0] = sentence(words("Each is told in the answer to its next heartbeat, and should announce its shutdown, finish its work and leave."))
		list[1] = sentence(words("What they serve and no healthy peer serves too becomes orphaned. Draining all at once leaves fewer peers to take over."))
		list[2] = sentence(words("It is a request. Those that leave already, or were asked, stay as they are. After " +
			length(s.DirectiveTTL) + " nobody is asked any more."))
		return list
	}
	switch p.Status {
	case model.StatusStale, model.StatusUnknown:
		list[0] = sentence(words("No heartbeats are arriving. It will see the request in the answer to its next one."))
	case model.StatusHealthy, model.StatusDraining, model.StatusTerminated:
	}
	return list
}

// askWithdraw takes a request to drain back.
func (s *site) askWithdraw(f *form) (*question, error) {
	p, err := s.onePeer(f)
	if err != nil {
		return nil, err
	}
	q := &question{seen: digest(append(drainState(p), p.Group, p.InstanceID)...)}
	q.page = views.Confirm{
		Before: "No longer ask ", Name: p.InstanceID, Group: p.Group, After: " to drain?",
		Button: "Withdraw the request",
		Consequences: []views.Sentence{
			sentence(words("Its next heartbeats are answered without the request.")),
			sentence(words("If it has heard of it already, it may drain all the same.")),
		},
		Facts: peerFacts(s.Now(), p),
	}
	switch {
	case p.Shutdown != nil:
		q.page.Blocked = "It has followed: it announced its shutdown. Cancel the drain instead, if it is to stay."
	case len(p.Directives) == 0:
		q.already = alreadySo(short(p.InstanceID)+" is not asked to drain", "")
	}
	q.do = func(ctx context.Context) (outcome, error) {
		err := s.Service.WithdrawDrain(ctx, model.PeerKey{Group: p.Group, InstanceID: p.InstanceID})
		return outcome{result: done(short(p.InstanceID) + " is no longer asked to drain"), objects: 1}, err
	}
	return q, nil
}

// askCancelDrain takes a shutdown notification back.
func (s *site) askCancelDrain(f *form) (*question, error) {
	p, err := s.onePeer(f)
	if err != nil {
		return nil, err
	}
	q := &question{}
	q.page = views.Confirm{
		Before: "Cancel the drain of ", Name: p.InstanceID, Group: p.Group, After: "?", Button: "Cancel the drain",
		Consequences: []views.Sentence{
			sentence(words("Its announcement is withdrawn; its status is again what its heartbeats say, and its open orphans resolve as recovered.")),
			sentence(words("Claims on its subscriptions are revoked.")),
			sentence(words("The worker itself is not stopped from leaving: it only reads its status in the answers to its heartbeats. If it goes all the same, it turns stale.")),
		},
		Facts: peerFacts(s.Now(), p),
	}
	switch {
	case p.Shutdown == nil:
		q.already = alreadySo(short(p.InstanceID)+" is not draining", "")
		q.seen = digest("none")
	case p.Status == model.StatusTerminated:
		_, q.page.Blocked = inWords(model.ErrPeerTerminated)
	default:
		q.seen = digest(p.Group, p.InstanceID, p.Shutdown.ReceivedAt.String(), p.Shutdown.Deadline.String())
		q.page.Facts = append(q.page.Facts, views.Fact{
			Name: "Deadline", At: until(s.Now(), p.Shutdown.Deadline),
		})
	}
	q.do = func(ctx context.Context) (outcome, error) {
		_, err := s.Service.CancelDrain(ctx, model.PeerKey{Group: p.Group, InstanceID: p.InstanceID})
		return outcome{result: done("The drain of " + short(p.InstanceID) + " is cancelled"), objects: 1}, err
	}
	return q, nil
}
