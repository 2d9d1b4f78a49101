package model

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Strategy is how a plan chooses who takes work over.
type Strategy string

// The strategies. All are deterministic.
const (
	// StrategyLeastLoaded gives each subscription to the peer that serves the fewest, counting those that
	// the plan gives it.
	StrategyLeastLoaded Strategy = "least_loaded"
	// StrategyRendezvous gives a subscription to the peer with the highest hash of peer and subscription, so that few
	// subscriptions move when a peer joins or leaves (Thaler and Ravishankar, highest random weight).
	StrategyRendezvous Strategy = "rendezvous"
	// StrategySticky gives a subscription to the peer that last claimed it, else as least_loaded does.
	StrategySticky Strategy = "sticky"
)

// PlanSource is the source instance id of the assignments that a plan creates. No peer has this id.
const PlanSource = "coordsvc-plan"

// Strategies lists all strategies.
func Strategies() []Strategy {
	return []Strategy{StrategyLeastLoaded, StrategyRendezvous, StrategySticky}
}

// ChangedError names the precondition of a plan that no longer holds. It is an ErrPlanChanged.
type ChangedError struct{ What string }

func (e *ChangedError) Error() string { return "the plan no longer holds: " + e.What }

// Unwrap makes errors.Is(err, ErrPlanChanged) hold.
func (e *ChangedError) Unwrap() error { return ErrPlanChanged }

// ErrPlanChanged means that a precondition of a plan no longer holds, so the caller must request a new plan. See
// ChangedError.
var ErrPlanChanged = errors.New("plan changed")

// Vacancy is an orphaned subscription that a plan can assign: no peer runs it, has claimed it or has an assignment for
// it.
type Vacancy struct {
	Subscription string `json:"subscription"`
	OrphanID     string `json:"orphan_id"`
	// OpenedAt is when the subscription was orphaned.
	OpenedAt time.Time `json:"opened_at"`
	// LastHolder is the peer that last claimed it, or "" if none is known.
	LastHolder string `json:"last_holder,omitempty"`
	// DroppedBy is the peer that gave it up. It gets it back only if there is no other candidate.
	DroppedBy string `json:"-"`
}

// Candidate is a peer that may take work over. It is healthy, has sent this replica a heartbeat, and is neither stuck
// nor asked to drain.
type Candidate struct {
	InstanceID string `json:"instance_id"`
	// Subscriptions counts those that it reports and those that it was assigned.
	Subscriptions int `json:"subscriptions"`
}

// Choice is a plan's decision about one subscription: the target peer, and the reason for choosing it.
type Choice struct {
	Vacancy

	TargetInstanceID string `json:"target_instance_id"`
	Reason           string `json:"reason"`
}

// Distribute chooses a candidate for each vacancy, or returns nothing if there are no candidates. The result is
// deterministic, and independent of the order of the input.
func Distribute(strategy Strategy, vacancies []Vacancy, candidates []Candidate) []Choice {
	if len(candidates) == 0 {
		return nil
	}
	vacancies = slices.SortedFunc(slices.Values(vacancies), func(a, b Vacancy) int {
		return cmp.Compare(a.Subscription, b.Subscription)
	})
	d := distribution{loads: slices.SortedFunc(slices.Values(candidates), lessLoaded)}
	choices := make([]Choice, len(vacancies))
	for i, v := range vacancies {
		choices[i] = Choice{Vacancy: v}
		choices[i].TargetInstanceID, choices[i].Reason = d.choose(strategy, v)
	}
	return choices
}

func lessLoaded(a, b Candidate) int {
	return cmp.Or(cmp.Compare(a.Subscriptions, b.Subscriptions), cmp.Compare(a.InstanceID, b.InstanceID))
}

// distribution holds the candidates, sorted by load, while Distribute runs.
type distribution struct{ loads []Candidate }

func (d *distribution) choose(strategy Strategy, v Vacancy) (target, reason string) {
	dropper := slices.IndexFunc(d.loads, func(c Candidate) bool { return c.InstanceID == v.DroppedBy })
	if dropper >= 0 && len(d.loads) > 1 {
		defer d.insert(d.loads[dropper])
		d.loads = slices.Delete(d.loads, dropper, dropper+1)
	}
	switch strategy {
	case StrategyRendezvous:
		at, runnerUp := d.highestWeight(v.Subscription)
		target = d.loads[at].InstanceID
		reason = "its hash with the subscription is the highest"
		if runnerUp != "" {
			reason += fmt.Sprintf("; %s would be next", runnerUp)
		}
		d.addLoad(at)
		return target, reason
	case StrategySticky:
		at := slices.IndexFunc(d.loads, func(c Candidate) bool { return c.InstanceID == v.LastHolder })
		if v.LastHolder != "" && at >= 0 {
			d.addLoad(at)
			return v.LastHolder, "it had the subscription last"
		}
	case StrategyLeastLoaded:
	}
	least := d.loads[0]
	reason = fmt.Sprintf("it runs the fewest subscriptions of all: %d", least.Subscriptions)
	if len(d.loads) > 1 {
		reason = fmt.Sprintf("it runs %d subscriptions, the next, %s, runs %d", least.Subscriptions,
			d.loads[1].InstanceID, d.loads[1].Subscriptions)
		if least.Subscriptions == 1 {
			reason = strings.Replace(reason, "subscriptions", "subscription", 1)
		}
	}
	d.addLoad(0)
	return least.InstanceID, reason
}

// addLoad counts one more subscription for the candidate at the index, and keeps the candidates sorted.
func (d *distribution) addLoad(at int) {
	c := d.loads[at]
	c.Subscriptions++
	d.loads = slices.Delete(d.loads, at, at+1)
	d.insert(c)
}

func (d *distribution) insert(c Candidate) {
	i, _ := slices.BinarySearchFunc(d.loads, c, lessLoaded)
	d.loads = slices.Insert(d.loads, i, c)
}

func (d *distribution) highestWeight(subscription string) (at int, runnerUp string) {
	var first, second uint64
	for i, c := range d.loads {
		w := weight(c.InstanceID, subscription)
		switch better := w > first || (w == first && (i == 0 || c.InstanceID < d.loads[at].InstanceID)); {
		case better:
			if i > 0 {
				second = first
				runnerUp = d.loads[at].InstanceID
			}
			first = w
			at = i
		case w > second || runnerUp == "":
			second = w
			runnerUp = c.InstanceID
		}
	}
	return at, runnerUp
}

func weight(instance, subscription string) uint64 {
	h := sha256.New()
	for _, part := range []string{instance, subscription} {
		var n [8]byte
		binary.BigEndian.PutUint64(n[:], uint64(len(part)))
		h.Write(n[:])
		h.Write([]byte(part))
	}
	return binary.BigEndian.Uint64(h.Sum(nil))
}

// CandidateDigest returns a hash of the candidates' properties that the strategy depends on. If the hash is unchanged,
// so are the strategy's choices.
func CandidateDigest(strategy Strategy, candidates []Candidate) string {
	h := sha256.New()
	for _, c := range slices.SortedFunc(slices.Values(candidates),
		func(a, b Candidate) int { return cmp.Compare(a.InstanceID, b.InstanceID) }) {
		n := c.Subscriptions
		if strategy == StrategyRendezvous {
			n = 0
		}
		h.Write(fmt.Appendf(nil, "%q %d\n", c.InstanceID, n))
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}
