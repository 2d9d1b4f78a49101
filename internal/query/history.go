package query

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Minute has a group's worst health and lag during one minute. Level is health.Unknown if the group was not sampled.
type Minute struct {
	Level health.Level
	// BehindSeconds is the largest lag.
	BehindSeconds float32
}

// Hour has a group's last 60 minutes, with the current one last.
type Hour [60]Minute

// history has the last hour of each group's health. It is kept only in the leader's memory.
type history struct {
	mu      sync.Mutex
	byGroup map[string][]minuteRange
	// segments has the samples of each group's subscription counts.
	segments map[string][]state.Sample
	// stale has each group's number of stale workers at the last sample. An increase is counted as crashes.
	stale map[string]int
}

// minuteRange is a series of equal minutes, stored once so that a stable group needs little memory.
type minuteRange struct {
	Minute

	first, last int64
}

func minuteOf(t time.Time) int64 { return t.Unix() / 60 }

// KeepHistory samples all groups until ctx ends. It does so each second, and less often beyond 200 groups.
func (rd *Reader) KeepHistory(ctx context.Context) {
	const perGroup = 5 * time.Millisecond
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(max(time.Second, time.Duration(rd.view().Groups().Len)*perGroup)):
			rd.sampleGroups()
		}
	}
}

func (rd *Reader) sampleGroups() {
	v := rd.view()
	now := rd.now()
	samples := map[string]Minute{}
	segments := map[string]state.Segments{}
	stale := map[string]int{}
	for group := range groupNames(v) {
		m := Minute{Level: health.OfGroup(v, now, group).Level}
		for _, lag := range rd.monitor.Lags.Furthest(group, 1) {
			m.BehindSeconds = float32(lag.BehindSeconds)
		}
		samples[group] = m
		segments[group] = v.Segments(group, nil)
		stale[group] = v.Peers.CountWithStatus(group, model.StatusStale)
	}
	rd.history.add(minuteOf(now), samples)
	rd.history.addSegments(now, segments, stale)
}

func (h *history) addSegments(now time.Time, byGroup map[string]state.Segments, stale map[string]int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	kept := make(map[string][]state.Sample, len(byGroup))
	for group, segments := range byGroup {
		samples := h.segments[group]
		for len(samples) > 1 && now.Sub(samples[1].Time()) >= time.Hour {
			samples = samples[1:]
		}
		next := state.Sample{Segments: segments, At: now.UnixMilli()}
		if n := len(samples); n > 0 {
			crashes := max(stale[group]-h.stale[group], 0)
			next.Crashes = samples[n-1].Crashes + int32(crashes)
		}
		kept[group] = state.AddSample(samples, next)
	}
	h.stale = stale
	h.segments = kept
}

func (h *history) samplesOf(group string) []state.Sample {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.segments[group])
}

// add adds one sample for each group. A group without a sample keeps its history for an hour, because it may get
// workers again.
func (h *history) add(now int64, samples map[string]Minute) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.byGroup == nil {
		h.byGroup = map[string][]minuteRange{}
	}
	for group, m := range samples {
		h.byGroup[group] = withSample(h.byGroup[group], now, m)
	}
	for group, past := range h.byGroup {
		past = slices.DeleteFunc(past, func(s minuteRange) bool { return s.last <= now-int64(len(Hour{})) })
		h.byGroup[group] = past
		if len(past) == 0 {
			delete(h.byGroup, group)
		}
	}
}

// withSample adds a sample to a group's history. The current minute is not merged with earlier ones yet, because it may
// still get worse.
func withSample(past []minuteRange, now int64, m Minute) []minuteRange {
	n := len(past)
	if n > 0 && past[n-1].last >= now {
		current := &past[n-1].Minute
		*current = Minute{max(current.Level, m.Level), max(current.BehindSeconds, m.BehindSeconds)}
		return past
	}
	if n > 1 && past[n-2].Minute == past[n-1].Minute && past[n-2].last+1 == past[n-1].first {
		past[n-2].last = past[n-1].last
		past = past[:n-1]
	}
	return append(past, minuteRange{m, now, now})
}

// LastHour returns a group's health and lag by the minute, for as long as this replica has led.
func (rd *Reader) LastHour(group string) (hour Hour) {
	now := minuteOf(rd.now())
	oldest := now - int64(len(hour)) + 1
	rd.history.mu.Lock()
	defer rd.history.mu.Unlock()
	for _, s := range rd.history.byGroup[group] {
		for minute := max(s.first, oldest); minute <= min(s.last, now); minute++ {
			hour[minute-oldest] = s.Minute
		}
	}
	return hour
}
