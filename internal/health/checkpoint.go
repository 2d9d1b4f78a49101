package health

import (
	"regexp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// safeInShell matches the names that a person can paste into a command without quotes.
var safeInShell = regexp.MustCompile(`^\w[\w./:-]{0,50}$`)

func rewound(s *state.State, _ time.Time, group string) Trouble {
	t := ofCheckpoints(s, group, model.EventSubscriptionRewound, " back at an older value")
	if t.Count == 0 {
		return t
	}
	if !safeInShell.MatchString(group) {
		group = "GROUP"
	}
	t.Cause = "the store was restored or replaced. Run `coordsvc workload checkpoint " + group + " '{..}' " +
		"--cause restore --within 2h` with --history. If those values are further on, and your own data did not go " +
		"back too, use --undo. Otherwise use --accept"
	return t
}

func unsaved(s *state.State, _ time.Time, group string) Trouble {
	return ofCheckpoints(s, group, model.EventSubscriptionUnsaved, " not stored")
}

func ofCheckpoints(s *state.State, group string, alarm model.EventType, adjective string) Trouble {
	if s.CheckpointAlarms.Len() == 0 {
		return Trouble{}
	}
	all := s.CheckpointAlarms.RaisedIn(group, alarm)
	t := Trouble{Event: alarm, Count: all.Len, What: count(all.Len, "checkpoint") + adjective}
	for _, oldest := range all.First(1) {
		t.Since = oldest.Since
		t.Cause = oldest.Reason
	}
	return t
}
