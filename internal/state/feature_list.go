package state

// registerFeatures lists what this version stores and the baseline lacks. A release empties the list. The names are
// stored, so they must never change.
//
// Call addWarning for a feature, unless the baseline would lose data, leak it, or run work twice. Only then call
// addBlocker, because the baseline's replicas exit on such a store, even in the middle of a rollback.
func (s *State) registerFeatures() {
	addWarning(&s.Outages.Table, "stalled-outages",
		"It ends the incident of work that is failing, behind or stalled, and does not page for that work again. "+
			"Watch `coordsvc alarms` until the work is repaired.",
		func(o *Outage) bool { return o.Cause == Stalled })
	addWarning(&s.Outages.Table, "measured-stops",
		"It counts an open outage from its beginning, so the group's reliability has its earlier stops twice.",
		func(o *Outage) bool { return o.LacksWorker() && o.CountedTo.After(o.Since) })
	addWarning(&s.RolloutLogs, "completions",
		"It adds the trouble that has followed a complete rollout to that rollout's duration, gaps and crashes.",
		func(l *RolloutLog) bool { return l.Completion != nil })
}
