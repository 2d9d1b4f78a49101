package state

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Release is the commit of a released version.
type Release string

// Each release is named after its store format.
const (
	Format1 Release = "4dae72d"
	Format2 Release = "e4b7771"
	Format3 Release = "3a8643e"
	Format4 Release = "c0572bf"
	Format5 Release = "523d3a9"
	Format6 Release = "219b78f"
	// Later stands for the versions after the newest release.
	Later Release = "after 219b78f"
)

// Releases returns the releases, the oldest first.
func Releases() []Release { return []Release{Format1, Format2, Format3, Format4, Format5, Format6} }

// Has reports whether a release has a feature. A feature of an unknown release is newer than all.
func (r Release) Has(f Feature) bool {
	since := slices.Index(Releases(), f.Since)
	return since >= 0 && since <= slices.Index(Releases(), r)
}

// Encryption is the name of the feature for encrypted records. A reader without the key cannot see which other features
// those records use.
const Encryption = "encryption"

// CheckpointsFeature is the name of the feature for checkpoints. Step handlers stop working on a release that lacks it.
const CheckpointsFeature = "checkpoints"

// registerFeatures registers every feature that can be detected from the stored records. The names are stored, so they
// must never change.
func (s *State) registerFeatures() {
	s.registerPlacementFeatures()
	addFeature(&s.Peers.Table, Feature{
		"orphans of dropped subscriptions", Format2, "It does not resolve them when their peer serves them again.",
		"Have them taken over, or dismiss them.",
	}, hasDroppedOrphan)
	addFeature(&s.Webhooks.Table, Feature{
		"webhooks for Slack, Teams or PagerDuty", Format3,
		"It sends them raw events, which they refuse. It then erases their format and routing key for good.",
		"Delete them, and create them again after the next upgrade.",
	}, func(w *Webhook) bool { return w.Format != "" && !w.Deleted })
	addFeatureForRecord(&s.Secrets.Table, keyCheck, Feature{
		Encryption, Format3, "It does not start.",
		`Put the line "none" first in --secret-key-file. Wait until the leader logs key=none, and remove the setting.`,
	})
	addFeature(&s.Credentials.Table, Feature{
		"ServiceAccounts", Format3, "It does not start.",
		"Give those callers tokens, and remove service_accounts from the token file.",
	}, func(c *Credential) bool { return c.Kind == "service_account" })
	addFeature(&s.Credentials.Table, Feature{
		"tokens with an expiry or a rate limit", Format3, "It does not start.",
		"Remove expires_at and rate_limit from the token file.",
	}, func(c *Credential) bool { return c.Kind == "token" && (c.ExpiresAt != "" || c.RateLimit != "") })
	addFeature(&s.Credentials.Table, Feature{
		"tokens with group patterns or the scope members", Format4, "It does not start.",
		"In the token file, replace group_patterns by groups, and the scope members by operator.",
	}, func(c *Credential) bool { return len(c.GroupPatterns) > 0 || c.Scope == "members" })
	addFeature(&s.Credentials.Table, Feature{
		"single sign-on", Format4, "It does not start.",
		"Give those callers tokens. Remove identities from the token file, and the --oidc settings.",
	}, func(c *Credential) bool { return c.Kind == "identity" })
	addFeature(&s.Credentials.Table, Feature{
		"rights that add up", Format5, "It does not start.",
		"Remove rights_add_up from the token file, and keep one of any identities with equal claims.",
	}, func(c *Credential) bool { return c.RightsAddUp })
	addFeature(&s.Webhooks.Table, Feature{
		"teams' webhooks", Format4,
		"It also sends them the service's own events, and webhook.disabled has other teams' URLs.",
		"Delete them, and let the teams create them again after the next upgrade.",
	}, func(w *Webhook) bool { return w.OfTeam && !w.Deleted })
	s.registerWebhookFeatures()
	addFeatureForRecord(&s.JournalCuts.Table, journalCutName, Feature{
		"a journal that is trimmed by group", Format4,
		"A stream that resumes at an old event may miss events without a gap. Let it read the lists again.", "",
	})
}

