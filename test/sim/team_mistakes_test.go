package sim

// teamMistakes each take the absence of news for good news. The random teams must catch them.
var teamMistakes = []mistake{
	{
		"a quiet worker works for ever", "state/peer.go",
		"(p.Status == model.StatusDraining || p.Overdue) && p.Drain.StoppedAt.IsZero()", "p.Leaving()",
	},
	{
		"a second notification ends an alarm", "rules/peers/shutdown.go",
		"drain.StoppedAt = stoppedBefore(old, n)", "_ = stoppedBefore",
	},
	{
		"dismiss_after hides the loss of a group", "rules/peers/dismiss_after.go",
		"crashed && !hasHealthyPeer(d, p.Group)", "crashed && false",
	},
	{
		"any waiting heartbeats excuse a silent worker", "monitor/backlog.go",
		"return isNew || arrived", "return true || isNew || arrived",
	},
	{
		"suspended detection raises no alarm", "rules/notify/suspension.go",
		"r.Raised = r.Length >= SuspendedAfter", "",
	},
	{"a broken chat raises no alarm", "rules/order.go", "		notify.AnnounceBrokenWebhooks,\n", ""},
}
