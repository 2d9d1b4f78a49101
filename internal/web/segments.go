package web

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// segment is one part of the bar or chart of a group's subscriptions, such as those on the new version. kind is its CSS
// class.
type segment struct {
	kind  string
	count int
	label node
	// down is true for an outage, which is drawn wide enough to be seen, however small it is.
	down bool
	// fraction is added to count if workers of both versions share a subscription.
	fraction float64
}

func (s *segment) size() float64 { return float64(s.count) + s.fraction }

// amount renders the segment's count, or its percentage of all segments if the count is fractional.
func (s *segment) amount(parts []segment) node {
	if s.fraction == 0 {
		return all(s.count)
	}
	return name(fmt.Sprintf("%.0f%%", 100*s.size()/sizeOf(parts)))
}

func sizeOf(parts []segment) (total float64) {
	for _, s := range parts {
		total += s.size()
	}
	return max(total, 1)
}

// segmentsOf lists the parts from the left of a bar, or from the bottom of a chart. r is nil without a rollout.
func segmentsOf(g state.Segments, r *query.RolloutRecord) []segment {
	done := segment{kind: "running", count: int(g.New + g.Old), label: textf(model.WordRunning)}
	var old segment
	if r != nil {
		done = segment{kind: "new", count: int(g.New), label: textf("on {}", newVersion(r))}
		old = segment{kind: "old", count: int(g.Old), label: textf("on {}", oldVersions(r))}
		done.fraction = float64(g.RoundedOff) / 100
		old.fraction = -done.fraction
	}
	return []segment{
		done,
		{kind: "faulty", count: int(g.Faulty), label: textf("failing or stalled"), down: true},
		{kind: "without", count: int(g.WithoutWorker), label: textf(model.WordWithoutWorker), down: true},
		{kind: "handing", count: int(g.HandingOver), label: textf(model.WordHandingOver)},
		old,
	}
}

func newVersion(r *query.RolloutRecord) node {
	return pick(r.Unlabelled(), textf("the new workers"), versionName(r.Version))
}

func oldVersions(r *query.RolloutRecord) node {
	return pick(len(r.From) == 0, textf("the old workers"), firstFew(r.From, len(r.From), 2, versionName))
}

func versionName(version string) node { return cmp.Or(shortVersion(version), textf("no version")) }

var (
	longHash = regexp.MustCompile(`[0-9a-f]{16,}`)
	// A sentence also has the ids of workers, and those of cloud machines have up to 32 such digits.
	wholeCommit = regexp.MustCompile(`[0-9a-f]{40,}`)
)

// shortVersion renders a version. It shows a commit or a digest by its beginning, as Git does.
func shortVersion(version string) node { return withShortHashes(longHash, version) }

// sentence renders a text of the rules, which may name a version.
func sentence(text string) node { return withShortHashes(wholeCommit, text) }

func withShortHashes(hashes *regexp.Regexp, text string) node {
	short := cutHashes(hashes, text)
	return pick(short == text, name(text), views.Shortened(short, text))
}

func cutHashes(hashes *regexp.Regexp, text string) string {
	const hashShown = 8
	return hashes.ReplaceAllStringFunc(text, func(hash string) string {
		isTime := !strings.ContainsAny(hash, "abcdef")
		return pick(isTime, hash, hash[:hashShown])
	})
}

// rolloutName renders a rollout's name, such as "v1 → v2".
func rolloutName(r *query.RolloutRecord) node {
	return pick(r.Unlabelled(), textf("The restart of the workers"), textf("{} → {}", oldVersions(r), newVersion(r)))
}

func segmentBar(parts []segment) node {
	const minShare = 0.012
	var shares []float64
	var sum float64
	for _, s := range parts {
		share := pick(s.size() > 0, max(s.size()/sizeOf(parts), minShare), 0)
		shares = append(shares, share)
		sum += share
	}
	var drawn []views.Segment
	var x float64
	for i, s := range parts {
		if s.size() > 0 {
			width := 100 * shares[i] / sum
			drawn = append(drawn, views.Segment{Kind: s.kind, X: percentText(x), Width: percentText(width)})
			x += width
		}
	}
	return views.SegmentBar(drawn)
}

// segmentLegend renders the bar's legend. It includes empty segments, so that an operator sees "0 without a worker",
// but not the rare one for stalls and crash loops.
func segmentLegend(parts []segment, paused int) node {
	var entries []any
	for _, s := range parts {
		if s.label != nil && (s.count > 0 || s.kind != "faulty") {
			entries = append(entries, span(pick(s.size() == 0, "dim", ""),
				views.Swatch(s.kind), span("name", s.amount(parts)), s.label))
		}
	}
	return block("legend", append(entries, when(paused > 0, dim(textf("{} paused", paused))))...)
}
