package model

import (
	"cmp"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// Verdict says whether a rollout may go on, or how it has ended. The API has these values.
type Verdict string

// The verdicts. Only a rollout of placed work can be paused.
const (
	VerdictProgressing Verdict = "progressing"
	VerdictPaused      Verdict = "paused"
	VerdictFailing     Verdict = "failing"
	VerdictComplete    Verdict = "complete"
	VerdictAbandoned   Verdict = "abandoned"
)

// Outlook says how a rollout is going, in more detail than its Verdict.
type Outlook int

// The outlooks of a current rollout, the worst first. An ended rollout has NoOutlook.
const (
	NoOutlook Outlook = iota
	OutlookFailing
	OutlookPaused
	// OutlookCrashing means that a worker of the new version has crashed, and has not recovered yet.
	OutlookCrashing
	// OutlookErring means that a subscription has failed on the new version, and has not been retried yet.
	OutlookErring
	// OutlookUndone means that no worker of the new version is left.
	OutlookUndone
	// OutlookTroubled means that the group needs attention for a reason other than the rollout.
	OutlookTroubled
	// OutlookOnHold means that the rollout has made no progress for two minutes.
	OutlookOnHold
	OutlookWell
)

// HasBadRuns reports whether the new version crashes or fails.
func (o Outlook) HasBadRuns() bool {
	return o == OutlookFailing || o == OutlookPaused || o == OutlookCrashing || o == OutlookErring
}

// Judgement is the state of a rollout, for programs and for people.
type Judgement struct {
	Verdict Verdict
	Outlook Outlook
	// Subject and Phrase make a sentence, such as "the rollout of v2" and "is on hold". Detail may be "".
	Subject, Phrase, Detail string
	// Active is true while the rollout makes its group's health "changing".
	Active bool
	// CountsCrashes is true if Detail has a count of crashes, so that a page should show no other.
	CountsCrashes bool
	// Untested is true if the version has not run, and nothing else does because the group is at rest.
	Untested bool
	// Parked is true once the rollout has been on hold for so long that the dashboard stops featuring it.
	Parked bool
}

// String returns the whole sentence, without a capital letter and a full stop.
func (j Judgement) String() string {
	if j.Detail == "" {
		return j.Subject + " " + j.Phrase
	}
	return j.Subject + " " + j.Phrase + ": " + j.Detail
}

// DescribeAfterwards says what trouble has followed a complete rollout, as in "3 crashes after it was complete". gap is
// the length of its longest gap, or "".
func DescribeAfterwards(crashes, failedRuns int, gap string) string {
	var parts []string
	if crashes > 0 {
		parts = append(parts, spelling.Count(crashes, "crash", "crashes"))
	}
	if failedRuns > 0 {
		parts = append(parts, spelling.Count(failedRuns, "failed run", "failed runs"))
	}
	text := cmp.Or(strings.Join(parts, " and "), "trouble") + " after it was complete"
	if gap != "" {
		text += ", with a longest gap of " + gap
	}
	return text
}
