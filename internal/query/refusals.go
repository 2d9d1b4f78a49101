package query

import (
	"cmp"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// refusalsOf returns the records of a worker's rejected heartbeat and rejected shutdown notification.
func refusalsOf(v *state.State, k model.PeerKey) (all []*state.RefusedMessage) {
	for _, message := range []model.MessageKind{model.MessageHeartbeat, model.MessageShutdown} {
		if r := v.Refusals.Of(k, message); r != nil {
			all = append(all, r)
		}
	}
	return all
}

// UnlistedRefusals returns the first few rejected messages from workers that have no record, and so appear in no list
// of peers.
func (rd *Reader) UnlistedRefusals(team model.Team, group string) []*state.RefusedMessage {
	const most = 20
	v := rd.view()
	if v.Refusals.Len() == 0 {
		return nil
	}
	hasJoined := func(r *state.RefusedMessage) bool { return v.Peers.Get(state.Name(r.Group, r.InstanceID)) != nil }
	return slices.DeleteFunc(mergeTeamLists(v, team, group, v.Refusals.Unlisted).First(most), hasJoined)
}

// withLostMessages appends sentences to an explanation about workers' messages that were rejected, or that cannot
// arrive over the bus. It prefers those of the worker that has left the subscription.
func withLostMessages(summary string, v *state.State, k model.SubscriptionKey) string {
	group := k.Group
	former := cmp.Or(leftBy(v, k), &state.Peer{}).Key()
	sentences := []string{summary}
	for _, message := range []model.MessageKind{model.MessageHeartbeat, model.MessageShutdown} {
		if r := cmp.Or(v.Refusals.Of(former, message), v.Refusals.NewestIn(group, message)); r != nil {
			sentences = append(sentences, "In this group, "+r.String()+".")
		}
	}
	if v.CountUnreachableOverBus(group) > 0 {
		sentences = append(sentences, "The bus is unavailable, so coordsvc cannot hear the workers on it.")
	}
	return strings.Join(sentences, " ")
}
