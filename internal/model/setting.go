package model

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// GroupSetting is one row of the table of settings. The API, the commands, the service's configuration, the audit and
// the dashboard loop over that table.
type GroupSetting struct {
	Range

	// Key is the name in a file. The API adds "_seconds" to that of a duration.
	Key string
	// Help is the comment in an example of a workload's file. It is "" if a workload cannot have the setting.
	Help string
	// OnlyPlaced is true if the setting means nothing to watched workers, and OnlyWatched the reverse.
	OnlyPlaced, OnlyWatched bool
	// Field returns the address of a duration, an int, a bool or a string in a workload, or that of a field of
	// Overrides.
	Field func(*Workload) any
	// Service is set if the service's configuration has the setting too. Its field is then in Overrides.
	Service *ServiceSetting
	// problem says what is wrong with a text, or returns "".
	problem func(string) string
}

// ServiceSetting describes a setting as a key of a group in the service's file, and as a flag.
type ServiceSetting struct {
	Help    string
	HasFlag bool
	// Least, if set, replaces the minimum of a workload.
	Least time.Duration
}

// Range has the valid values of a duration or a count.
type Range struct {
	Least, Most time.Duration
	MostCount   int
	// CanBeOff allows 0, which files write as off.
	CanBeOff bool
}

// Allows reports whether a duration is in the range.
func (r Range) Allows(d time.Duration) bool {
	return d >= r.Least && d <= r.Most || r.CanBeOff && d == 0
}

// ServiceRange returns the valid values in the service's configuration.
func (s *GroupSetting) ServiceRange() Range {
	r := s.Range
	r.Least = cmp.Or(s.Service.Least, r.Least)
	return r
}

// opposite is a setting that is stored as its negation, and choice one of two words that is stored as a bool.
type (
	opposite struct{ stored *bool }
	choice   struct {
		stored  *bool
		no, yes string
	}
)

// Value returns the setting's value in a workload: a time.Duration, a bool, a string, or a *time.Duration or *int that
// is nil if it is not set.
func (s *GroupSetting) Value(w *Workload) any {
	switch field := s.Field(w).(type) {
	case *time.Duration:
		return *field
	case **time.Duration:
		return *field
	case **int:
		return *field
	case *bool:
		return *field
	case **bool:
		return *field != nil && **field
	case *string:
		return *field
	case opposite:
		return !*field.stored
	case choice:
		if *field.stored {
			return field.yes
		}
		return field.no
	}
	panic("the table has a field of an unknown type: " + s.Key)
}

// IsUnset reports whether a workload has no value for an optional setting.
func (s *GroupSetting) IsUnset(w *Workload) bool {
	switch field := s.Field(w).(type) {
	case **time.Duration:
		return *field == nil
	case **int:
		return *field == nil
	case **bool:
		return *field == nil
	}
	return false
}

// Set stores a value of the type that Value returns, but without a pointer. It returns what is wrong with a
// word that is none of the choices, and otherwise "".
func (s *GroupSetting) Set(w *Workload, value any) (problem string) {
	duration, _ := value.(time.Duration)
	count, _ := value.(int)
	on, _ := value.(bool)
	text, _ := value.(string)
	switch field := s.Field(w).(type) {
	case *time.Duration:
		*field = duration
	case **time.Duration:
		*field = &duration
	case **int:
		*field = &count
	case *bool:
		*field = on
	case **bool:
		*field = &on
	case *string:
		*field = strings.TrimSpace(text)
	case opposite:
		*field.stored = !on
	case choice:
		*field.stored = text == field.yes
		if text != field.yes && text != field.no {
			return fmt.Sprintf("must be %s or %s", field.no, field.yes)
		}
	}
	return ""
}

// IsDuration reports whether the setting is a length of time.
func (s *GroupSetting) IsDuration() bool {
	switch s.Field(&Workload{}).(type) {
	case *time.Duration, **time.Duration:
		return true
	}
	return false
}

// DurationIn returns the value of a duration. It returns false if the setting is no duration, or is not set.
func (s *GroupSetting) DurationIn(w *Workload) (time.Duration, bool) {
	switch value := s.Value(w).(type) {
	case time.Duration:
		return value, true
	case *time.Duration:
		if value != nil {
			return *value, true
		}
	}
	return 0, false
}

// APIKey returns the setting's name in the API and in the audit.
func (s *GroupSetting) APIKey() string {
	if s.IsDuration() {
		return s.Key + "_seconds"
	}
	return s.Key
}

// FlagName returns the setting's name as a flag of the service.
func (s *GroupSetting) FlagName() string { return strings.ReplaceAll(s.Key, "_", "-") }

// problemIn says what is wrong with the setting's value in a workload, or returns "".
func (s *GroupSetting) problemIn(w *Workload) string {
	if d, is := s.DurationIn(w); is && !s.Allows(d) {
		if s.Most > 7*day {
			return fmt.Sprintf("must be from %.0f seconds to %d days", s.Least.Seconds(), s.Most/day)
		}
		return fmt.Sprintf("must be from %.0f to %.0f seconds", s.Least.Seconds(), s.Most.Seconds())
	}
	if n, _ := s.Value(w).(*int); n != nil && (*n < 0 || *n > s.MostCount) {
		return fmt.Sprintf("must be from 0 to %d", s.MostCount)
	}
	if text, is := s.Value(w).(string); is && s.problem != nil {
		return s.problem(text)
	}
	return ""
}
