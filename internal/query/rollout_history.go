package query

import (
	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/state"
)

// The verdicts that only a RolloutRecord can have.
const (
	VerdictPaused    Verdict = "paused"
	VerdictAbandoned Verdict = Verdict(state.RolloutAbandoned)
)

// RolloutRecord is a current or ended rollout.
type RolloutRecord struct {
	state.Rollout

	Verdict Verdict
}

// Rollouts returns a group's rollouts, the newest first.
func (rd *Reader) Rollouts(group string) ([]RolloutRecord, error) {
	records := rolloutRecords(rd.view(), group)
	if err := checkGroup(rd.view(), group); err != nil && (group == "" || len(records) == 0) {
		return nil, err
	}
	return records, nil
}

func rolloutRecords(v *state.State, group string) (records []RolloutRecord) {
	for r := range v.Rollouts.Of(group) {
		verdict := VerdictProgressing
		switch {
		case r.End != "":
			verdict = Verdict(r.End)
		case v.Placements.AnyMarks(r, failures.Failing):
			verdict = VerdictFailing
		case v.Placements.AnyMarks(r, failures.Pausing):
			verdict = VerdictPaused
		}
		records = append(records, RolloutRecord{*r, verdict})
	}
	return records
}
