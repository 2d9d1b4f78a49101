package model

// These are the user-facing words for the states of a subscription, on the dashboard, in chat messages and in the
// commands' output. The API has its own values, and the glossary in docs/concepts.md maps them.
const (
	WordRunning       = "running"
	WordHandingOver   = "handing over"
	WordWithoutWorker = "without a worker"
	WordCrashLoop     = "in a crash loop"
	WordConflict      = "in conflict"
)

// Ending is the one word for a way in which a worker's process ends, on every page and in every table and message.
type Ending string

// The endings of a process.
const (
	// Stopped means that the worker announced its shutdown, and its drain is over.
	Stopped Ending = "stopped"
	// Crashed means that the worker announced a failure, or that another process took its id without a drain.
	Crashed Ending = "crashed"
	// Stale means that its heartbeats timed out. coordsvc cannot tell whether it was killed, frozen or cut off.
	Stale Ending = "stale"
)

// UnfinishedDrain describes a run whose worker was last heard at work in its drain, and never reported its end.
const UnfinishedDrain = "its drain did not finish; check the supervisor's deadline"

// VanishedInDrain describes a worker whose heartbeats have stopped during its drain.
const VanishedInDrain = "vanished before its drain had finished; check the supervisor's deadline"

// Word returns the word for a worker's status, or for an orphan's cause. intent is that of the worker's shutdown.
func (s Status) Word(intent Intent) string {
	switch {
	case s != StatusTerminated:
		return string(s)
	case intent == IntentHealthFailure:
		return string(Crashed)
	}
	return string(Stopped)
}

// Verb returns the ending as the verb of a sentence about the worker.
func (e Ending) Verb() string {
	if e == Stale {
		return "went stale"
	}
	return string(e)
}

// DescribeDismissal says who has dismissed an orphan, and why, as far as that is known.
func DescribeDismissal(by, reason string) string {
	text := "dismissed"
	if by != "" {
		text += " by " + by
	}
	if reason != "" {
		text += ": " + reason
	}
	return text
}
