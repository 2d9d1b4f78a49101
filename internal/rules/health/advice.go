package health

import (
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/state"
)

// shellCommand writes a command line that a person can paste.
func shellCommand(name string, args ...string) string {
	words := []string{"coordsvc", name}
	for _, arg := range args {
		words = append(words, spelling.ShellWord(arg))
	}
	return "`" + strings.Join(words, " ") + "`"
}

// describeConflict sets the cause to the names of the workers in a conflict.
func (t *Problem) describeConflict(s *state.State, a *state.OpenAlarm) {
	rivals := s.Peers.Serving(a.Group, a.Subscription)
	t.adviseOnRivals(rivals.First(maxSampled))
	switch first := rivals.First(2); {
	case rivals.Len == 2:
		t.Cause = shortName(first[0].ID) + " and " + shortName(first[1].ID) + " both report " +
			shortName(a.Subscription)
	case rivals.Len > 2:
		t.Cause = shortName(first[0].ID) + " and " + spelling.WithCommas(rivals.Len-1) + " more workers report " +
			shortName(a.Subscription)
	}
}

// adviseOnRivals replaces the advice to share the work where that would only hide that it runs twice.
func (t *Problem) adviseOnRivals(rivals []*state.Peer) {
	if len(rivals) < 2 {
		return
	}
	old := slices.MinFunc(rivals, func(a, b *state.Peer) int { return a.WorksSince().Compare(b.WorksSince()) })
	if slices.ContainsFunc(rivals, func(p *state.Peer) bool { return p.Version() != old.Version() }) {
		t.Advice = "The workers have different versions. Stop " + shortName(old.ID) +
			", and let your deploys stop the " +
			"old worker before they start the new one, as Kubernetes does with the strategy Recreate."
	}
}

// describeStuckOrOverdue sets the cause to one worker, and says how long it has had that problem.
func (t *Problem) describeStuckOrOverdue(s *state.State, now time.Time, a *state.OpenAlarm) {
	age := spelling.Age(now.Sub(a.Since))
	t.Cause = shortName(a.Subject) + " has work in flight, and has made no progress for " + age
	if p := s.Peers.LookUp(a.Group, a.Subject); p != nil && p.Drain != nil {
		t.Cause = shortName(a.Subject) + " is still stopping, and has made no progress for " + age
	}
	if t.Event == model.EventSubscriptionOverdue {
		t.Cause = shortName(a.Subject) + " still reports work, " + age + " after its drain's deadline"
	}
}
