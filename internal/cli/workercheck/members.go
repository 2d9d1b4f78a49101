package workercheck

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

// openRange returns the prefix of the first open range that the program offers.
func (p *profile) openRange() (prefix string, found bool) {
	if !p.placed() {
		return "", false
	}
	_, prefixes := ranges.Split(p.beats.CanServe)
	if len(prefixes) == 0 {
		return "", false
	}
	return prefixes[0], true
}

func (s *scene) addMember(ctx context.Context, p *profile, name string) {
	config := json.RawMessage(s.MemberConfig)
	s.call(ctx, http.MethodPut, subscriptionPath(p.beats.Group, name), object{"config": config})
}

// members adds a member and removes it. The member that runs already must not notice.
func (s *scene) members(ctx context.Context) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	group := s.first.Group
	prefix, _ := s.program.openRange()
	steady := prefix + "check-1"
	passing := prefix + "check-2"
	record := func(name string) item {
		all := s.placements(ctx, group)
		if i := slices.IndexFunc(all, func(x item) bool { return x.Subscription == name }); i >= 0 {
			return all[i]
		}
		return item{}
	}
	if _, err := s.awaitPhase(ctx, group, steady, "serving", startWithin); err != nil {
		return fmt.Errorf("it did not serve the member %q: %w. If it needs a config, pass --member-config", steady, err)
	}
	before := record(steady)
	began := time.Now()
	s.addMember(ctx, &s.program, passing)
	if _, err := s.awaitPhase(ctx, group, passing, "serving", startWithin); err != nil {
		return fmt.Errorf("it did not serve the new member %q: %w", passing, err)
	}
	s.call(ctx, http.MethodDelete, subscriptionPath(group, passing), nil)
	if err := s.await(ctx, drainWithin, func() bool { return record(passing) == item{} }); err != nil {
		return fmt.Errorf("it did not stop the removed member %q: %w", passing, err)
	}
	_, interrupted := s.find(began, func(m *message) bool { return isBeat(m) && !m.runs(steady) })
	excused := s.Slack > 0 && s.turnedStale(ctx)
	if (interrupted || record(steady) != before) && !excused {
		return fmt.Errorf("it restarted %q when another member came or went. Change only what the list changes", steady)
	}
	return s.checkStoppedBy(time.Now(), passing, "it had reported the stop of that member")
}
