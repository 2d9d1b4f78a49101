package sim

// gateMistakes are in every layer from the rules to the Go package. The tests of the changed package must catch each,
// or else those of the rules, or the simulation with the 32 seeds of `go test`.
var gateMistakes = []mistake{
	{"a replaced process gets no time to stop", "rules/placement/lost_owner.go", "if timedOut {", "if true {"},
	{"an old epoch ends the holder's new term", "rules/elections/election.go", ", e.Epoch != epoch:", ":"},
	{
		"a changed claim wakes no held heartbeat", "state/takeover_claim.go",
		"d.changedReplies = append(d.changedReplies, Name(c.Group, c.Holder))", "",
	},
	{"each run of one round is a setback", "rules/choice/calm.go", "if sameRound ||", "if sameRound && false ||"},
	{"a new leader times no lease", "monitor/monitor.go", "m.Leases.Start(name, e.TTL)", "_ = name"},
	{"a pause of the leader makes closed connections crashes", "monitor/monitor.go", "m.disconnects.Reset() //", "//"},
	{"a field is read from its neighbour", "model/settings_table.go", "&w.ReportWithin", "&w.ReturnWithin"},
	{
		"the reply omits an empty list", "api/heartbeat_reply.go",
		"if reply.List != nil {", "if reply.List != nil && len(reply.List.Grants) > 0 {",
	},
	{
		"a write in doubt counts as not done", "ledger/ledger.go",
		"another leader took over.\n", "another leader took confirmClaimEnded.\nif err != nil {\nreturn true, err\n}\n",
	},
	{"a restore keeps the target's other records", "ledger/copy.go", "old[key] = nil", "_ = key"},
	{
		"a lease counts from the answer", "../client/election.go",
		"e.setTerm(leading.epoch, sent)", "e.setTerm(leading.epoch, sent.Add(time.Since(sent)))",
	},
	{"a cut-off worker counts from the answer", "../client/beat.go", "AnsweredAt = x.sent", "AnsweredAt = time.Now()"},
	{
		"a reset of a lifeline is a crash", "cluster/lifeline.go",
		"errors.Is(err, io.EOF)", "errors.Is(err, io.EOF) || err != nil",
	},
	{"a local proxy's lifeline is direct", "api/lifelines.go", " && r.Body.LocalPort == int(socket.Port())", ""},
	{
		"a killed worker conflicts with its successor", "rules/peers/conflict.go",
		"longestOverlap(d, &c) >= r.Timeout(d, c.Group)", "true",
	},
	{"a stale worker has not crashed", "rules/peers/crash_loop.go", "countedAtTimeout(d, p)\n", "nil\n"},
	{
		"stalled subscriptions count as working", "state/row.go",
		"+ t[RowHandingOver]", "+ t[RowHandingOver] + t[RowStalled]",
	},

	// Checkpoints
	{"a receipt confirms later saves", "../client/checkpoint_outbox.go", "= receipt.Sequence", "= c.sequence"},
	{
		"a period counts from a step's end", "../client/step_results.go",
		"r.advanceSchedule(a.began)", "time.Now().Add(r.every)",
	},
	{"a refused flush succeeds", "../client/checkpoint.go", `&& c.refusal != ""`, "&& false"},
	{"an operator's value erases the schedule", "rules/placement/checkpoint.go", "next.SteppedAt = old.SteppedAt", ""},
	{
		"a token from before a restore saves",
		"rules/placement/checkpoint.go",
		" || token <= lastVoidTokenFor(&d.State, who)",
		"",
	},
	{
		"a save erases what it omits", "rules/placement/checkpoint.go",
		"c.Token = token\n", "c.Token = token\nif s.JSON == nil {\nc.Value = ``\n}\n",
	},
	{"a full quota refuses every save", "rules/placement/checkpoint.go", "(d, who.Group, old)", "(d, who.Group, nil)"},

	// Accounts
	{"one large request passes a quota", "rules/quota/admit.go", "l.Resource, group)+more >", "l.Resource, group) >="},
	{"a group above its quota cannot shrink", "rules/quota/admit.go", "case more <= 0:", ""},
	{"a trimmed group learns another's operator", "rules/quota/trim.go", `d.Actor = ""`, ""},
	{
		"a checkpoint's value costs no memory", "state/usage_costs.go",
		"1).plus(r.Group, memory, r.bytes()", "1).plus(r.Group, memory, nameBytes",
	},

	// Sign-on
	{
		"an identity admits every listed issuer", "auth/issuers/identities.go",
		"id.Issuer, s.opts.Provider.Issuer", "id.Issuer, auth.IssuerName(t.Issuer)",
	},
	{"any nonce finishes a login", "auth/issuers/signon.go", "t.Nonce != nonce", `t.Nonce == ""`},
	{
		"user info overrides the ID token", "auth/issuers/signon.go",
		"maps.Copy(all, t.claims)\n\tt.claims = all", "maps.Copy(t.claims, all)",
	},
	{"a session outlasts sign-on", "auth/issuers/identities.go", ` || s.opts.Provider.Issuer == ""`, ""},
}
