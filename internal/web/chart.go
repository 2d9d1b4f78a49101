package web

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const (
	// chartSteps is the number of positions for the line that marks the present. It is coarse, so that an idle page
	// seldom changes.
	chartSteps = 240
	// An outage covers at least these fractions of a chart's width and height, so that it stays visible.
	minWidth, minHeight = 0.004, 0.03
)

// chartData has the data of a chart.
type chartData struct {
	// rollout is nil for a group's last hour.
	rollout *query.RolloutRecord
	samples []state.Sample
	// drains are sorted by their deadlines.
	drains []query.Peer
	// The axis runs from "from" to "to", and the samples end at "until".
	from, to, until time.Time
}

// groupChart draws a group's current rollout, or else its last hour.
func (p *screen) groupChart(b *query.Board, drains []query.Peer) node {
	h := chartData{rollout: b.Current(), samples: b.Hour, drains: drains}
	if h.rollout != nil {
		h.samples = h.rollout.Log.Samples
	}
	return p.chart(h.extendTo(p.now, b.Segments))
}

// extendTo extends the samples to the present, and chooses a time axis with room for the drains' deadlines.
func (h chartData) extendTo(now time.Time, present state.Segments) *chartData {
	began := now
	if h.rollout != nil {
		began = h.rollout.Start()
	} else if len(h.samples) > 0 {
		began = model.Later(h.samples[0].Time(), now.Add(-time.Hour))
	}
	past := now.Sub(began)
	ahead := past / 10
	for i := range h.drains { // limited, so that one long drain does not compress the rest of the chart
		ahead = max(ahead, min(h.drains[i].Shutdown.Deadline.Sub(now), max(past, 45*time.Second)))
	}
	length := axisFor(past + ahead)
	step := length / chartSteps
	h.from = pick(h.rollout != nil, began, began.Truncate(step))
	h.to = h.from.Add(length)
	h.until = h.from.Add(now.Sub(h.from).Truncate(step) + step)
	// Add the current state, because the latest change may not have been sampled yet.
	newest := state.Sample{Segments: present, At: h.until.Add(-step).UnixMilli()}
	if n := len(h.samples); n > 0 {
		newest.Crashes = h.samples[n-1].Crashes
	}
	h.samples = state.AddSample(slices.Clone(h.samples), newest)
	return &h
}

// axisFor returns the length of a time axis that covers a duration, and has round numbers at its quarters.
func axisFor(covered time.Duration) time.Duration {
	for _, minutes := range []int{1, 2, 3, 4, 6, 8, 12, 16, 20, 28, 40, 60, 68, 80} {
		if length := time.Duration(minutes) * time.Minute; covered < length {
			return length
		}
	}
	return covered.Truncate(time.Hour) + time.Hour
}

// endedRolloutChart returns the chart data for a finished rollout, with a margin so that its last sample is visible.
func endedRolloutChart(r *query.RolloutRecord) *chartData {
	end := r.EndedAt
	if n := len(r.Log.Samples); n > 0 {
		end = model.Later(end, r.Log.Samples[n-1].Time())
	}
	end = end.Add(max(end.Sub(r.Start())/20, time.Second))
	return &chartData{rollout: r, samples: r.Log.Samples, from: r.Start(), to: end, until: end}
}

// x returns a time's position on the axis, from 0 to 1.
func (h *chartData) x(t time.Time) float64 {
	return min(max(float64(t.Sub(h.from))/float64(h.to.Sub(h.from)), 0), 1)
}

func (p *screen) chart(h *chartData) node {
	top, worst := 1, 0
	for i := range h.samples {
		top = max(top, int(h.samples[i].Total()))
		worst = max(worst, int(h.samples[i].Down()))
	}
	c := views.Chart{
		Top:    formatThousands(top),
		Middle: pick(top%2 == 0, formatThousands(top/2), ""),
		Bands:  h.bands(top),
		Label: fmt.Sprintf(
			"At most %s of %s subscriptions did not run at once.",
			formatThousands(worst),
			formatThousands(top),
		),
	}
	for i := range axisTicks + 1 {
		c.Ticks = append(c.Ticks, p.clock(h.from.Add(h.to.Sub(h.from)*time.Duration(i)/axisTicks)))
	}
	if h.until.Before(h.to) {
		c.Now = percentText(100 * h.x(h.until))
		c.Deadlines = h.deadlines()
	}
	c.Crashes = h.crashes()
	signs := span("signs", span("", when(c.Crashes != nil, views.CrashSign(), "crash")),
		span("", when(c.Deadlines != nil, views.DeadlineSign(), "drain until its deadline")))
	return &panel{views.Panel{
		ID: "chart", Form: views.DrawChart(&c),
		Title: all("Subscriptions over time", span("sub", pick(h.rollout != nil, "this rollout", "last hour")), signs),
	}}
}

// bands returns the chart's stacked areas. The areas of outages come last, because they are enlarged and may cover
// their neighbours.
func (h *chartData) bands(top int) (bands []views.Band) {
	kinds := segmentsOf(state.Segments{}, h.rollout)
	paths := make([]strings.Builder, len(kinds))
	for i := range h.samples {
		left, right := h.x(h.samples[i].Time()), h.x(h.until)
		if i == 0 {
			left = 0
		}
		if i+1 < len(h.samples) {
			right = h.x(h.samples[i+1].Time())
		}
		var below float64
		for k, s := range segmentsOf(h.samples[i].Segments, h.rollout) {
			width, height := right-left, s.size()/float64(top)
			bottom := below
			below += height
			if s.down {
				width = max(width, minWidth)
				height = max(height, minHeight)
				bottom = min(bottom, 1-height)
			}
			if s.size() > 0 && width > 0 {
				fmt.Fprintf(&paths[k], "M%.3f %.3fH%.3fV%.3fH%.3fz", left, 1-bottom, left+width, 1-bottom-height, left)
			}
		}
	}
	for _, down := range []bool{false, true} {
		for k, s := range kinds {
			if s.down == down && paths[k].Len() > 0 {
				bands = append(bands, views.Band{Kind: s.kind, Path: paths[k].String()})
			}
		}
	}
	return bands
}

// crashes returns the markers for crashes. Crashes that are too close to tell apart share one.
func (h *chartData) crashes() (marks []views.Marker) {
	const markWidth = 0.02
	var before, count int
	var markedAt float64
	for i := range h.samples {
		more := int(h.samples[i].Crashes) - before
		before += more
		// The first sample also counts the crashes from before the chart begins.
		if more <= 0 || i == 0 && h.rollout == nil {
			continue
		}
		if x := h.x(h.samples[i].Time()); marks == nil || x-markedAt >= markWidth {
			marks = append(marks, views.Marker{X: percentText(100 * x)})
			markedAt = x
			count = 0
		}
		count += more
		marks[len(marks)-1].Title = countNoun(count, "crash", "crashes")
	}
	return marks
}

func (h *chartData) deadlines() (drawn []views.Deadline) {
	const firstY, eachY = 12, 7
	for i := range h.drains {
		x := &h.drains[i]
		if width := h.x(x.Shutdown.Deadline) - h.x(h.until); width > 0 {
			drawn = append(drawn, views.Deadline{
				Y: percentText(float64(firstY + eachY*len(drawn))), Width: percentText(100 * width),
				Title: x.InstanceID,
			})
		}
	}
	return drawn
}
