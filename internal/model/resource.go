package model

import (
	"cmp"
	"fmt"
)

// Resource is a limited resource that all groups share, such as memory or peer records. Its value is a label in
// metrics.
type Resource string

// When one of these resources is exhausted, requests for more are rejected.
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

// When one of these resources is exhausted, the oldest records are deleted.
const (
	ResourceEvents        Resource = "events"
	ResourceEventBytes    Resource = "event_bytes"
	ResourceRuns          Resource = "runs"
	ResourceWatchedRuns   Resource = "watched_runs"
	ResourceAudit         Resource = "audit"
	ResourceAuditBytes    Resource = "audit_bytes"
	ResourceIncidents     Resource = "incidents"
	ResourceIncidentBytes Resource = "incident_bytes"
	ResourceEndedPeers    Resource = "ended_peers"
	ResourceEndedSilences Resource = "ended_silences"
	ResourceEpisodes      Resource = "episodes"
	ResourcePastOrphans   Resource = "past_orphans"
)

// Label returns the resource's name in logs and metrics, which count watched runs and other runs together.
func (r Resource) Label() Resource {
	if r == ResourceWatchedRuns {
		return ResourceRuns
	}
	return r
}

// ResourceSeries stands for the series of the lag metric. Its usage is not tracked, because each scrape divides the
// limit among the groups anew.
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

// Quotas has the maximum that each group may use of each resource. It applies even while the resource has room.
type Quotas map[UsageKey]int

// QuotaError means that a group may not use more of a resource. It matches ErrLimit, and its text names no other group.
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
	// Fill is above 1 if the memory is low, and reaches 2 when the reserve is used up too. It can be negative.
	Fill float64
	// Limit is in bytes, or 0 for none.
	Limit int64
}

// IsLow reports whether the process uses more memory than it should.
func (m MemoryUse) IsLow() bool { return m.Fill > 1 }
