package web

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// chosenPeers are the peers that an action is about: one, those ticked, or all that match a filter.
type chosenPeers struct {
	list []coordinator.Peer
	// gone counts those ticked that are not there any more.
	gone int
	// one: it was asked for from the peer's own page or row.
	one bool
}

const listLimit = 1000

func (s *site) choosePeers(f *form) (chosenPeers, error) {
	if f.values.Get(paramAll) != "" {
		return s.allPeers(f)
	}
	keys, err := f.peers()
	if err != nil {
		return chosenPeers{}, err
	}
	if len(keys) == 0 {
		return chosenPeers{}, nothingChosen("peers")
	}
	c := chosenPeers{one: len(keys) == 1}
	for _, k := range keys {
		p, err := s.Service.Peer(k)
		switch {
		case err == nil:
			c.list = append(c.list, p)
		case errors.Is(err, model.ErrNotFound):
			c.gone++
		default:
			return c, err
		}
	}
	return c, nil
}

func (s *site) allPeers(f *form) (chosenPeers, error) {
	v, err := f.filter("/peers")
	if err != nil {
		return chosenPeers{}, err
	}
	q := v.peerQuery()
	q.Order, q.OrderLabel, q.Page = "", "", model.Page{Limit: listLimit}
	list, err := s.Service.Peers(q)
	if err == nil && (list.Total > maxBulk || list.NextCursor != "") {
		err = tooMany(list.Total, "peers")
	}
	if err == nil && len(list.Items) == 0 {
		err = &refusal{
			http.StatusUnprocessableEntity, "No peer matches",
			"The filter matches nobody any more. Go back and choose again.",
		}
	}
	return chosenPeers{list: list.Items}, err
}

// single is the one peer that an action is about.
func (c *chosenPeers) single() *coordinator.Peer {
	if c.one && len(c.list) == 1 {
		return &c.list[0]
	}
	return nil
}

// seen names who is acted upon; of a single peer also what state a person decides by.
func (c *chosenPeers) seen(state func(p *coordinator.Peer) []string) string {
	if p := c.single(); p != nil {
		return digest(append(state(p), p.Group, p.InstanceID, p.Incarnation)...)
	}
	var names []string
	for i := range c.list {
		names = append(names, c.list[i].Group, c.list[i].InstanceID)
	}
	return digest(names...)
}

// fill puts those that are acted upon on the page: one in the title, several as a list.
func (s *site) fill(m *views.Confirm, f *form, c *chosenPeers) {
	if p := c.single(); p != nil {
		m.Name, m.Group = p.InstanceID, p.Group
		m.Facts = peerFacts(s.Now(), p)
		return
	}
	m.Noun = counted(len(c.list), "peer", "peers")
	for i := range c.list[:min(len(c.list), namedInList)] {
		p := &c.list[i]
		m.Named = append(m.Named, views.NamedRow{
			Name: p.InstanceID, Group: p.Group, Href: s.peerURL(f.view, p.Group, p.InstanceID), Status: peerStatus(p),
		})
	}
	if more := len(c.list) - len(m.Named); more > 0 {
		m.NamedMore = "and " + grouped(more) + " more"
	}
	if c.gone > 0 {
		m.Warning = say(words(counted(c.gone, "peer that was ticked is", "peers that were ticked are") +
			" not there any more."))
	}
}

// namedInList is how many of the objects of a bulk action are named.
const namedInList = 20

