package web

import (
	"fmt"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const (
	// seatsShown is how many workers of a version have their own row. The others share one.
	seatsShown = 24
	// namedSquares is the largest group whose squares are large and have tooltips.
	namedSquares = 1000
	// maxSquares bounds the squares of a page. In a larger group, one square stands for several subscriptions.
	maxSquares = 5000
	// minRoomShown is how many free places a row draws at least. It draws no more than its subscriptions otherwise.
	minRoomShown = 24
	// room is the kind of a square that stands for unused capacity.
	room = "room"
)

// scale says how a group's squares are drawn.
type scale struct {
	named bool
	// per is how many subscriptions one square stands for.
	per int
}

func scaleOf(b *query.Board) scale {
	total := len(b.Unowned)
	for i := range b.Seats {
		total += len(b.Seats[i].Squares)
	}
	return scale{named: total <= namedSquares, per: 1 + (total-1)/maxSquares}
}

// seats renders the panel "Where it runs": a row for each worker, with a square for each of its subscriptions.
func (p *screen) seats(b *query.Board) node {
	sc := scaleOf(b)
	m := views.Map{Dense: !sc.named, Scale: plural(sc.per, "One square is one subscription.", "One square is {}.")}
	if slices.ContainsFunc(b.Seats, func(s query.Seat) bool { return s.Load > 0 }) {
		m.Scale = all(m.Scale, "The workers' mean load is 1×.")
	}
	if large := tooLarge(b); large != nil {
		names := p.subscriptionLinks(p.group(), large, 2)
		m.Scale = all(m.Scale, span("", "The load stays uneven. Consider splitting", names))
	}
	for _, seats := range byVersion(b) {
		m.Sections = append(m.Sections, p.seatSection(seats, sc))
	}
	if len(b.Unowned) > 0 {
		m.Sections = append(m.Sections, views.MapSection{Rows: []views.MapRow{{
			ID: "unowned", Who: say(capital(model.WordWithoutWorker)), Squares: sc.squares(b.Unowned, 0),
			Note: stateCounts(b.Unowned),
		}}})
	}
	drawn := map[string]bool{}
	for _, section := range m.Sections {
		for _, r := range section.Rows {
			for _, s := range r.Squares {
				drawn[s.Kind] = true
			}
		}
	}
	for _, kind := range append(each(health.States(), func(s health.State) string { return string(s) }), room) {
		if drawn[kind] {
			m.Legend = append(m.Legend, views.Choice{Value: kind, Label: health.State(kind).Word()})
		}
	}
	return when(m.Sections != nil, views.DrawMap(&m))
}

// tooLarge names the subscriptions that outweigh a worker's fair share.
func tooLarge(b *query.Board) (names []string) {
	for i := range b.Seats {
		names = append(names, b.Seats[i].TooLarge...)
	}
	return names
}

// byVersion groups the workers by version. A rollout's new workers come last.
func byVersion(b *query.Board) (parts [][]query.Seat) {
	for rest := b.Seats; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].Version == rest[0].Version && rest[n].New == rest[0].New {
			n++
		}
		parts = append(parts, rest[:n])
		rest = rest[n:]
	}
	if len(parts) > versionsShown { // each worker may have its own version
		return [][]query.Seat{b.Seats}
	}
	return parts
}

const versionsShown = 6

func (p *screen) seatSection(seats []query.Seat, sc scale) (section views.MapSection) {
	version := seats[0].Version
	total := 0
	for i := range seats {
		total += len(seats[i].Squares)
	}
	section.Title = all(when(version == seats[len(seats)-1].Version, name(version)),
		dim(counted(countActive(seats), "worker,", "workers,"), counted(total, "subscription", "subscriptions")))
	if len(seats) > seatsShown {
		seats = troubledFirst(seats)
	}
	shown := min(len(seats), seatsShown)
	for i := range seats[:shown] {
		s := &seats[i]
		section.Rows = append(section.Rows, views.MapRow{
			ID: elementID("w", s.ID), Who: p.peerLink(p.group(), s.ID), Squares: sc.squares(s.Squares, roomOf(s)),
			Note: p.seatNote(s),
		})
	}
	if rest := seats[shown:]; len(rest) > 0 {
		squares := make([]query.Square, 0, total)
		free := 0
		for i := range rest {
			squares = append(squares, rest[i].Squares...)
			free += roomOf(&rest[i])
		}
		section.Rows = append(section.Rows, views.MapRow{
			ID:      elementID("rest", version, pick(seats[0].New, "new", "")),
			Squares: sc.squares(squares, free), Note: stateCounts(squares),
			Who:  p.linkTo(p.beside("/peers"), plural(len(rest), "1 more worker", "{} more workers")),
			Wide: true,
		})
	}
	return section
}

