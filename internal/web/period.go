package web

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// period returns the time range in the URL, or zero and an error if it is invalid.
func (p *screen) period() (query.Period, error) {
	return parsePeriod(p.get(paramFrom), p.get(paramTo), p.now)
}

func parsePeriod(from, to string, now time.Time) (period query.Period, err error) {
	const day = 24 * time.Hour
	if period.From, err = parseTimeBound(from, now, now.Add(-day)); err != nil {
		return query.Period{}, err
	}
	if period.To, err = parseTimeBound(to, now, cmp.Or(period.From, now.Add(-day))); err != nil {
		return query.Period{}, err
	}
	if !period.To.IsZero() && !period.From.Before(period.To) {
		return query.Period{}, errors.New("the end must be after the beginning")
	}
	return period, nil
}

// parseTimeBound parses one end of a time range: an age, a time of day or a date. A time of day means its first
// occurrence after the given time. Without an offset, times are in UTC.
func parseTimeBound(text string, now, after time.Time) (time.Time, error) {
	plain := strings.ToUpper(strings.TrimSpace(text))
	plain = strings.TrimSpace(strings.TrimSuffix(strings.TrimSuffix(plain, "UTC"), "AGO"))
	if plain == "" || plain == "NOW" {
		return time.Time{}, nil
	}
	if age, err := spelling.Duration(strings.ToLower(strings.TrimPrefix(plain, "-"))); err == nil {
		return now.Add(-age), nil
	}
	plain = strings.Replace(plain, " ", "T", 1)
	for _, clock := range []string{"15:04", "15:04:05", "15:04Z07:00", "15:04:05Z07:00"} {
		if t, err := time.Parse(time.DateOnly+"T"+clock, plain); err == nil {
			return t, nil
		}
		if t, err := time.Parse(clock, plain); err == nil {
			return nextTimeOfDay(t, after), nil
		}
	}
	if t, err := time.Parse(time.DateOnly, plain); err == nil {
		return t, nil
	}
	return time.Time{}, fmt.Errorf("%s is no time; write 2h, 7d, 03:00 or 2026-03-14 03:00", shortName(text))
}

func nextTimeOfDay(clock, after time.Time) time.Time {
	year, month, day := after.In(clock.Location()).Date()
	t := time.Date(year, month, day, clock.Hour(), clock.Minute(), clock.Second(), 0, clock.Location())
	if !t.After(after) {
		t = t.AddDate(0, 0, 1)
	}
	return t
}

func periodError(err error) node {
	if err == nil {
		return nil
	}
	return banner("period", views.ToneWarn, textf("The time range is ignored"), all(err.Error()+"."))
}

// periodForm renders the form for choosing a time range, on a page that has no other filter.
func (p *screen) periodForm() node {
	_, fault := p.period()
	whole := p.with(paramFrom, "", paramTo, "")
	return block("period", views.FilterForm(views.Filter{
		Action: p.BasePath + p.route, Keep: whole.hidden(), Clear: pick(p.has(paramFrom, paramTo), p.url(whole), ""),
		Fields: []views.Field{
			withSelected(p.control(paramFrom), p.get(paramFrom)), withSelected(p.control(paramTo), p.get(paramTo)),
		},
	}), periodError(fault))
}