func peerFacts(now time.Time, p *coordinator.Peer) []views.Fact {
	list := []views.Fact{{Name: "Status", Text: peerStatus(p).Label}}
	if !p.LastSeen.IsZero() {
		list = append(list, views.Fact{
			Name: "Last heartbeat", At: optional(ageOf(now, p.LastSeen), p.LastSeen), Age: true,
		})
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

func (c *chosenPeers) typed() int {
	if len(c.list) > typedAbove {
		return len(c.list)
	}
	return 0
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
func (s *site) askForget(r *http.Request, f *form) (*question, error) {
	c, err := s.choosePeers(f)
	if err != nil {
		return nil, err
	}
	if len(c.list) == 0 {
		if r.Method != http.MethodPost {
			return nil, missing(model.ErrNotFound, "No such peer",
				"It was never heard, or it was forgotten meanwhile.")
		}
		return &question{already: alreadySo("Forgotten already", "")}, nil
	}
	q := &question{
		seen: c.seen(func(p *coordinator.Peer) []string {
			return []string{string(p.Status), strconv.Itoa(p.OpenOrphans)}
		}),
		typed: c.typed(),
	}
	q.page = views.Confirm{
		Before: "Forget ", After: "?", Button: "Forget", Danger: true,
		Consequences: forgetConsequences(&c),
	}
	s.fill(&q.page, f, &c)
	if alive := c.alive(); alive > 0 {
		q.page.Warning = forgetWarning(&c, alive)
	}
	q.do = func(ctx context.Context) (outcome, error) {
		return s.eachPeer(ctx, &c, deed{
			one: "is forgotten", many: "forgotten",
			do: func(ctx context.Context, k model.PeerKey) (bool, error) {
				return true, s.Service.RemovePeer(ctx, k)
			},
			harmless: []error{model.ErrNotFound}, harmlessText: "gone already",
		})
	}
	return q, nil
}

func (c *chosenPeers) alive() int {
	n := 0
	for i := range c.list {
		if st := c.list[i].Status; st == model.StatusHealthy || st == model.StatusDraining {
			n++
		}
	}
	return n
}

func forgetConsequences(c *chosenPeers) []views.Sentence {
	orphans := 0
	for i := range c.list {
		orphans += c.list[i].OpenOrphans
	}
	list := []views.Sentence{
		say(words("What is known of it goes, on every replica, at once: its status, its heartbeats, its labels. This cannot be taken back.")),
	}
	if len(c.list) > 1 {
		list[0] = say(words("What is known of them goes, on every replica, at once: status, heartbeats, labels. This cannot be taken back."))
	}
	if orphans > 0 {
		list = append(list, say(words(counted(orphans, "open orphan resolves", "open orphans resolve")+
			" as removed: nobody is asked to take over what nobody serves.")))
	}
	return append(list, say(words("Whoever beats again is known anew, as if never heard before.")))
}

func forgetWarning(c *chosenPeers, alive int) views.Sentence {
	if c.single() != nil {
		return say(words("It is alive, and will be back with its next heartbeat. To make a worker leave, ask it to drain."))
	}
	return say(words(counted(alive, "of them is", "of them are") +
		" alive, and will be back with the next heartbeat. To make workers leave, ask them to drain."))
}

// deed is what a bulk action does to each peer, in the words of its result.
type deed struct {
	one, many, same string
	do              func(ctx context.Context, k model.PeerKey) (changed bool, err error)
	// harmless are errors of a peer that needs nothing done any more.
	harmless     []error
	harmlessText string
}

// eachPeer does it to all of them. A single one's error is the action's; of several, each stands for itself.
func (s *site) eachPeer(ctx context.Context, c *chosenPeers, d deed) (outcome, error) {
	if p := c.single(); p != nil {
		changed, err := d.do(ctx, model.PeerKey{Group: p.Group, InstanceID: p.InstanceID})
		if err != nil {
			return outcome{}, err
		}
		if !changed {
			return outcome{result: done(short(p.InstanceID) + " was " + d.same)}, nil
		}
		return outcome{result: done(short(p.InstanceID) + " " + d.one), objects: 1}, nil
	}
	t := tally{noun: [2]string{"peer", "peers"}, done: d.many, same: d.same, harmless: d.harmlessText}
	t.each(len(c.list), func(i int) {
		p := &c.list[i]
		changed, err := d.do(ctx, model.PeerKey{Group: p.Group, InstanceID: p.InstanceID})
		harmless := err != nil && slices.ContainsFunc(d.harmless, func(e error) bool { return errors.Is(err, e) })
		t.add(p.InstanceID, changed, harmless, err)
	})
	return t.outcome()
}
