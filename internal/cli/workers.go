package cli

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

func workersCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var statuses, labels []string
	cmd := &cobra.Command{
		Use: "workers", Short: "List the workers", SuggestFor: []string{"peers", "ps", "pods", "nodes", "instances"},
		Example: "  coordsvc workers orders --label version=v2 --status healthy,draining",
	}
	parse.ListVar(cmd.Flags(), &statuses, "status",
		"only these: healthy, draining, stale, stopped, crashed; terminated is both of the last two")
	cmd.Flags().StringArrayVar(&labels, "label", nil, "only workers with this label, as KEY=VALUE; repeat for more")
	return client.listByGroup(cmd, func(ctx context.Context, groups []string) error {
		s.warnOfJoinedLabels(labels)
		asked, isWanted := filterByStatus(statuses)
		query := withoutEmpty(url.Values{"status": asked, "label": labels})
		peers, err := getAllOf[rest.Peer](ctx, client, "/v1/peers", query, groups)
		if err != nil {
			return err
		}
		peers = slices.DeleteFunc(peers, func(p decoded[rest.Peer]) bool { return !isWanted(&p.value) })
		client.warnOfUnknownGroups(ctx, groups...)
		slices.SortFunc(peers, func(a, b decoded[rest.Peer]) int {
			return cmp.Or(
				cmp.Compare(a.value.Group, b.value.Group), ranges.Compare(a.value.InstanceID, b.value.InstanceID))
		})
		rows := table{{
			"GROUP", whole.heading("ID"), state.heading("STATUS"), "VERSION", "SUBSCRIPTIONS",
			instant.heading("LAST SEEN"), remark.heading("NOTE"),
		}}
		for i := range peers {
			p := &peers[i].value
			rows = append(rows, []any{
				p.Group, p.InstanceID, workerWord(p), p.Labels[model.VersionLabel], len(p.Subscriptions),
				timestamp(p.LastSeen), peerNote(p),
			})
		}
		client.printf("%s", rows)
		return client.printJSON(map[string]any{"items": peers})
	})
}

// filterByStatus returns the statuses to ask the service for, and a filter for its response, because the service has
// one status for the workers that have stopped and for those that have crashed.
func filterByStatus(words []string) (statuses []string, isWanted func(*rest.Peer) bool) {
	const terminated = string(model.StatusTerminated)
	wanted := map[string]bool{}
	for _, word := range words {
		word = strings.ToLower(word)
		wanted[word] = true
		if ending := model.Ending(word); ending == model.Stopped || ending == model.Crashed {
			word = terminated
		}
		statuses = append(statuses, word)
	}
	return statuses, func(p *rest.Peer) bool {
		return len(words) == 0 || string(p.Status) != terminated || wanted[terminated] || wanted[workerWord(p)]
	}
}

// warnOfUnlisted warns of the workers that are missing from a listing because all their messages were rejected.
func (s *streams) warnOfUnlisted(refusals []rest.RefusedMessage) {
	for _, r := range refusals {
		s.warnf("%q of the group %q is not listed, because its %s was refused: %s", r.InstanceID, r.Group, r.Message,
			printable(r.Reason))
	}
}

func peerNote(p *rest.Peer) string {
	var notes []string
	for note, applies := range map[string]bool{
		"stuck": p.Stuck, "flapping": p.Flapping, "asked to drain": len(p.Directives) > 0,
		"cordoned": p.Cordon != nil, "replacement": wire.Value(p.Replacement),
		model.VanishedInDrain: wire.Value(p.Vanished),
	} {
		if applies {
			notes = append(notes, note)
		}
	}
	slices.Sort(notes)
	if left := p.TimeRemainingSeconds; left != nil && *left > 0 {
		notes = append(notes, time.Duration(*left*float64(time.Second)).Round(time.Second).String()+" left")
	}
	for _, r := range wire.Value(p.Refusals) {
		notes = append(notes, r.Message+" refused: "+r.Reason)
	}
	return strings.Join(notes, ", ")
}
