package state

import (
	"slices"
	"strings"
)

// Release is the commit of a released version.
type Release string

const (
	// Baseline is the newest release, and the only one that a store can be rolled back to.
	Baseline Release = "19255823"
	// Later stands for the versions after Baseline.
	Later Release = "after " + Baseline
)

// inBaseline reports whether a stored feature is as old as Baseline. Such a feature needs no record any more, because
// every version that may open the store has it.
func (f Feature) inBaseline() bool {
	earlier := []string{"e4b7771", "3a8643e", "c0572bf", "523d3a9", "219b78f"}
	return slices.Contains(earlier, strings.TrimPrefix(string(f.Since), "after "))
}

// registerFeatures calls addFeature for each feature whose records Baseline would reject or lose. The names are stored,
// so they must never change.
func (s *State) registerFeatures() {
	addFeature(&s.Credentials.Table, Feature{
		Name: "trust_email in the token file", Since: Later, Effect: "It does not start.",
		Remedy: "Remove trust_email from the token file just before the rollback. That release always trusts an address.",
	}, func(c *Credential) bool { return c.TrustsEmail })
	addFeature(&s.Peers.Table, Feature{
		Name: "replacements", Since: Later,
		Effect: "It takes them for ordinary workers, so they never hand their work back.",
		Remedy: "Start the ordinary workers, or drain the replacements.",
	}, func(p *Peer) bool { return len(p.runsAsReplacement()) > 0 })
	addFeature(&s.Webhooks.Table, Feature{
		Name: "names of webhooks", Since: Later,
		Effect: "It forgets them, so coordsvc apply adds those webhooks a second time after the next upgrade.",
		Remedy: "After that upgrade, give them their names again with webhook set --name.",
	}, func(w *Webhook) bool { return w.Name != "" && !w.Deleted })
	addFeature(&s.Jobs.Table, Feature{
		Name: "jobs", Since: Later, Effect: "It pages after each good run, and notices no missed one until then.",
		Remedy: "Set alert_after above the period of each job.",
	}, func(*Job) bool { return true })
	addFeature(&s.Workloads.Table, Feature{
		Name: "min_workers", Since: Later, Effect: "It raises no alarm for a group with too few workers.",
		Remedy: "Remove min_workers from the workloads, and count their workers in your monitoring.",
	}, func(w *Workload) bool { return w.MinWorkers != nil && !w.ScalesToZero() })
}
