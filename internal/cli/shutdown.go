package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
)

func shutdownCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	peer := &peerFlags{}
	note := &shutdownFlags{}
	wait := &waitFlags{}
	cmd := &cobra.Command{
		Use:   "shutdown",
		Short: "Announce that a worker is leaving",
		Long: `Announce that a worker is leaving, or with --finished that it has stopped. Exit code 0 means that
coordsvc has stored the notification.`,
		Example: `  # before the worker is stopped
  coordsvc shutdown --group orders --instance-id "$HOSTNAME" --drain-timeout 45s
  # after it has stopped
  coordsvc shutdown --group orders --instance-id "$HOSTNAME" --finished
  # after a job's successful run
  coordsvc shutdown --group jobs --instance-id "$HOSTNAME-backup" --subscription backup --next-run-within 25h -q`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			message, err := peer.fields(cmd, s)
			if err != nil {
				return err
			}
			if err := note.fill(cmd, message); err != nil {
				return err
			}
			response, err := client.call(cmd.Context(), http.MethodPost, "/v1/shutdowns", message)
			if err != nil {
				return err
			}
			client.print(response)
			warnOfUnknownPeer(s, response, note.nextRunWithin != 0)
			if !wait.wait && wait.timeout != 0 {
				s.warnf("--wait-timeout is ignored without --wait")
			}
			if !wait.wait {
				return nil
			}
			return wait.until(cmd.Context(), client, peer, response)
		},
	}
	peer.register(cmd)
	note.register(cmd)
	cmd.Flags().BoolVar(&wait.wait, "wait", false, "return only when the drain has ended")
	parse.DurationVar(cmd.Flags(), &wait.timeout, "wait-timeout", 0,
		"how long --wait waits before exiting with 5, instead of the drain timeout plus 10s")
	client.register(cmd)
	return cmd
}

// warnOfUnknownPeer warns of a notification that had no effect. A job needs no heartbeats, but it needs a name.
func warnOfUnknownPeer(s *streams, response []byte, ofJob bool) {
	var reply rest.ShutdownReply
	switch {
	case json.Unmarshal(response, &reply) != nil:
	case ofJob && len(reply.Notification.Subscriptions) == 0:
		s.warnf("coordsvc does not watch this job, because it has no name; add --subscription")
	case !ofJob && isTrue(reply.NeverSeen):
		s.warnf("the group %q has had no heartbeat from %q; check --group and --instance-id",
			reply.Notification.Group, reply.Notification.InstanceID)
	}
}

// shutdownFlags holds the flags that set the fields of the shutdown notification.
type shutdownFlags struct {
	intent, initiatedAt, completionAt, metadata string
	drain, nextRunWithin                        time.Duration
	finished                                    bool
}

func (n *shutdownFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&n.intent, "intent", "graceful",
		"the reason: graceful, maintenance, preemption or health_failure")
	parse.DurationVar(cmd.Flags(), &n.drain, "drain-timeout", 30*time.Second,
		"time that the worker has to finish, from now")
	cmd.Flags().StringVar(&n.completionAt, "expected-completion-at", "", "the end of the drain in RFC 3339, instead of --drain-timeout")
	cmd.Flags().StringVar(&n.initiatedAt, "initiated-at", "",
		"when the shutdown began, in RFC 3339, if not now")
	cmd.Flags().StringVar(&n.metadata, "metadata", "",
		`a JSON object to include in the event, such as '{"node": "n7"}'`)
	cmd.Flags().BoolVar(&n.finished, "finished", false, "report that the worker has stopped all its work")
	parse.DurationVar(cmd.Flags(), &n.nextRunWithin, "next-run-within", 0,
		"report that a job's run has finished, and that the next must begin within this time")
	cmd.MarkFlagsMutuallyExclusive("drain-timeout", "expected-completion-at")
}

func (n *shutdownFlags) fill(cmd *cobra.Command, message map[string]any) error {
	message["intent"] = n.intent
	switch {
	case n.nextRunWithin != 0:
		message["finished"] = true
		message["next_run_within_seconds"] = n.nextRunWithin.Seconds()
	case n.finished:
		message["finished"] = true
	case n.completionAt != "":
		message["expected_completion_at"] = n.completionAt
	default:
		message["drain_timeout_seconds"] = n.drain.Seconds()
	}
	if n.initiatedAt != "" {
		message["initiated_at"] = n.initiatedAt
	} else if message["incarnation"] == nil && n.completionAt == "" {
		// A retry may arrive after the worker has restarted. The timestamp shows that it is not about the new process.
		message["initiated_at"] = time.Now().UTC().Format(time.RFC3339Nano)
	}
	if cmd.Flags().Changed("metadata") {
		var object map[string]json.RawMessage
		if err := json.Unmarshal([]byte(n.metadata), &object); err != nil || object == nil {
			return usageError("--metadata: this is not a JSON object")
		}
		message["metadata"] = object
	}
	return nil
}

type waitFlags struct {
	wait    bool
	timeout time.Duration
}

// until polls the peer until its drain has ended.
func (w *waitFlags) until(ctx context.Context, client *clientFlags, peer *peerFlags, response []byte) error {
	limit := w.timeout
	if limit <= 0 {
		var reply struct {
			Remaining float64 `json:"time_remaining_seconds"`
		}
		if err := json.Unmarshal(response, &reply); err != nil {
			return fmt.Errorf("read the answer: %w", err)
		}
		limit = time.Duration(reply.Remaining*float64(time.Second)) + 10*time.Second
	}
	return await(ctx, client, limit, func(ctx context.Context) error {
		return checkLeft(ctx, client, &rest.Peer{Group: peer.group, InstanceID: peer.instanceID}, overdue)
	})
}
