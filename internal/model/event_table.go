package model

import (
	"cmp"
	"regexp"
	"slices"
)

// Placeholder matches what the dashboard fills in, in the sentence of an event.
var Placeholder = regexp.MustCompile(`\{\w+\}`)

// EventSpec is one row of the table of events. The JSON Schema, the reference, the dashboard and the alarms all read
// that table.
type EventSpec struct {
	Type EventType
	// Tone and Sentence show the event in the dashboard, which fills in placeholders such as {worker}.
	Tone     Tone
	Sentence string
	// Meaning and Action document the event. Action is "" if a receiver need do nothing.
	Meaning, Action string
	// Keys lists the payload's keys, with the optional ones in parentheses. Reasons lists the usual values of reason.
	Keys, Reasons string
	// NotEmpty is the key of a list that always has an item, or "".
	NotEmpty string
	// Alarm is set if the event raises one.
	Alarm *AlarmSpec
}

// AlarmSpec describes one kind of problem that needs a person's attention.
type AlarmSpec struct {
	Ended EventType
	// Rank orders the alarms of a group, the most urgent first.
	Rank int
	// Noun and State make a phrase such as "3 workers are stuck". An alarm of the service has no Noun, and its State is
	// a whole sentence.
	Noun, State string
	// Cause is a fixed explanation, for the alarms whose records have no cause of their own.
	Cause string
	// Advice is the next step, unless the cause suggests a better one. {group} stands for the group in a command.
	Advice string
	// Resolved says that an incident's alarms of this kind have ended well.
	Resolved string

	// The remaining fields are for alarms of the service, which only an admin of all groups sees unless TeamsSee is
	// true.
	TeamsSee bool
	// Banner is shown above every page, and by `status`. It is zero if the status of a dependency says the same.
	Banner Banner
	// StopsPings is true if coordsvc may miss a crash meanwhile, so that the dead man's switch must fire.
	StopsPings bool
	// FailsCheck is the finding with which `status --check` fails, or "".
	FailsCheck string
}

// IsAboutService reports whether the alarm is about coordsvc itself. Such an alarm has no group, unless it is about a
// team's webhook.
func (a *AlarmSpec) IsAboutService() bool { return a.Noun == "" }

// Alarm returns the alarm that a type of event raises. For a type that only a newer release knows, it is empty.
func (t EventType) Alarm() *AlarmSpec { return cmp.Or(t.Spec().Alarm, &AlarmSpec{}) }

// Banner is a warning above a page. Link is the text of a link to Path, or "".
type Banner struct{ Title, Text, Link, Path string }

// The nouns of alarms.
const (
	NounSubscription = "subscription"
	NounWorker       = "worker"
	NounCheckpoint   = "checkpoint"
)

// Tone says how good or bad an event is.
type Tone int

// The tones.
const (
	ToneNeutral Tone = iota
	ToneGood
	ToneChanging
	ToneAttention
	ToneAlarm
)

//nolint:gochecknoglobals // a constant table, which is read for each event
var eventTable = slices.Concat(workerEvents(), subscriptionEvents(), serviceEvents())

// EventSpecs returns every type of event, in the order of the documentation. The caller must not change them.
func EventSpecs() []EventSpec { return eventTable }

// Spec returns the row of a type. For a type that only a newer release knows, it has only the name.
func (t EventType) Spec() EventSpec {
	if i := slices.IndexFunc(eventTable, func(s EventSpec) bool { return s.Type == t }); i >= 0 {
		return eventTable[i]
	}
	return EventSpec{Type: t, Sentence: string(t)}
}

// EventTypes lists every event type that can appear in the journal.
func EventTypes() (types []EventType) {
	for i := range eventTable {
		if t := eventTable[i].Type; t != EventWebhookTest {
			types = append(types, t)
		}
	}
	return types
}