// countActive counts the workers that are healthy or draining.
func countActive(seats []query.Seat) (n int) {
	for i := range seats {
		n += pick(seats[i].Status == model.StatusHealthy || seats[i].Status == model.StatusDraining, 1, 0)
	}
	return n
}

// troubledFirst sorts the workers with problems or changes before the others.
func troubledFirst(seats []query.Seat) []query.Seat {
	unusual := func(q query.Square) bool { return q.State != health.Served }
	var eventful []query.Seat
	calm := make([]query.Seat, 0, len(seats))
	for _, s := range seats {
		named := len(s.FailedHere) + len(s.Preparing) + len(s.TooLarge) + len(s.Pinned)
		if s.Status == model.StatusHealthy && !s.Cordoned && named == 0 && !slices.ContainsFunc(s.Squares, unusual) {
			calm = append(calm, s)
		} else {
			eventful = append(eventful, s)
		}
	}
	return append(eventful, calm...)
}

// seatNote says in words what the row's squares show.
func (p *screen) seatNote(s *query.Seat) node {
	return join(" · ", nodes(
		when(s.Status == model.StatusDraining, mark(toneChanging, "drains", p.countdown(s.Deadline, false))),
		when(s.Status == model.StatusStale || s.Status == model.StatusTerminated, mark(toneAttention, s.Status)),
		when(s.Cordoned, mark(toneAttention, "cordoned")),
		stateCounts(s.Squares),
		when(s.Load > 0, dim(fmt.Sprintf("load %.2f×", s.Load))),
		when(s.TooLarge != nil, mark(toneAttention, p.subscriptionLinks(p.group(), s.TooLarge, 1),
			"outweighs a fair share")),
		when(s.Capacity > 0, dim(pick(roomOf(s) > 0, say("room for {}", roomOf(s)), say("full")))),
		when(s.Preparing != nil, mark(toneChanging, "prepares", p.subscriptionLinks(p.group(), s.Preparing, 2))),
		say("{} pinned here", p.subscriptionLinks(p.group(), s.Pinned, 2)),
		say("{} failed here", p.subscriptionLinks(p.group(), s.FailedHere, 1)),
	))
}

func countStates(squares []query.Square) map[health.State]int {
	counts := map[health.State]int{}
	for _, s := range squares {
		counts[s.State]++
	}
	return counts
}

func stateCounts(squares []query.Square) node {
	counts := map[string]int{}
	for s, n := range countStates(squares) {
		counts[s.Word()] += n
	}
	var parts []node
	for _, s := range slices.Backward(health.States()) {
		if n := counts[s.Word()]; n > 0 {
			parts = append(parts, span(pick(s == health.Served, "dim", "name"), n, s.Word()))
			delete(counts, s.Word())
		}
	}
	return join(", ", parts)
}

// kindOf returns the class of a state's squares. Both halves of a handover look alike.
func kindOf(s health.State) string { return string(pick(s == health.Starting, health.Stopping, s)) }

// squares draws subscriptions, and then the free places. Without names, equal states stand together.
func (sc scale) squares(list []query.Square, free int) (squares []views.Squares) {
	if sc.named {
		byName := func(a, b query.Square) int { return ranges.Compare(a.Name, b.Name) }
		for _, s := range slices.SortedFunc(slices.Values(list), byName) {
			title := pick(s.Weight == 0, s.Name, s.Name+", weight "+weightText(s.Weight))
			squares = append(squares, views.Squares{Kind: kindOf(s.State), Count: 1, Title: title})
		}
	} else {
		counts := countStates(list)
		for _, s := range health.States() {
			squares = sc.appendSquares(squares, kindOf(s), counts[s])
		}
	}
	return sc.appendSquares(squares, room, min(free, max(len(list), minRoomShown)))
}

func (sc scale) appendSquares(squares []views.Squares, kind string, n int) []views.Squares {
	if n == 0 {
		return squares
	}
	return append(squares, views.Squares{Kind: kind, Count: (n + sc.per - 1) / sc.per})
}

func weightText(weight int) string { return fmt.Sprint(float64(weight) / state.AverageWeight) }
