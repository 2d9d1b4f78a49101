package web

import (
	"maps"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

// eventGroup is one row of the journal: an event, or the events of one orderly shutdown, the oldest first.
type eventGroup []*model.Event

func ungrouped(entries []query.JournalEntry) []eventGroup {
	return each(entries, func(e query.JournalEntry) eventGroup { return eventGroup{&e.Event} })
}

// foldHandovers merges the events of each orderly shutdown into one row, at the position of the first. Any other event
// about that worker, such as an alarm, ends the row.
func foldHandovers(newestFirst []query.JournalEntry) (rows []eventGroup) {
	open := map[model.PeerKey]int{}
	for i := range slices.Backward(newestFirst) {
		e := &newestFirst[i].Event
		worker := model.PeerKey{Group: e.Data.Group, InstanceID: e.Data.InstanceID}
		if at, found := open[worker]; found && continuesHandover(e) {
			rows[at] = append(rows[at], e)
			continue
		}
		delete(open, worker)
		if e.Type == model.EventPeerDraining || e.Type == model.EventPeerTerminated {
			open[worker] = len(rows)
		}
		rows = append(rows, eventGroup{e})
	}
	slices.Reverse(rows)
	return rows
}

func continuesHandover(e *model.Event) bool {
	switch e.Type {
	case model.EventPeerTerminated, model.EventOrphanDetected, model.EventOrphanClaimed, model.EventOrphanEscalated:
		return true
	default:
		return e.Data.Resolution == model.ResolvedTakenOver
	}
}

// handover summarises the events of one shutdown as a single wording and event. In that event, Subscriptions were
// handed over, and Uncovered were not.
func (p *screen) handover(events eventGroup, brief bool) (wording, model.Event) {
	last := events[0] // the newest event about the worker itself
	waiting := map[string]bool{}
	handed := map[string][]string{}
	for _, e := range events {
		if e.Type == model.EventPeerTerminated {
			last = e
		}
		for _, sub := range e.Data.Uncovered {
			waiting[sub] = true
		}
		if e.Type == model.EventOrphanResolved {
			for _, sub := range e.Data.Subscriptions {
				delete(waiting, sub)
				handed[sub] = append([]string{e.Data.Claimant}, e.Data.CoveredBy[sub]...)
			}
		}
	}
	sum := *last
	sum.Data.Subscriptions = slices.Collect(maps.Keys(handed))
	sum.Data.CoveredBy = handed
	sum.Data.Uncovered = slices.Collect(maps.Keys(waiting))
	sum.Data.By = events[0].Data.By
	w := p.wordingOf(last)
	if last.Data.HandsBack {
		return w, sum
	}
	if len(handed) > 0 && brief {
		w.sentence = "{worker} handed over to {successor}."
	} else if len(handed) > 0 {
		w.sentence += " It handed {work} over to {successor}."
	}
	if len(waiting) > 0 {
		w.sentence += " It needed a successor for {uncovered}."
		w.key = pick(last.Type == model.EventPeerTerminated, toneAttention, w.key)
	}
	return w, sum
}

// successorsIn returns the workers that have claimed or taken over an event's subscriptions.
func successorsIn(d *model.EventData) []string {
	ids := []string{d.Claimant}
	for _, covering := range d.CoveredBy {
		ids = append(ids, covering...)
	}
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id string) bool { return id == "" })
}
