package rules

import "time"

// The tests expect these figures of the subjects.
const (
	// peers
	respondWithin      = 3 * time.Second
	inTransit          = time.Second
	minRetention       = time.Minute
	transientRetention = 15 * time.Second
	maxEarlier         = 8

	// takeover
	keptEnded  = 1000
	maxPlanned = 500
	planTTL    = 15 * time.Minute

	// placement
	cutOffMargin    = 2 * time.Second
	failureWindow   = 10 * time.Minute
	gatherFor       = 3 * time.Second
	lastWorkerWait  = 3 * time.Second
	rolloutsKeptFor = 90 * 24 * time.Hour
	keptRuns        = 200_000
	maxBadRuns      = 16
	maxDetail       = 200
	maxNamesInGroup = 100_000

	// notify and audit
	silenceRetention = 24 * time.Hour
	keptLogouts      = 500
)
