package state

// registerFeatures lists what this version stores and the baseline lacks. A release empties the list. The names are
// stored, so they must never change.
//
// Call addWarning for a feature, unless the baseline would lose data, leak it, or run work twice. Only then call
// addBlocker, because the baseline's replicas exit on such a store, even in the middle of a rollback.
func (s *State) registerFeatures() {
	addWarning(&s.Incidents.Table, "open-incidents",
		"It knows neither incidents nor their keys, so the alert of an open incident stays open at your pager, and its "+
			"alarms may page again. Resolve such an alert by hand.",
		(*Incident).IsOpen)
	addWarning(&s.Workloads.Table, "declared-jobs",
		"It doesn't know a workload's jobs, and takes their periods from their runs. Delete those that have never run "+
			"from the workload first.",
		func(w *Workload) bool { return len(w.Jobs) > 0 })
	addWarning(&s.Workloads.Table, "max-behind", "It doesn't know max_behind, so a growing lag raises no alarm.",
		func(w *Workload) bool { return w.MaxBehind > 0 })
	addWarning(&s.Webhooks.Table, "webhook-group-patterns",
		"It sends a team's webhook only the events of the groups that the webhook names. Let the team add its "+
			"groups by name, beside the pattern.",
		func(w *Webhook) bool { return len(w.GroupPatterns) > 0 })
}
