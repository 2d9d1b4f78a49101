package web

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/web/views"
)

// A sparkline has at most 32 bars of 3 units, with the newest at the right. Its height is the heartbeat timeout. A
// longer interval stretches the scale by at most half, so that one long silence does not flatten the other bars.
const (
	sparkBars   = 32
	sparkStep   = 3
	sparkWidth  = sparkBars * sparkStep
	sparkHeight = 18
)

func sparkline(intervals []time.Duration, timeout time.Duration) *views.Spark {
	if len(intervals) == 0 {
		return nil
	}
	intervals = intervals[max(0, len(intervals)-sparkBars):]
	top := max(slices.Max(intervals), timeout, time.Millisecond)
	if timeout > 0 {
		top = min(top, timeout+timeout/2)
	}
	var ok, late bars
	x := sparkWidth - sparkStep*len(intervals) + 1
	for _, d := range intervals {
		if timeout > 0 && d > timeout {
			late.add(x, height(d, top))
		} else {
			ok.add(x, height(d, top))
		}
		x += sparkStep
	}
	s := &views.Spark{
		Path: ok.path.String(), Late: late.path.String(), Width: strconv.Itoa(sparkWidth), Label: sparkText(intervals),
	}
	if timeout > 0 {
		s.Limit = strconv.FormatFloat(max(0.5, float64(sparkHeight-height(timeout, top))), 'f', -1, 64)
	}
	return s
}

// height returns a bar's height in whole units, because fractions would be invisible and cost bytes in every row.
func height(d, top time.Duration) int {
	h := int(math.Round(sparkHeight * float64(d) / float64(top)))
	return min(max(h, 1), sparkHeight)
}

// bars builds an SVG path of vertical strokes, in relative coordinates.
type bars struct {
	path    strings.Builder
	x, tall int
}

func (b *bars) add(x, h int) {
	if b.path.Len() == 0 {
		b.path.WriteString("M" + strconv.Itoa(x) + " " + strconv.Itoa(sparkHeight))
	} else {
		b.path.WriteString("m" + strconv.Itoa(x-b.x) + " " + strconv.Itoa(b.tall))
	}
	b.path.WriteString("v-" + strconv.Itoa(h))
	b.x = x
	b.tall = h
}

func sparkText(intervals []time.Duration) string {
	sorted := slices.Sorted(slices.Values(intervals))
	return "median " + durationText(sorted[len(sorted)/2]) + ", longest " + durationText(sorted[len(sorted)-1])
}

// unknownValue leaves a gap in a curve.
const unknownValue = -1

// curve returns a line chart of the values, scaled from 0 to their maximum, with the newest at the right.
func curve(values []float32) *views.Spark {
	known := slices.DeleteFunc(slices.Clone(values), func(v float32) bool { return v == unknownValue })
	if len(values) < 2 || len(known) == 0 {
		return nil
	}
	top := max(slices.Max(known), 0.001)
	var path strings.Builder
	for i, value := range values {
		x := float32(sparkWidth*i) / float32(len(values)-1)
		y := sparkHeight - 1 - value/top*(sparkHeight-2)
		switch {
		case value == unknownValue:
		case i == 0 || values[i-1] == unknownValue:
			fmt.Fprintf(&path, "M%.1f %.1fh0", x, y)
		default:
			fmt.Fprintf(&path, "L%.1f %.1f", x, y)
		}
	}
	return &views.Spark{
		Path: path.String(), Width: strconv.Itoa(sparkWidth),
		Label: "from " + behindText(float64(known[0])) + " to " + behindText(float64(known[len(known)-1])),
	}
}

func sparkNode(s *views.Spark) node {
	if s == nil {
		return nil
	}
	return views.Drawing(*s)
}

// bar renders a horizontal bar that shows part as a share of whole.
func bar[N int | int64 | float64](part, whole N, high bool) node {
	if whole <= 0 {
		return nil
	}
	return views.Bar(int(math.Ceil(100*float64(min(max(part, 0), whole))/float64(whole))), high)
}
