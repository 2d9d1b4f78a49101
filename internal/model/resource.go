package model

import (
	"cmp"
	"fmt"
)

// Resource is something that all groups share. Its text is a label in metrics.
type Resource string

// A group is refused more of these.
const (
	// ResourceMemory is an estimate in bytes.
	ResourceMemory Resource = "memory"
	ResourcePeers  Resource = "peers"
	// ResourceNames counts the subscriptions of workloads, members and different can_serve lists.
	ResourceNames       Resource = "names"
	ResourceCheckpoints Resource = "checkpoints"
	ResourceElections   Resource = "elections"
	ResourceSilences    Resource = "silences"
	ResourceWebhooks    Resource = "webhooks"
)

// A group loses its oldest of these.
const (
	ResourceEvents        Resource = "events"
	ResourceEventBytes    Resource = "event_bytes"
	ResourceRuns          Resource = "runs"
	ResourceWatchedRuns   Resource = "watched_runs"
	ResourceAudit         Resource = "audit"
	ResourceAuditBytes    Resource = "audit_bytes"
	ResourceEndedPeers    Resource = "ended_peers"
	ResourceEndedSilences Resource = "ended_silences"
	ResourceEpisodes      Resource = "episodes"
	ResourcePastOrphans   Resource = "past_orphans"
)

// Shown returns the resource's name in the log and the metrics, which know one kind of run.
func (r Resource) Label() Resource {
	if r == ResourceWatchedRuns {
		return ResourceRuns
	}
	return r
}

// ResourceSeries is the lag metric's. Its usage is not kept, because each scrape shares it anew.
const ResourceSeries Resource = "series"

// Noun is the resource's name in a sentence. Settings and metrics keep the API's older words.
func (r Resource) Noun() string {
	nouns := map[Resource]string{ResourcePeers: "workers", ResourceNames: "subscriptions"}
	return cmp.Or(nouns[r], string(r))
}

// QuotaResources returns the resources that a group can have a quota for.
func QuotaResources() []Resource {
	return []Resource{
		ResourceMemory, ResourcePeers, ResourceNames, ResourceCheckpoints, ResourceElections, ResourceSilences,
		ResourceWebhooks,
	}
}

// ShownResources returns the resources whose use the dashboard and the metrics show.
func ShownResources() []Resource {
	return append(QuotaResources(), ResourceEvents, ResourceRuns, ResourceAudit)
}

// UsageKey names a group's use of one resource. The group "" is the service itself.
type UsageKey struct {
	Group    string
	Resource Resource
}

// Quotas has the most that a group may use, even while its resource is not full.
type Quotas map[UsageKey]int

// QuotaError is an ErrLimit that refuses a group more of a resource. It names no other group.
type QuotaError struct {
	UsageKey

	Reason string
}

func (e *QuotaError) Error() string {
	if e.Group == "" {
		return fmt.Sprintf("%v: no more %s outside a group: %s", ErrLimit, e.Resource.Noun(), e.Reason)
	}
	return fmt.Sprintf("%v: no more %s for the group %s: %s", ErrLimit, e.Resource.Noun(), e.Group, e.Reason)
}

func (e *QuotaError) Unwrap() error { return ErrLimit }

// MemoryUse compares what the process needs with its limit.
type MemoryUse struct {
	// Fill is above 1 if the memory is short, and reaches 2 when its reserve is used up too.
	Fill float64
	// Limit is in bytes, or 0 for none.
	Limit int64
}

// Short reports whether the memory counts as full.
func (m MemoryUse) IsLow() bool { return m.Fill > 1 }
