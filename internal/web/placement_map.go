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
	// workerRowsShown is how many workers of a version have their own row. The others share one.
	workerRowsShown = 24
	// maxNamedSquares is the number of subscriptions up to which a group's squares are large and have tooltips.
	maxNamedSquares = 1000
	// maxSquares bounds the squares of a page. In a larger group, one square stands for several subscriptions.
	maxSquares = 5000
	// minRoomShown is the number of free slots that a worker's row may always draw. Beyond that, it draws no more free
	// slots than the worker has subscriptions.
	minRoomShown = 24
	// room is the kind of a square that stands for unused capacity.
	room = "room"
)

// squareScale says how a group's squares are drawn.
type squareScale struct {
	named bool
	// per is how many subscriptions one square stands for.
	per int
}

func squareScaleOf(b *query.Board) squareScale {
	total := len(b.Unowned)
	for i := range b.WorkerTiles {
		total += len(b.WorkerTiles[i].SubscriptionTiles)
	}
	return squareScale{named: total <= maxNamedSquares, per: 1 + (total-1)/maxSquares}
}

// placementMap renders the panel "Where it runs": a row for each worker, with a square for each of its subscriptions.
func (p *screen) placementMap(b *query.Board) node {
	sc := squareScaleOf(b)
	m := views.Map{Dense: !sc.named, Scale: plural(sc.per, "One square is one subscription.", "One square is {}.")}
	if slices.ContainsFunc(b.WorkerTiles, func(s query.WorkerTile) bool { return s.Load > 0 }) {
		m.Scale = all(m.Scale, "The workers' mean load is 1×.")
	}
	if large := tooLarge(b); large != nil {
		names := p.subscriptionLinks(p.group(), large, 2)
		m.Scale = all(m.Scale, span("", "The load stays uneven. Consider splitting", names))
	}
	for _, seats := range byVersion(b) {
		m.Sections = append(m.Sections, p.versionSection(seats, sc))
	}
	if len(b.Unowned) > 0 {
		m.Sections = append(m.Sections, views.MapSection{Rows: []views.MapRow{{
			ID: "unowned", Who: textf("Not running"), Squares: sc.squares(b.Unowned, 0),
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
			m.Legend = append(m.Legend, views.Choice{Value: kind, Label: health.State(kind).DisplayName()})
		}
	}
	return when(m.Sections != nil, views.DrawMap(&m))
}

// tooLarge returns the subscriptions whose weight alone exceeds a worker's fair share.
func tooLarge(b *query.Board) (names []string) {
	for i := range b.WorkerTiles {
		names = append(names, b.WorkerTiles[i].TooLarge...)
	}
	return names
}

// byVersion groups the workers by version. A rollout's new workers come last.
func byVersion(b *query.Board) (parts [][]query.WorkerTile) {
	for rest := b.WorkerTiles; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].Version == rest[0].Version && rest[n].New == rest[0].New {
			n++
		}
		parts = append(parts, rest[:n])
		rest = rest[n:]
	}
	if len(parts) > versionsShown { // each worker may have its own version
		return [][]query.WorkerTile{b.WorkerTiles}
	}
	return parts
}

const versionsShown = 6

func (p *screen) versionSection(seats []query.WorkerTile, sc squareScale) (section views.MapSection) {
	version := seats[0].Version
	total := 0
	for i := range seats {
		total += len(seats[i].SubscriptionTiles)
	}
	section.Title = all(when(version == seats[len(seats)-1].Version, shortVersion(version)),
		dim(countNoun(countActive(seats), "worker,", "workers,"), countNoun(total, "subscription", "subscriptions")))
	if len(seats) > workerRowsShown {
		seats = problemsFirst(seats)
	}
	shown := min(len(seats), workerRowsShown)
	for i := range seats[:shown] {
		s := &seats[i]
		section.Rows = append(section.Rows, views.MapRow{
			ID:      elementID("w", s.ID),
			Who:     p.peerLink(p.group(), s.ID),
			Squares: sc.squares(s.SubscriptionTiles, roomOf(s)),
			Note:    p.workerRowNote(s),
		})
	}
	if rest := seats[shown:]; len(rest) > 0 {
		squares := make([]query.SubscriptionTile, 0, total)
		free := 0
		for i := range rest {
			squares = append(squares, rest[i].SubscriptionTiles...)
			free += roomOf(&rest[i])
		}
		section.Rows = append(section.Rows, views.MapRow{
			ID:      elementID("rest", version, pick(seats[0].New, "new", "")),
			Squares: sc.squares(squares, free), Note: stateCounts(squares),
			Who:  p.linkTo(p.inSameGroup("/peers"), plural(len(rest), "1 more worker", "{} more workers")),
			Wide: true,
		})
	}
	return section
}

// countActive counts the workers that are healthy or draining.
func countActive(seats []query.WorkerTile) (n int) {
	for i := range seats {
		n += pick(seats[i].Status == model.StatusHealthy || seats[i].Status == model.StatusDraining, 1, 0)
	}
	return n
}

// problemsFirst sorts the workers with problems or changes before the others.
func problemsFirst(seats []query.WorkerTile) []query.WorkerTile {
	unusual := func(q query.SubscriptionTile) bool { return q.State != health.Served }
	var eventful []query.WorkerTile
	calm := make([]query.WorkerTile, 0, len(seats))
	for _, s := range seats {
		named := len(s.FailedHere) + len(s.Preparing) + len(s.TooLarge) + len(s.Pinned)
		if s.Status == model.StatusHealthy && !s.Cordoned && named == 0 &&
			!slices.ContainsFunc(s.SubscriptionTiles, unusual) {
			calm = append(calm, s)
		} else {
			eventful = append(eventful, s)
		}
	}
	return append(eventful, calm...)
}

// workerRowNote renders a text summary of a worker's squares.
func (p *screen) workerRowNote(s *query.WorkerTile) node {
	return join(" · ", nodes(
		when(s.Status == model.StatusDraining, coloured(toneChanging, "drains", p.countdown(s.Deadline, false))),
		when(s.Status == model.StatusStale, coloured(toneAttention, s.Status)),
		when(s.Status == model.StatusTerminated, coloured(toneAttention, pick(s.Overdue, "overdue", "ended"))),
		when(s.Cordoned, coloured(toneAttention, "cordoned")),
		stateCounts(s.SubscriptionTiles),
		when(s.Load > 0, dim(fmt.Sprintf("load %.2f×", s.Load))),
		when(s.TooLarge != nil, coloured(toneAttention, p.subscriptionLinks(p.group(), s.TooLarge, 1),
			"outweighs a fair share")),
		when(s.Capacity > 0, dim(pick(roomOf(s) > 0, textf("room for {}", roomOf(s)), textf("full")))),
		when(s.Preparing != nil, coloured(toneChanging, "prepares", p.subscriptionLinks(p.group(), s.Preparing, 2))),
		textf("{} pinned here", p.subscriptionLinks(p.group(), s.Pinned, 2)),
		textf("{} failed here", p.subscriptionLinks(p.group(), s.FailedHere, 1)),
	))
}

func countStates(squares []query.SubscriptionTile) map[health.State]int {
	counts := map[health.State]int{}
	for _, s := range squares {
		counts[s.State]++
	}
	return counts
}

func stateCounts(squares []query.SubscriptionTile) node {
	counts := map[string]int{}
	for s, n := range countStates(squares) {
		counts[s.DisplayName()] += n
	}
	var parts []node
	for _, s := range slices.Backward(health.States()) {
		if n := counts[s.DisplayName()]; n > 0 {
			parts = append(parts, span(pick(s == health.Served, "dim", "name"), n, s.DisplayName()))
			delete(counts, s.DisplayName())
		}
	}
	return join(", ", parts)
}

// kindOf returns the CSS class of a state's squares. Starting and stopping look the same.
func kindOf(s health.State) string { return string(pick(s == health.Starting, health.Stopping, s)) }

// squares returns the squares for some subscriptions, followed by those for free slots. In a large group, squares of
// the same state are grouped together.
func (sc squareScale) squares(list []query.SubscriptionTile, free int) (squares []views.Squares) {
	if sc.named {
		byName := func(a, b query.SubscriptionTile) int { return ranges.Compare(a.Name, b.Name) }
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

func (sc squareScale) appendSquares(squares []views.Squares, kind string, n int) []views.Squares {
	if n == 0 {
		return squares
	}
	return append(squares, views.Squares{Kind: kind, Count: (n + sc.per - 1) / sc.per})
}

func weightText(weight int) string { return fmt.Sprint(float64(weight) / state.AverageWeight) }
