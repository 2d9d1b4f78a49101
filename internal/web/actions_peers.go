package web

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

type chosenPeers = chosen[coordinator.Peer]

func (s *site) choosePeers(f *form) (*chosenPeers, error) {
	c := &chosenPeers{noun: "peer", row: func(p *coordinator.Peer) views.NamedRow {
		return views.NamedRow{
			Name: p.InstanceID, Group: p.Group, Href: s.peerURL(f.view, p.Group, p.InstanceID), Status: peerStatus(p),
		}
	}}
	if f.values.Get(paramAll) == "" {
		keys, err := f.peers()
		return c, cmp.Or(err, tick(c, keys, s.Service.Peer))
	}
	v, err := f.filter("/peers")
	q := v.peerQuery()
	q.Order, q.OrderLabel, q.Page = "", "", model.Page{Limit: listLimit}
	return c, cmp.Or(err, c.all(s.Service.Peers(q)))
}

// aboutPeers asks again if the peers change. For a single peer, its state counts too.
func (s *site) aboutPeers(c *chosenPeers, state func(*coordinator.Peer) []string, m views.Confirm) *question {
	q := c.question(m, "not there any more.", func(p *coordinator.Peer) []string {
		return []string{p.Group, p.InstanceID}
	})
	if p := c.single(); p != nil {
		q.seen, q.page.Facts = digest(append(state(p), p.Group, p.InstanceID, p.Incarnation)...), peerFacts(s.Now(), p)
	}
	return q
}

func peerFacts(now time.Time, p *coordinator.Peer) []views.Fact {
	list := []views.Fact{{Name: "Status", Text: peerStatus(p).Label}}
	if !p.LastSeen.IsZero() {
		list = append(list, ageFact("Last heartbeat", now, p.LastSeen))
	}
	list = append(list, views.Fact{Name: "Subscriptions", Text: grouped(len(p.Subscriptions))})
	if hb := p.LastHeartbeat; hb != nil {
		list = append(list, views.Fact{Name: "In flight", Text: strconv.FormatInt(hb.InFlightCount, 10)})
	}
	if p.OpenOrphans > 0 {
		list = append(list, views.Fact{Name: "Open orphans", Text: grouped(p.OpenOrphans)})
	}
	return list
}

// onePeer is for actions that have no bulk form.
func (s *site) onePeer(f *form) (*coordinator.Peer, error) {
	keys, err := f.peers()
	if err != nil {
		return nil, err
	}
	if len(keys) != 1 {
		return nil, nothingChosen("peer")
	}
	p, err := s.Service.Peer(keys[0])
	if err != nil {
		return nil, missing(err, "No such peer", "It was never heard, or it was forgotten meanwhile.")
	}
	return &p, nil
}

// askForget forgets peers.
func (s *site) askForget(f *form) (*question, error) {
	c, err := s.choosePeers(f)
	if err != nil {
		return nil, err
	}
	if len(c.list) == 0 {
		if !f.posted {
			return nil, missing(model.ErrNotFound, "No such peer",
				"It was never heard, or it was forgotten meanwhile.")
		}
		return &question{already: alreadySo("Forgotten already", "")}, nil
	}
	state := func(p *coordinator.Peer) []string { return []string{string(p.Status), strconv.Itoa(p.OpenOrphans)} }
	q := s.aboutPeers(c, state, views.Confirm{
		Before: "Forget ", After: "?", Button: "Forget", Danger: true, Consequences: forgetConsequences(c),
	})
	if alive := slices.DeleteFunc(slices.Clone(c.list), func(p coordinator.Peer) bool {
		return p.Status != model.StatusHealthy && p.Status != model.StatusDraining
	}); len(alive) > 0 {
		q.page.Warning = forgetWarning(c, len(alive))
	}
	q.do = func(ctx context.Context) (outcome, error) {
		return c.each(deed{done: "forgotten", moved: "gone already"}, func(p *coordinator.Peer) (bool, error) {
			return true, s.Service.RemovePeer(ctx, model.PeerKey{Group: p.Group, InstanceID: p.InstanceID})
		})
	}
	return q, nil
}

func forgetConsequences(c *chosenPeers) []views.Sentence {
	orphans := 0
	for i := range c.list {
		orphans += c.list[i].OpenOrphans
	}
	list := []views.Sentence{
		sentence(words("What is known of it goes, on every replica, at once: its status, its heartbeats, its labels. This cannot be taken back.")),
	}
	if len(c.list) > 1 {
		list[0] = sentence(words("What is known of them goes, on every replica, at once: status, heartbeats, labels. This cannot be taken back."))
	}
	if orphans > 0 {
		list = append(list, sentence(words(counted(orphans, "open orphan resolves", "open orphans resolve")+
			" as removed: nobody is asked to take over what nobody serves.")))
	}
	return append(list, sentence(words("A peer that sends another heartbeat is registered again.")))
}

func forgetWarning(c *chosenPeers, alive int) views.Sentence {
	if c.single() != nil {
		return sentence(words("It is alive, and will be back with its next heartbeat. To make a worker leave, ask it to drain."))
	}
	return sentence(words(counted(alive, "of them is", "of them are") +
		" alive, and will be back with the next heartbeat. To make workers leave, ask them to drain."))
}
