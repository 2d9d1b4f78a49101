package rules

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

// explained returns the lines of the explanation for a subscription, or for the group if sub is "".
func (c *crew) explained(sub string) (lines []string) {
	d := &state.Draft{State: *c.draft.View()}
	d.Open(c.now)
	e := placement.ExplainBalance(d, model.DefaultGroup)
	if sub != "" {
		var err error
		e, err = c.rules.Placement().Explain(d, model.SubscriptionKey{Group: model.DefaultGroup, Subscription: sub})
		require.NoError(c.t, err)
	}
	in := func(at time.Time) string {
		if at.IsZero() {
			return ""
		}
		return fmt.Sprintf(" [%v]", at.Sub(c.now).Round(time.Second))
	}
	lines = append(lines, e.Summary)
	for _, w := range e.Workers {
		lines = append(lines, w.Worker.ID+": "+w.Objection+in(w.Until))
	}
	for _, step := range e.Next {
		lines = append(lines, step.What+in(step.At))
	}
	return lines
}

func TestExplain_NamesTheReasonEachWorkerAndTheNextStep(t *testing.T) {
	t.Parallel()
	c := serving2(t, nil)
	c.join("c", "s")
	c.join("d", "other")
	assert.Equal(t, []string{
		"It is running on a. That worker had the least load.",
		"b: ", "c: is as good, but its id sorts later", "a: is its owner", "d: does not offer it",
	}, c.explained("s"))

	c.fail("a", "s")
	assert.Equal(t, []string{
		"Its last run has failed, and it waits for its next try.",
		"b: ", "c: is as good, but its id sorts later",
		"a: has just started, or has had recent bad runs", "d: does not offer it",
		"It is retried. [1s]", "An alarm is raised, unless it runs by then. [30s]",
	}, c.explained("s"))
	c.wait(time.Second)
	assert.Equal(t, "b", c.record("s").Owner.ID, "as explained")
}

func TestExplain_SaysWhenAMarkedSubscriptionTriesAgain(t *testing.T) {
	t.Parallel()
	assert.Equal(t, []string{
		"It is running on old. That worker had the least load. " +
			"Its bad runs on the new version count against the rollout: 3 so far.",
		"new: ", "old: runs an old version", "It tries the new version again. [20s]",
	}, badCanary(t).explained("s"))
}

func TestExplain_RemembersWhyALighterWorkerWasPassedOver(t *testing.T) {
	t.Parallel()
	c := alone(t, "v1")
	c.joinAs("v1", "old", "s")
	c.joinAs("v2", "new", "s", "u")
	c.finish("a")
	assert.Equal(t, "It is handing over to new. The objection to a worker with less load was that it runs the version "+
		"that is being replaced.", c.explained("s")[0])
}

func TestExplainBalance_SaysWhyItWaitsAndUntilWhen(t *testing.T) {
	t.Parallel()
	c := loaded(t)
	assert.Equal(t, []string{"The loads are even enough.", "a: "}, c.explained(""))
	c.joinAs("v1", "b", "s{1..40}")
	assert.Equal(t, []string{
		"Balancing waits, because the least loaded worker cannot get work yet.",
		"a: ", "b: has just started [30s]", "Balancing looks again. [30s]",
	}, c.explained(""))
	c.wait(choice.SettleTime)
	assert.Equal(t, "Balancing waits, because a tenth of the subscriptions are starting or stopping.", c.explained("")[0])
	c.settle()
	assert.Equal(t, "It is running on b. Balancing moved it there.", c.explained(c.list("b")[0])[0])
}
