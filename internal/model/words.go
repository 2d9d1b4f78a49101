package model

// People read these words for the states of a subscription, on the dashboard, in chat messages and in the commands'
// sentences. The API's values are older, and the glossary in docs/concepts.md maps them.
const (
	WordRunning       = "running"
	WordHandingOver   = "handing over"
	WordWithoutWorker = "without a worker"
	WordCrashLoop     = "in a crash loop"
	WordConflict      = "in conflict"
)
