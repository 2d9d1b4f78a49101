package cli

import (
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	stored "github.com/coordsvc/coordsvc/internal/state"
)

// These functions turn the API's values into the words of the dashboard and the chat.

// runningCount counts the subscriptions that work, without those that are handing over or idle.
func runningCount(h *rest.GroupHealth) int {
	t := wire.Value(h.Tally)
	return h.Working - t.HandingOver - wire.Value(t.Idle)
}

func stateWord(p *rest.Placement) string {
	status := health.Status{
		State: health.State(textOr(p.State, string(p.Condition))), Cause: textOr(p.Cause, ""),
		JobTrouble:  stored.JobTrouble(wire.Value(wire.Value(p.Job).Trouble)),
		NeedsPerson: p.Condition == rest.ConditionUnserved,
	}
	return status.DisplayName()
}

func endWord(run *rest.Run) string {
	return textOr(run.WorkerEnd, strings.ReplaceAll(textOr(run.End, ""), "_", " "))
}

// workerWord returns the word for a worker's status. One that may still be working after its deadline has not ended.
func workerWord(p *rest.Peer) string {
	switch {
	case p.Overdue:
		return "overdue"
	case p.Status == rest.PeerStatusTerminated && isTrue(p.EndUncertain):
		return string(model.StatusDraining)
	}
	return model.Status(p.Status).Word(model.Intent(wire.Value(p.Shutdown).Intent))
}

func causeWord(o *rest.Orphan) string {
	return model.Status(o.Cause).Word(model.Intent(wire.Value(o.Intent)))
}

const (
	conditionWords = "running, handing-over, without-a-worker, in-a-crash-loop, in-conflict, failing, resting, " +
		"stalled, idle, paused"
	conditionValues = "missing, unserved, served, starting, stopping, waiting, conflict"
)

// inAnyOf returns a filter that matches the subscriptions in any of the named states. It takes the words of the tables,
// and the API's conditions and states. Without names, it matches all.
func inAnyOf(words []string) (func(*rest.Placement) bool, error) {
	known := strings.Split(conditionWords+", "+conditionValues, ", ")
	wanted := map[string]bool{}
	for _, word := range words {
		word = hyphenated(strings.ToLower(word))
		if !slices.Contains(known, word) {
			return nil, usageError("--condition: %q is none of %s", word, conditionWords)
		}
		wanted[word] = true
	}
	return func(p *rest.Placement) bool {
		return len(wanted) == 0 || wanted[string(p.Condition)] || wanted[textOr(p.State, "")] ||
			wanted[hyphenated(stateWord(p))]
	}, nil
}

func hyphenated(words string) string { return strings.Join(strings.Fields(words), "-") }
