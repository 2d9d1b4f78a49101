package web

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const (
	// minGap is the shortest gap that is drawn. A shorter one is an ordinary handover.
	minGap = time.Second
	// minPercent is the smallest width of a gap, so that it stays visible. labelPercent is the width that a label
	// needs.
	minPercent, labelPercent = 0.4, 8
	labelLetters             = 18
	axisTicks                = 4
)

// timeline renders which workers ran some of a group's subscriptions over time. total is the number of all its
// subscriptions.
func (p *screen) timeline(title, group string, t *query.Timeline, total int) node {
	if len(t.Tracks) == 0 {
		return nil
	}
	colours := workerColours(t)
	tracks := tableExcerpt(p, "timeline", title, timelineColumns(), listOf(t.Tracks, len(t.Tracks)),
		func(track *query.Track) views.Row {
			return row(elementID("k", track.Subscription), p.subscriptionLink(group, track.Subscription),
				all(views.DrawTrack(drawTrack(t, track, colours)), subline(p.lastGap(track))))
		})
	tracks.Form = p.periodForm()
	tracks.links(p.to("events", p.inSameGroup("/events", paramFrom, p.get(paramFrom), paramTo, p.get(paramTo))))
	tracks.Count = pick(p.has(paramTo), "", "last ") + durationText(t.To.Sub(t.From)) +
		pick(len(t.Tracks) > 1, ", the longest down first", "")
	var ticks []any
	for at := t.From; !at.After(t.To); at = at.Add(t.To.Sub(t.From) / axisTicks) {
		ticks = append(ticks, p.clock(at))
	}
	tracks.Rows = append([]views.Row{row("axis", span("vh", "Time"), block("axis", ticks...))}, tracks.Rows...)
	return tracks.note(p.linkTo(p.inSameGroup("/subscriptions"),
		plural(max(total-len(t.Tracks), 0), "1 more subscription", "{} more subscriptions")))
}

func timelineColumns() []views.Column {
	return []views.Column{
		{Name: "Subscription", Width: views.WidthWhen},
		{Name: "Owners", Wide: true},
	}
}

// paletteSize is the number of colours that the style sheet has for workers.
const paletteSize = 6

// workerColours gives each worker of a timeline the colour of its id's hash, or the next one that is still free.
func workerColours(t *query.Timeline) map[string]int {
	colours := map[string]int{}
	for _, track := range t.Tracks {
		for i := range track.Spans {
			if s := &track.Spans[i]; s.Kind == query.SpanRun {
				colours[s.Run.ID] = 0
			}
		}
	}
	var taken [paletteSize]bool
	for n, id := range slices.Sorted(maps.Keys(colours)) {
		if n%paletteSize == 0 {
			taken = [paletteSize]bool{}
		}
		c := int(crc32.ChecksumIEEE([]byte(id)) % paletteSize)
		for taken[c] {
			c = (c + 1) % paletteSize
		}
		taken[c] = true
		colours[id] = c + 1
	}
	return colours
}

func percentText(percent float64) string { return strconv.FormatFloat(percent, 'f', 2, 64) + "%" }

func drawTrack(t *query.Timeline, track *query.Track, colours map[string]int) (drawn views.Track) {
	percent := func(d time.Duration) float64 { return 100 * float64(d) / float64(t.To.Sub(t.From)) }
	var above []views.Stretch
	var words []string
	for _, s := range track.Spans {
		if s.Kind == query.SpanGap && s.To.Sub(s.From) < minGap {
			continue
		}
		width := max(percent(s.To.Sub(s.From)), minPercent)
		label := map[query.SpanKind]string{
			query.SpanRun: s.Run.ID, query.SpanGap: "down", query.SpanPause: "paused", query.SpanStalled: "stalled",
		}[s.Kind]
		stretch := views.Stretch{
			Kind: string(s.Kind), X: percentText(min(percent(s.From.Sub(t.From)), 100-width)),
			Width: percentText(width),
			Label: pick(width >= labelPercent, nameTail(label, labelLetters), ""),
			Title: fmt.Sprintf("%s for %s", strings.TrimSpace(label+" "+versionOf(&s)), durationText(s.To.Sub(s.From))),
		}
		words = append(words, stretch.Title)
		if s.Kind == query.SpanRun {
			stretch.Colour = colours[s.Run.ID]
			drawn.Stretches = append(drawn.Stretches, stretch)
		} else {
			above = append(above, stretch)
		}
	}
	drawn.Stretches = append(drawn.Stretches, above...) // a widened gap must not be covered by the next run
	drawn.Label = strings.Join(words, ", then ")
	return drawn
}

func versionOf(s *query.Span) string {
	return pick(s.Kind == query.SpanRun && s.Run.Version != "", "("+s.Run.Version+")", "")
}

// lastGap renders the cause of the latest period in which a subscription did not run.
func (p *screen) lastGap(track *query.Track) (cause node) {
	for i := range track.Spans {
		if s := &track.Spans[i]; s.Kind == query.SpanGap && s.To.Sub(s.From) >= minGap && s.Run.End != "" {
			cause = all(p.clock(s.Run.EndedAt), p.runEnd(&s.Run))
		}
	}
	return cause
}

// runEnd renders how a run ended, and on which worker.
func (p *screen) runEnd(run *state.Run) node {
	where := all(podName(run.ID), when(run.Version != "", textf("({})", shortVersion(run.Version))))
	if ending := run.WorkerEnding(); ending != "" {
		return cmp.Or(textf("{} {}: {}", where, ending.Verb(), run.Detail), textf("{} {}", where, ending.Verb()))
	}
	how := nodeOf(enumWords(run.End) + pick(run.End == model.RunMoved, " from", " on"))
	return cmp.Or(textf("{} {}: {}", how, where, run.Detail), textf("{} {}", how, where))
}
