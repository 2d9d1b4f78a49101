package web

import (
	"cmp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// tilesShown is how many workers fit beside the chart.
const tilesShown = 64

// workerState is what a tile says about its worker. If not all tiles fit, the earlier states come first.
type workerState int

const (
	workerOverdue workerState = iota
	workerDraining
	workerFaulty
	workerRestarted
	workerCordoned
	workerStale
	workerBusy
	workerIdle
	workerStates
)

// tileStyle is how a worker's state is drawn: its CSS class, its symbol and its name. A tile without a symbol shows a
// count or a countdown.
type tileStyle struct{ kind, sign, word string }

func (s workerState) style() tileStyle {
	return [workerStates]tileStyle{
		workerOverdue:   {"warned", "+", "overdue"},
		workerDraining:  {"draining", "", "draining"},
		workerFaulty:    {"warned", "!", "in trouble"},
		workerRestarted: {"warned", "↻", "restarted"},
		workerCordoned:  {"idle", "–", "cordoned"},
		workerStale:     {"stale", "×", "stale"},
		workerBusy:      {"busy", "", ""},
		workerIdle:      {"idle", "", "idle"},
	}[s]
}

func stateOfWorker(s *query.WorkerTile, crashed map[string]bool) workerState {
	faulty := func(q query.SubscriptionTile) bool {
		return q.State == health.Failing || q.State == health.Stalled || q.State == health.Conflict
	}
	switch {
	case s.Overdue:
		return workerOverdue
	case s.Status == model.StatusDraining:
		return workerDraining
	case s.Status != model.StatusHealthy:
		return workerStale
	case slices.ContainsFunc(s.SubscriptionTiles, faulty), s.FailedHere != nil:
		return workerFaulty
	case crashed[s.ID]:
		return workerRestarted
	case s.Cordoned:
		return workerCordoned
	}
	return pick(len(s.SubscriptionTiles) > 0, workerBusy, workerIdle)
}

// workerTiles renders a tile for each worker, grouped by version.
func (p *screen) workerTiles(b *query.Board) node {
	crashed := map[string]bool{}
	for _, crash := range cmp.Or(b.Current(), &query.RolloutRecord{}).Log.Crashes {
		crashed[crash.ID] = true
	}
	parts := byVersion(b)
	// The link needs room too.
	limit := pick(len(b.WorkerTiles) <= tilesShown, tilesShown, tilesShown/max(len(parts), 1)-4)
	sections := each(parts, func(seats []query.WorkerTile) views.WorkerSection {
		return p.tileSection(b, seats, crashed, limit)
	})
	if sections == nil {
		return views.WorkerTiles([]views.WorkerSection{{Title: dim("No worker is running.")}}, nil)
	}
	return views.WorkerTiles(sections, tileLegend(b, crashed))
}

// tileLegend explains the numbers and signs on a group's tiles.
func tileLegend(b *query.Board, crashed map[string]bool) node {
	var used [workerStates]bool
	for i := range b.WorkerTiles {
		used[stateOfWorker(&b.WorkerTiles[i], crashed)] = true
	}
	entries := []any{span("", "A number counts subscriptions.")}
	if used[workerDraining] {
		entries = append(entries, span("", "A time is what is left of a drain."))
	}
	for is, isUsed := range used {
		if look := workerState(is).style(); isUsed && look.sign != "" {
			entries = append(entries, span("", span("name", look.sign), look.word))
		}
	}
	return block("legend", entries...)
}

func (p *screen) tileSection(
	b *query.Board, seats []query.WorkerTile, crashed map[string]bool, most int,
) views.WorkerSection {
	var byState [workerStates][]*query.WorkerTile
	for i := range seats {
		is := stateOfWorker(&seats[i], crashed)
		byState[is] = append(byState[is], &seats[i])
	}
	slices.SortStableFunc(
		byState[workerDraining],
		func(x, y *query.WorkerTile) int { return x.Deadline.Compare(y.Deadline) },
	)
	counts := nodes(countNoun(countActive(seats), "worker", "workers"))
	shown := map[*query.WorkerTile]bool{}
	for is, alike := range byState {
		if word := workerState(is).style().word; word != "" && len(alike) > 0 {
			// The count of workers includes all states but this one.
			counts = append(counts, all(when(workerState(is) == workerStale, "plus"), len(alike), word))
		}
		// So that no single state fills all tiles.
		limit := pick(len(seats) > most && workerState(is) < workerBusy, most/2, most)
		for _, s := range alike[:min(len(alike), limit, most-len(shown))] {
			shown[s] = true
		}
	}
	version := seats[0].Version
	alike := version != "" && version == seats[len(seats)-1].Version
	list := p.inSameGroup("/peers", paramLabel, pick(alike, model.VersionLabel+"="+version, ""))
	title := pick(alike, shortVersion(version), textf(pick(seats[0].New, "New workers", "Workers")))
	section := views.WorkerSection{
		Title: all(p.linkTo(list, title), dim(join(", ", counts))),
		More:  p.linkTo(list, plural(len(seats)-len(shown), "1 more", "{} more")),
	}
	for i := range seats { // by name, so that a tile keeps its place when its state changes
		if s := &seats[i]; shown[s] {
			section.Tiles = append(section.Tiles, p.workerTile(b, s, stateOfWorker(s, crashed)))
		}
	}
	return section
}

func (p *screen) workerTile(b *query.Board, s *query.WorkerTile, is workerState) views.WorkerTile {
	look := is.style()
	tile := views.WorkerTile{
		ID: elementID("tile", s.ID), Kind: look.kind, Href: p.url(p.record("/peers", b.Group, s.ID)),
		Face: cmp.Or(nodeOf(look.sign), nodeOf(len(s.SubscriptionTiles))),
		About: all(span("name", name(s.ID)),
			join(", ", nodes(look.word,
				when(is != workerStale, countNoun(len(s.SubscriptionTiles), "subscription", "subscriptions"))))),
	}
	switch {
	case is == workerDraining:
		tile.Face = timeOf("left", s.Deadline, "↓")
	case is == workerBusy && b.Current() != nil:
		tile.Kind = pick(s.New, "new", "old")
	}
	return tile
}
