package coordinator

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

// NodeNotice is a cloud provider's warning that a node will be terminated.
type NodeNotice struct {
	// Node is the node's name. Group limits the notice to one group's peers, and "" means all groups.
	Node, Group string
	// Intent is the reason for the shutdown of the node's peers. It is "" if the notice is only informational, and no
	// peer must drain.
	Intent model.Intent
	// Window is the time until the termination. It is capped at --max-drain.
	Window time.Duration
	// Kind, EventID and InstanceID are copied into the metadata of each shutdown notification.
	Kind, EventID, InstanceID string
}

// NodeDrain lists the peers that were drained because their node is being terminated.
type NodeDrain struct {
	Drained []query.ShutdownView
	// Total counts the node's peers. More is true if there were too many to drain with one notice.
	Total int
	More  bool
}

const (
	// nodeLabel is the label in which a peer reports the name of its node.
	nodeLabel = "node"
	// maxNodePeers limits how many peers one notice drains. A Kubernetes node rarely runs more than 250 pods.
	maxNodePeers = 250
	// nodeCommits is how many shutdowns are stored concurrently. Storing them one by one would exceed the caller's
	// timeout.
	nodeCommits = 16
)

// DrainNode announces a shutdown for each healthy peer on a node. It leaves draining and stale peers alone. After an
// error, some peers may be draining already, and repeating the call drains the rest.
func (c *Coordinator) DrainNode(ctx context.Context, n NodeNotice) (NodeDrain, error) {
	metadata, err := c.checkNotice(&n)
	if err != nil || n.Intent == "" {
		return NodeDrain{}, err
	}
	q := query.PeerQuery{
		Page: model.Page{Limit: maxNodePeers}, Group: n.Group, Labels: map[string]string{nodeLabel: n.Node},
		Status: []model.Status{model.StatusHealthy, model.StatusUnknown},
	}
	found, err := c.reader.Peers(q)
	// The warning may name the node only by its EC2 instance id. So also search for peers with that label.
	if err == nil && found.Total == 0 && n.InstanceID != "" {
		q.Labels = map[string]string{"ec2_instance_id": n.InstanceID}
		found, err = c.reader.Peers(q)
	}
	if err != nil {
		return NodeDrain{}, err
	}
	replies := make([]ShutdownReply, len(found.Items))
	// The first failure cancels the other shutdowns, so that they do not each wait for a timeout.
	all, committing := errgroup.WithContext(ctx)
	all.SetLimit(nodeCommits)
	for i := range found.Items {
		all.Go(func() (err error) {
			replies[i], err = c.HandleShutdown(committing, shutdownForNode(&n, &found.Items[i], metadata))
			return err
		})
	}
	if err := all.Wait(); err != nil {
		return NodeDrain{}, err
	}
	out := NodeDrain{Total: found.Total, More: found.NextCursor != ""}
	for i := range replies {
		if replies[i].Outcome != model.OutcomeIgnoredStale { // otherwise the peer has restarted meanwhile
			out.Drained = append(out.Drained, replies[i].Notification)
		}
	}
	c.opts.Logger.Info("node termination announced", "node", n.Node, "kind", n.Kind, "intent", n.Intent,
		"window", n.Window.String(),
		"drained", len(out.Drained), "total", out.Total, "more", out.More)
	return out, nil
}

// checkNotice validates a notice and caps its window. It returns the metadata for the shutdown notifications.
func (c *Coordinator) checkNotice(n *NodeNotice) (json.RawMessage, error) {
	limits := &c.opts.Limits
	if err := limits.CheckID("/node_name", n.Node); err != nil {
		return nil, err
	}
	metadata := map[string]string{"source": "aws-node-termination-handler", "kind": n.Kind, "node": n.Node}
	for _, field := range []struct{ name, value string }{{"event_id", n.EventID}, {"ec2_instance_id", n.InstanceID}} {
		if field.value == "" {
			continue
		}
		if err := limits.CheckID("/"+field.name, field.value); err != nil {
			return nil, err
		}
		metadata[field.name] = field.value
	}
	n.Window = min(n.Window, limits.MaxDrain)
	raw, err := json.Marshal(metadata)
	if err != nil {
		return nil, fmt.Errorf("write the metadata: %w", err)
	}
	return raw, nil
}

func shutdownForNode(n *NodeNotice, p *query.Peer, metadata json.RawMessage) model.Shutdown {
	a := model.Shutdown{
		Group: p.Group, InstanceID: p.InstanceID, Incarnation: p.Incarnation, Intent: n.Intent,
		DrainTimeout: n.Window, HasDrainTimeout: true, Metadata: metadata, OnBehalf: true,
	}
	if p.LastHeartbeat != nil {
		a.InFlightCount = p.LastHeartbeat.InFlightCount
	}
	return a
}
