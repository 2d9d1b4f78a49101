package wire

import (
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Fields converts the decoded fields of one message, and collects those that are wrong.
type Fields struct{ model.FieldErrors }

// Time reads an optional timestamp; the zero time if it is absent.
func (f *Fields) Time(pointer string, text *string) time.Time {
	if text == nil {
		return time.Time{}
	}
	t, err := ParseTimestamp(*text)
	if err != nil {
		f.Add(pointer, err.Error())
	}
	return t
}

// Group returns the group that a message names, or the default group if it names none. An empty name is an error.
func (f *Fields) Group(name *string) string {
	switch {
	case name == nil:
		return model.DefaultGroup
	case *name == "":
		f.Add("/group", "is empty; name a group or leave it out")
	}
	return *name
}

// Require records a field that is missing.
func (f *Fields) Require(pointer string, present bool) {
	if !present {
		f.Add(pointer, "is required")
	}
}

// RequireID records a missing instance id together with the warnings about mistyped keys, which are its likely cause,
// because many senders show only the error. If there are no such warnings, it leaves the id to the later validation.
func (f *Fields) RequireID(id string, typos []string) {
	if id == "" && len(typos) > 0 {
		f.Add("/instance_id", "is required; "+strings.Join(typos, " "))
	}
}

// Value returns *p, or the zero value if p is nil.
func Value[T any](p *T) (value T) {
	if p != nil {
		value = *p
	}
	return value
}
