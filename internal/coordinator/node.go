package coordinator

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/model"
)

// NodeNotice is a cluster's word that one of its nodes will be taken away.
type NodeNotice struct {
	// Node is its name; Group narrows its peers, empty: all groups.
	Node, Group string
	// Intent is why they leave; empty: they need not.
	Intent model.Intent
	// Window is what is left, at most the longest drain that is configured.
	Window time.Duration
	// Kind, EventID and InstanceID are shown in the metadata.
	Kind, EventID, InstanceID string
}

// NodeDrain is what a notice did.
type NodeDrain struct {
	Drained []ShutdownView
	// Total counts the peers that were found; More: there may be others.
	Total int
	More  bool
}

const (
	// nodeLabel is the label by which peers say where they run.
	nodeLabel = "node"
	// maxNodePeers is how many peers one notice drains: a node has room for few hundred pods.
	maxNodePeers = 250
	// nodeCommits is how many of their announcements are committed side by side: one after the other would
	// outlast the caller.
	nodeCommits = 16
)

// DrainNode announces the shutdown of the peers that say that they run on a node. Those that are leaving already stay
// as they announced themselves, and those that are silent are known to be. With an error some may have been announced;
// a repeat does the rest.
func (c *Coordinator) DrainNode(ctx context.Context, n NodeNotice) (NodeDrain, error) {
	metadata, err := c.checkNotice(&n)
	if err != nil || n.Intent == "" {
		return NodeDrain{}, err
	}
	q := PeerQuery{
		Page: model.Page{Limit: maxNodePeers}, Group: n.Group, Labels: map[string]string{nodeLabel: n.Node},
		Status: []model.Status{model.StatusHealthy, model.StatusUnknown},
	}
	found, err := c.Peers(q)
	if err == nil && found.Total == 0 && n.InstanceID != "" { // the handler's queue mode may not know the node's name
		q.Labels = map[string]string{"ec2_instance_id": n.InstanceID}
		found, err = c.Peers(q)
	}
	if err != nil {
		return NodeDrain{}, err
	}
	replies := make([]ShutdownReply, len(found.Items))
	all, committing := errgroup.WithContext(ctx) // where one cannot be committed, the others need not wait to find out
	all.SetLimit(nodeCommits)
	for i := range found.Items {
		all.Go(func() (err error) {
			replies[i], err = c.Shutdown(committing, announcement(&n, &found.Items[i], metadata))
			return err
		})
	}
	if err := all.Wait(); err != nil {
		return NodeDrain{}, err
	}
	out := NodeDrain{Total: found.Total, More: found.NextCursor != ""}
	for i := range replies {
		if replies[i].Outcome != model.OutcomeIgnoredStale { // another process has taken its place meanwhile
			out.Drained = append(out.Drained, replies[i].Notification)
		}
	}
	c.opts.Logger.Info("node termination announced", "node", n.Node, "kind", n.Kind, "intent", n.Intent,
		"window", n.Window.String(),
		"drained", len(out.Drained), "total", out.Total, "more", out.More)
	return out, nil
}

// checkNotice bounds the window, and answers the metadata of the announcements.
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

func announcement(n *NodeNotice, p *Peer, metadata json.RawMessage) model.Shutdown {
	a := model.Shutdown{
		Group: p.Group, InstanceID: p.InstanceID, Incarnation: p.Incarnation, Intent: n.Intent,
		DrainTimeout: n.Window, HasDrainTimeout: true, Metadata: metadata, OnBehalf: true,
	}
	if p.LastHeartbeat != nil {
		a.InFlightCount = p.LastHeartbeat.InFlightCount
	}
	return a
}
