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
