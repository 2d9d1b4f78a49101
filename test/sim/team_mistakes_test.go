package sim

// teamMistakes each take the absence of news for good news, or report a wrong time. The random teams must catch them.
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
		"dismiss_after hides the loss of a group", "rules/outages/dismiss_after.go",
		"hasCrashed(o.Peer) && !hasHealthyPeer(d, o.Group)", "false",
	},
	{
		"any waiting heartbeats excuse a silent worker", "monitor/backlog.go",
		"return isNew || arrived", "return true || isNew || arrived",
	},
	{
		"suspended detection raises no alarm", "rules/notify/suspension.go",
		"r.Raised = r.Length >= SuspendedAfter", "",
	},
	{"a crash loop ends after a fixed time", "rules/peers/crash_loop_end.go", "2*streak.LongestPause+", ""},
	{
		"only a subscription has a crash loop", "rules/peers/crash_loop.go",
		"mayBeDismissed) &&", "mayBeDismissed) && false &&",
	},
	{
		"an idle old worker holds up a rollout", "rules/deploys/verdict.go",
		"!= nil {\n\t\treturn false", "!= nil || len(j.s.Peers.VersionsIn(j.Group)) > 1 {\n\t\treturn false",
	},
	{
		"dismiss_after ends the alarm of a group without work", "rules/outages/dismiss_after.go",
		" && !s.HasWork(group)", " && false",
	},
	{"a minute of life proves success", "state/peer_crashes.go", "2*c.LongestRun", "0"},
	{"outages do not add up", "rules/outages/review.go", "case r.keepsStopping():", "case false:"},
	{"too few workers raise no alarm", "rules/outages/staffing.go", "d.Staff(group) < *needed", "false"},
	{"a job raises no alarm", "rules/outages/review.go", `job.Trouble != "" &&`, "false &&"},
	{
		"a crash counts from its timeout", "state/run_spans.go",
		"model.Earlier(s.EndedAt, cmp.Or(s.HeardAt, s.EndedAt))", "cmp.Or(s.HeardAt, s.EndedAt.Add(15*time.Second))",
	},
	{"a broken chat raises no alarm", "rules/order.go", "		notify.AnnounceBrokenWebhooks,\n", ""},
}

// rolloutMistakes end a watched rollout without evidence. The coordinator's stories must catch them.
var rolloutMistakes = []mistake{
	{
		"a rollout is undone although work is missing", "rules/deploys/verdict.go",
		" && j.allWorkRuns() && j.s.Peers.Other", " && j.s.Peers.Other",
	},
	{"a rollout is abandoned in a grace period", "rules/deploys/rollout.go", " || d.Now.Before(d.QuietUntil)", ""},
}
