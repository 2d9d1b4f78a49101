package state

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

// These constants estimate the memory that a record and its index keys use. They serve to compare groups, while the
// total comes from the Go runtime.
const (
	plainBytes = 1 << 10
	peerBytes  = 3 << 10
	// connectionBytes is the memory for the open connections of a healthy placed worker.
	connectionBytes = 48 << 10
	// nameBytes is the memory for one subscription or label in a record's list.
	nameBytes   = 256
	orphanBytes = 640
	// SubscriptionBytes is the total memory for a subscription that is declared and runs on a placed worker.
	SubscriptionBytes = nameBytes + plainBytes + nameBytes
)

// jobRunBytes is the memory of one ended run in a job's record.
const jobRunBytes = 300

// plusRecord adds the resources that a record uses in its group.
func (b costs) plusRecord(record any) costs {
	const memory = model.ResourceMemory
	switch r := record.(type) {
	case *Peer:
		if r.removable() {
			b = b.plus(r.Group, model.ResourceEndedPeers, 1)
		}
		return b.plus(r.Group, model.ResourcePeers, 1).plus(r.Group, memory, r.memory())
	case *Placement:
		return b.plus(r.Group, memory, plainBytes)
	case *Claim:
		return b.plus(r.Group, memory, plainBytes)
	case *CrashStreak:
		return b.plus(r.Group, memory, plainBytes)
	case *Outage:
		return b.plus(r.Group, memory, plainBytes)
	case *Job:
		return b.plus(r.Group, memory, plainBytes+len(r.Runs)*jobRunBytes)
	case *RefusedMessage:
		return b.plus(r.Group, memory, plainBytes)
	case *Assignment:
		return b.plus(r.Group, memory, plainBytes+nameBytes*len(r.Subscriptions))
	case *Workload:
		return b.withNames(r.Group, ranges.Count(r.Subscriptions)+len(r.Jobs))
	case *Offer:
		return b.withNames(r.Group, ranges.Count(r.CanServe))
	case *Member:
		return b.withNames(r.Group, 1).plus(r.Group, memory, len(r.Config))
	case *Checkpoint:
		return b.plus(r.Group, model.ResourceCheckpoints, 1).plus(r.Group, memory, r.bytes())
	case *FormerCheckpoint:
		return b.plus(r.Group, memory, r.bytes())
	case *Election:
		return b.plus(r.Group, model.ResourceElections, 1).plus(r.Group, memory, plainBytes)
	case *Silence:
		if r.Over {
			b = b.plus(r.Group, model.ResourceEndedSilences, 1)
		}
		return b.plus(r.Group, model.ResourceSilences, 1)
	case *Webhook:
		if r.Farewell == nil {
			return b.plus(r.Owner(), model.ResourceWebhooks, 1)
		}
	case *Delivery:
		if r.Owner != "" {
			return b.plus(r.Owner, memory, plainBytes+len(r.Event)+len(r.Sent))
		}
	case *PastEpisode:
		b = b.plus(r.Group, model.ResourcePastOrphans, len(r.Episode.Orphans))
		return b.plus(r.Group, model.ResourceEpisodes, 1)
	case *Incident:
		if r.isOver() {
			return b.plus(r.Group, model.ResourceIncidents, 1).plus(r.Group, model.ResourceIncidentBytes, r.size())
		}
	case *AuditRecord:
		return b.plus(r.Group, model.ResourceAudit, 1).plus(r.Group, model.ResourceAuditBytes, r.size())
	case *EntryEvents:
		for i := range r.Events {
			e := &r.Events[i]
			b = b.plus(e.Group, model.ResourceEvents, 1).plus(e.Group, model.ResourceEventBytes, len(e.JSON))
		}
	case *EntryRunSets:
		for i := range r.Sets {
			b = b.plus(r.Sets[i].Group, model.ResourceWatchedRuns, len(r.Sets[i].Subscriptions))
		}
	case *EntryRuns:
		for i := range r.Runs {
			b = b.plus(r.Runs[i].Group, model.ResourceRuns, 1)
		}
	}
	return b
}

func (b costs) withNames(group string, n int) costs {
	return b.plus(group, model.ResourceNames, n).plus(group, model.ResourceMemory, n*nameBytes)
}

func (p *Peer) memory() int {
	size := peerBytes + nameBytes*(len(p.Serves)+len(p.Labels))
	if p.Placement != nil && !p.Gone() {
		size += connectionBytes
	}
	if p.Episode != nil {
		size += orphanBytes * len(p.Episode.Orphans)
	}
	return size
}

func (c *Checkpoint) bytes() int {
	const stepBytes = 400
	if c.StoredStep == nil {
		return nameBytes + len(c.Value)
	}
	return nameBytes + len(c.Value) + stepBytes + len(c.StoredStep.Error)
}

func (f *FormerCheckpoint) bytes() int { return 2*nameBytes + len(f.Value) }
