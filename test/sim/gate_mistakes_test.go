package sim

// gateMistakes are in every layer from the rules to the Go package. The tests of the changed package must catch each,
// or else the simulation with the 32 seeds of `make test`.
var gateMistakes = []mistake{
	{"a replaced process gets no time to stop", "rules/placement/lost_owner.go", "if timedOut {", "if true {"},
	{"an old epoch ends the holder's new term", "rules/elections/election.go", ", e.Epoch != epoch:", ":"},
	{
		"a changed claim wakes no held heartbeat", "state/takeover_claim.go",
		"d.changedReplies = append(d.changedReplies, Name(c.Group, c.Holder))", "",
	},
	{"each run of one round is a setback", "choice/calm.go", "if sameRound ||", "if sameRound && false ||"},
	{"a new leader times no lease", "monitor/monitor.go", "m.Leases.Start(name, e.TTL)", "_ = name"},
	{"a pause of the leader makes closed connections crashes", "monitor/monitor.go", "m.disconnects.Reset() //", "//"},
	{"a field is read from its neighbour", "api/workloads.go", "b.ReportWithinSeconds, 0", "b.ReturnWithinSeconds, 0"},
	{"the fast reply omits what is lost", "api/heartbeat_reply.go", " + len(reply.Lost)", ""},
	{
		"a write in doubt counts as not done", "ledger/ledger.go",
		"others have followed.\n", "others have followed.\nif err != nil {\nreturn true, err\n}\n",
	},
	{"a restore keeps the target's other records", "ledger/copy.go", "old[key] = nil", "_ = key"},
	{
		"a lease counts from the answer", "../client/election.go",
		"e.set(leading.epoch, sent)", "e.set(leading.epoch, sent.Add(time.Since(sent)))",
	},
	{"a cut-off worker counts from the answer", "../client/beat.go", "AnsweredAt = x.sent", "AnsweredAt = time.Now()"},
}
