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
	{"a crash loop ends after a fixed time", "rules/peers/crash_loop_end.go", "2*streak.LongestPause+", ""},
	{
		"only a subscription has a crash loop", "rules/peers/crash_loop.go",
		"mayBeDismissed) &&", "mayBeDismissed) && false &&",
	},
	{
		"an idle old worker holds up a rollout", "rules/peers/verdict.go",
		"time.Time{}) {\n\t\treturn false", "time.Time{}) || len(versionsOf(j.s, j.Group)) > 1 {\n\t\treturn false",
	},
	{
		"dismiss_after ends the alarm of a group without work", "rules/peers/dismiss_after.go",
		" && !s.HasWork(group)", " && false",
	},
	{"a minute of life proves success", "state/peer_crashes.go", "2*c.LongestRun", "0"},
	{"outages do not add up", "rules/peers/alarm.go", "	a.findFlapping(p)\n", ""},
	{"too few workers raise no alarm", "rules/peers/staffing.go", "d.Staff(group) < *needed", "false"},
	{"a job raises no alarm", "rules/peers/alarm.go", "			a.findJobs()\n", ""},
	{"a broken chat raises no alarm", "rules/order.go", "		notify.AnnounceBrokenWebhooks,\n", ""},
}

// rolloutMistakes end a watched rollout without evidence. The coordinator's stories must catch them.
var rolloutMistakes = []mistake{
	{
		"a rollout is undone although work is missing", "rules/peers/verdict.go",
		" && j.allWorkRuns() && others", " && others",
	},
	{"a rollout is abandoned in a grace period", "rules/peers/rollout.go", " || d.Now.Before(d.QuietUntil)", ""},
}