func (s *State) registerWebhookFeatures() {
	addFeature(&s.Webhooks.Table, Feature{
		"webhooks with a template", Format6,
		"It sends them nothing, and erases their template. Set that again after the next upgrade.", "",
	}, func(w *Webhook) bool { return w.Format == FormatTemplate && !w.Deleted })
	addFeature(&s.Webhooks.Table, Feature{
		"a dead man's switch", Format6, "It sends no pings, so that monitor raises its alarm.", "",
	}, func(w *Webhook) bool { return w.Format == FormatPing && !w.Deleted })
	addFeature(&s.Webhooks.Table, Feature{
		"webhooks with reminders or a concurrency", Format6, "It ignores these settings, and may erase them.", "",
	}, func(w *Webhook) bool { return (w.RemindEvery > 0 || w.Concurrency > 0) && !w.Deleted })
	addFeature(&s.Deliveries.Table, Feature{
		"a second PagerDuty incident for a group that is down", Format6,
		"It does not resolve that incident, whose dedup_key ends with /down. Resolve it by hand.", "",
	}, func(r *Delivery) bool { return r.Escalated })
}

func (s *State) registerPlacementFeatures() {
	addFeature(&s.Peers.Table, Feature{
		"placed workers", Format2, "It ignores can_serve, so they get no work.",
		"Move them back to claims: see docs/integrate/claims.md.",
	}, (*Peer).Placed)
	addFeature(&s.Workloads.Table, Feature{
		"workloads", Format2, "It keeps their records, but raises no alarm for their subscriptions.", "",
	}, always)
	addFeature(&s.Members.Table, Feature{
		"members", Format3, "It does not run them.",
		"Put their names into the workload, give the workers their configs, and run `coordsvc workload remove`.",
	}, always)
	addFeature(&s.Offers.Table, Feature{
		"workers with an open range", Format3,
		"It refuses their heartbeats with 422, so they turn stale, and new ones exit.",
		"Deploy them with names or closed ranges instead of {..}.",
	}, func(o *Offer) bool { return len(o.Prefixes) > 0 })
	addFeature(&s.Peers.Table, Feature{
		"cordons", Format3, "It forgets them, and gives those workers subscriptions.",
		"Stop those workers, or uncordon them.",
	}, func(p *Peer) bool { return p.Cordoned() && p.Placed() })
	addFeature(&s.Workloads.Table, Feature{
		"report_within", Format3, "It finds no handler that hangs.", "",
	}, func(w *Workload) bool { return w.ReportWithin > 0 })
	addFeature(&s.Placements.Table, Feature{
		"pins", Format3, "It forgets them, so balancing may move those subscriptions.", "",
	}, func(x *Placement) bool { return x.PinnedTo != "" })
	addFeature(&s.Placements.Table, Feature{
		"weights", Format3, "It balances by the number of subscriptions.", "",
	}, func(x *Placement) bool { return x.StoredWeight != 0 })
	addFeature(&s.Checkpoints.Table, Feature{
		CheckpointsFeature, Format4,
		"It keeps their records, but neither stores new ones nor passes any on. A step that moves stops until the " +
			"next upgrade, and then repeats its work since the rollback.", "",
	}, always)
	addFeature(&s.Workloads.Table, Feature{
		"keep_removed", Format5, "A member that it removes loses its checkpoint and its pause for good.", "",
	}, func(w *Workload) bool { return w.KeepRemoved > 0 })
	addFeature(&s.Workloads.Table, Feature{
		"dismiss_after", Format6, "It dismisses no orphans by itself, and may erase the setting.", "",
	}, func(w *Workload) bool { return w.DismissAfter > 0 })
	addFeature(&s.Workloads.Table, Feature{
		"shared_subscriptions, heartbeat_timeout or stuck_after in a workload", Later,
		"It ignores these settings, and may erase them. Put them into the service's file, under groups.", "",
	}, func(w *Workload) bool { return w.TeamSettings != model.TeamSettings{} })
	addFeature(&s.Peers.Table, Feature{
		"staged starts", Format3, "Handlers load only after the old owner has stopped.", "",
	}, func(p *Peer) bool { return p.Placed() && p.Placement.Prepares })
}

func hasDroppedOrphan(p *Peer) bool {
	if p.Episode == nil {
		return false
	}
	for o := range p.Episode.Open() {
		if p.Episode.CauseOf(o) == model.CauseDropped {
			return true
		}
	}
	return false
}
