package service

import (
	"time"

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
