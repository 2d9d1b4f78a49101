package cli

import (
	"net/http"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
)

// peerFlags are the flags that the commands heartbeat and shutdown share.
type peerFlags struct {
	instanceID, group, incarnation string
	subscriptions                  []string
	noSubscriptions                bool
	inFlight                       int64
}

func (p *peerFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&p.instanceID, "instance-id", "", "the worker's id, unique in its group (required)")
	cmd.Flags().StringVar(&p.group, "group", "", `the worker's group (default "default")`)
	cmd.Flags().StringVar(&p.incarnation, "incarnation", "",
		"a value that is new at each start of the process, such as its start time")
	cmd.Flags().StringArrayVar(&p.subscriptions, "subscription", nil,
		"a subscription that the worker runs; repeat for more")
	cmd.Flags().BoolVar(&p.noSubscriptions, "no-subscriptions", false,
		"report an empty list of subscriptions, instead of omitting it")
	cmd.Flags().Int64Var(&p.inFlight, "in-flight-count", 0,
		"messages that the worker is still handling")
	cmd.MarkFlagsMutuallyExclusive("subscription", "no-subscriptions")
}

var unexpanded = regexp.MustCompile(`\$\([A-Z_][A-Z0-9_]*\)`)

// fields returns the message's fields. It omits those whose flags were not given, because an absent key means something
// else than a zero.
func (p *peerFlags) fields(cmd *cobra.Command, s *streams) (map[string]any, error) {
	if p.instanceID == "" {
		return nil, usageError("--instance-id is missing")
	}
	for _, name := range append([]string{p.instanceID, p.group, p.incarnation}, p.subscriptions...) {
		if unexpanded.MatchString(name) {
			return nil, usageError(`%q was not expanded. Kubernetes does not do that in hooks: use sh -c and "$NAME"`, name)
		}
	}
	for i, name := range p.subscriptions {
		p.subscriptions[i] = strings.TrimSpace(name)
		if strings.Contains(name, ",") {
			s.warnf("%q is one subscription; repeat --subscription for several", name)
		}
	}
	s.warnOfRanges("subscription", p.subscriptions)
	s.warnOfOddNames(p.subscriptions...)
	fields := map[string]any{"instance_id": p.instanceID}
	if p.group != "" {
		fields["group"] = p.group
	}
	if p.incarnation != "" {
		fields["incarnation"] = p.incarnation
	}
	switch {
	case p.noSubscriptions:
		fields["subscriptions"] = []string{}
	case len(p.subscriptions) > 0:
		fields["subscriptions"] = p.subscriptions
	}
	if cmd.Flags().Changed("in-flight-count") {
		fields["in_flight_count"] = p.inFlight
	}
	return fields, nil
}

func heartbeatCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	peer := &peerFlags{}
	var (
		timestamp  string
		isLeader   bool
		loadFactor float64
		progress   int64
		labels     []string
	)
	cmd := &cobra.Command{
		Use:   "heartbeat",
		Short: "Send one heartbeat, for workers that are scripts",
		Example: `  coordsvc heartbeat --instance-id w1 --group orders --subscription eu --subscription us
  coordsvc heartbeat --instance-id w1 --group orders --no-subscriptions --in-flight-count 0`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			message, err := peer.fields(cmd, s)
			if err != nil {
				return err
			}
			s.warnOfJoinedLabels(labels)
			byKey, err := keyValues("label", labels)
			if err != nil {
				return err
			}
			if len(byKey) > 0 {
				message["labels"] = byKey
			}
			if timestamp != "" {
				message["timestamp"] = timestamp
			}
			if cmd.Flags().Changed("is-leader") {
				message["is_leader"] = isLeader
			}
			if cmd.Flags().Changed("load-factor") {
				message["load_factor"] = loadFactor
			}
			if cmd.Flags().Changed("progress") {
				message["progress"] = progress
			}
			response, err := client.call(cmd.Context(), http.MethodPost, "/v1/heartbeats", message)
			if err != nil {
				return err
			}
			client.print(response)
			return nil
		},
	}
	peer.register(cmd)
	cmd.Flags().StringVar(&timestamp, "timestamp", "",
		"the worker's time in RFC 3339, instead of the time of arrival")
	cmd.Flags().BoolVar(&isLeader, "is-leader", false, "report that the worker is its group's leader")
	cmd.Flags().Float64Var(&loadFactor, "load-factor", 0, "how busy the worker is; 1 is full")
	cmd.Flags().Int64Var(&progress, "progress", 0,
		"a counter of finished work, such as handled messages")
	cmd.Flags().StringArrayVar(&labels, "label", nil, "a label as KEY=VALUE; repeat for more")
	client.register(cmd)
	return cmd
}
