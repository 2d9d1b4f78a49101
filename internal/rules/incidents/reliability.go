package incidents

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	day = 24 * time.Hour
	// DaysKept is how many days a group's totals cover, including today.
	DaysKept = 90
	// goneGroupsKept limits the totals of groups that no longer exist.
	goneGroupsKept = 1000
)

// DateOf returns the Date of the day that has a time.
func DateOf(at time.Time) int64 { return at.Unix() / int64(day/time.Second) }

// StartOf returns when a day begins.
func StartOf(date int64) time.Time { return time.Unix(date*int64(day/time.Second), 0).UTC() }

// totals is a copy of a group's record that is being brought up to date.
type totals struct {
	state.Reliability

	now time.Time
}

// totalsOf returns a group's totals, with the time of size subscriptions since they were stored.
func totalsOf(s *state.State, now time.Time, group string, size int) *totals {
	now = now.UTC()
	t := &totals{*cmp.Or(s.Reliabilities.Get(group), &state.Reliability{Group: group, Since: now, CountedTo: now}), now}
	t.Days = slices.DeleteFunc(slices.Clone(t.Days), func(d state.Day) bool { return d.Date <= DateOf(now)-DaysKept })
	if size > 0 {
		t.spread(t.CountedTo, now, func(d *state.Day, seconds int64) { d.Wanted += seconds * int64(size) })
	}
	t.CountedTo = now
	return t
}

// spread calls add for each day of a period, with the seconds of that period which the day has.
func (t *totals) spread(from, until time.Time, add func(d *state.Day, seconds int64)) {
	from = model.Later(from, model.Later(t.Since, StartOf(DateOf(t.now)-DaysKept+1)))
	for from.Before(until) {
		to := model.Earlier(StartOf(DateOf(from)+1), until)
		add(t.dayOf(from), to.Unix()-from.Unix())
		from = to
	}
}

func (t *totals) dayOf(at time.Time) *state.Day {
	i, found := slices.BinarySearchFunc(t.Days, DateOf(at), func(d state.Day, date int64) int {
		return cmp.Compare(d.Date, date)
	})
	if !found {
		t.Days = slices.Insert(t.Days, i, state.Day{Date: DateOf(at)})
	}
	return &t.Days[i]
}

func (t *totals) addStop(o *state.Outage, stop state.Period, size int) {
	if o.Subscription != state.AnyWork || size == 0 { // otherwise the subscriptions have stops of their own
		t.spread(stop.From, stop.To, func(d *state.Day, seconds int64) { d.Down += seconds })
	}
}

func (t *totals) store(d *state.Draft) {
	t.Gone = !d.HasGroup(t.Group)
	d.PutReliability(t.Group, &t.Reliability)
}

// CountStops adds times in which an outage's work was not done to its group's totals, and to its incident.
func CountStops(d *state.Draft, o *state.Outage, stops ...state.Period) {
	if len(stops) == 0 {
		return
	}
	t := totalsOf(&d.State, d.Now, o.Group, d.KnownSize(o.Group))
	for _, stop := range stops {
		t.addStop(o, stop, d.KnownSize(o.Group))
	}
	t.store(d)
	if old := d.Incidents.Get(o.CountsFor); old.IsOpen() {
		r := *old
		r.StoppedAt = model.Earlier(r.StoppedAt, stops[0].From)
		r.ResumedAt = model.Later(r.ResumedAt, stops[len(stops)-1].To)
		d.PutIncident(&r)
	}
}

// EndStop ends a subscription's lasting stop at a time that may have passed.
func EndStop(d *state.Draft, group, sub string, at time.Time) {
	old := d.Outages.Of(group, sub)
	if old == nil || !old.IsDown {
		return
	}
	o := *old
	o.IsDown, o.CountedTo = false, model.Later(at, old.CountedTo).UTC()
	CountStops(d, &o, state.Period{From: old.CountedTo, To: o.CountedTo})
	d.PutOutage(o.Name(), &o)
}

func countIncident(d *state.Draft, group string) {
	t := totalsOf(&d.State, d.Now, group, d.KnownSize(group))
	t.dayOf(d.Now).Incidents++
	t.store(d)
}

// UpdateTotals begins the totals of new groups, and brings those up to date whose size has changed. It also deletes
// those of groups that are gone.
func UpdateTotals(d *state.Draft) {
	for group := range d.ResizedGroups() {
		updateTotals(d, group)
		d.RememberSize(group)
		if d.Full() {
			return
		}
	}
	for gone := d.Reliabilities.OfGoneGroups(); gone.Len > 0 && !d.Full(); gone = d.Reliabilities.OfGoneGroups() {
		first := gone.First(1)[0]
		if gone.Len <= goneGroupsKept && d.Now.Sub(first.CountedTo) < DaysKept*day {
			return
		}
		d.PutReliability(first.Group, nil)
	}
}

func updateTotals(d *state.Draft, group string) {
	old, size, exists := d.Reliabilities.Get(group), d.WantedCount(group), d.HasGroup(group)
	hasIncidents := func(d state.Day) bool { return d.Incidents > 0 || d.Down > 0 }
	switch {
	case old == nil && size == 0:
	case old != nil && !exists && !slices.ContainsFunc(old.Days, hasIncidents):
		d.PutReliability(group, nil)
	// The totals count whole seconds, so further changes within one lose nothing.
	case old == nil, old.Gone == exists, size != d.KnownSize(group) && d.Now.Unix() != old.CountedTo.Unix():
		totalsOf(&d.State, d.Now, group, d.KnownSize(group)).store(d)
	}
}

// Report says how reliable a group was in a period that ends now.
type Report struct {
	Group string
	// Since is when the period really begins, which is later than asked for if the group is younger.
	Since time.Time
	// Days has each day of the period, the oldest first. Total adds them up.
	Days  []state.Day
	Total state.Day
	// Median is the median duration of the period's incidents that have ended, and Measured how many of those are still
	// stored.
	Median   time.Duration
	Measured int
}

// Share returns the share of the subscriptions' time without an outage. known is false if nothing should have run.
func Share(d state.Day) (share float64, known bool) {
	if d.Wanted == 0 {
		return 0, false
	}
	return 1 - float64(d.Down)/float64(d.Wanted), true
}

// ReportOn returns a group's reliability on the last days, including today.
func ReportOn(s *state.State, now time.Time, group string, days int) Report {
	size := s.WantedCount(group)
	t := totalsOf(s, now, group, size)
	for _, o := range s.Outages.All(group) {
		if o.IsDown {
			t.addStop(o, state.Period{From: o.CountedTo, To: t.now}, size)
		}
	}
	r := Report{Group: group, Since: model.Later(model.Earlier(t.Since, t.now), StartOf(DateOf(now)-int64(days)+1))}
	for date := DateOf(r.Since); date <= DateOf(now); date++ {
		d := *t.dayOf(StartOf(date))
		d.Wanted = max(d.Wanted, d.Down) // a group without subscriptions can be down too
		r.Days = append(r.Days, d)
		r.Total.Wanted += d.Wanted
		r.Total.Down += d.Down
		r.Total.Incidents += d.Incidents
	}
	r.Median, r.Measured = medianDuration(s, group, r.Since)
	return r
}

func medianDuration(s *state.State, group string, since time.Time) (median time.Duration, n int) {
	var all []time.Duration
	for _, r := range s.Incidents.NewestIn(group, false).From("") {
		if r.OpenedAt.Before(since) {
			break
		}
		if !r.IsAboutService() {
			all = append(all, r.Duration(r.EndedAt))
		}
	}
	if len(all) == 0 {
		return 0, 0
	}
	slices.Sort(all)
	return (all[len(all)/2] + all[(len(all)-1)/2]) / 2, len(all)
}
