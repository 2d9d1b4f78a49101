package cli

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAgentCommand_WhatTheAgentWatchesMayComeFromTheEnvironment(t *testing.T) {
	run := []string{"agent", "--server", "http://127.0.0.1:1", "--instance-id", "w1"}
	for _, c := range []struct {
		environ, flags []string
		want           string
	}{
		{
			[]string{"COORDSVC_AGENT_WATCH_PREEMPTION=aws, ibm"},
			nil,
			`--watch-preemption: "ibm" is none of aws, gcp and azure`,
		},
		{[]string{"COORDSVC_AGENT_WATCH_PREEMPTION=ibm"}, []string{"--watch-preemption", "sun"}, `"sun" is none of`},
		{
			[]string{"COORDSVC_AGENT_WATCH_PREEMPTION=gcp", "COORDSVC_AGENT_DRAIN_ON_REBALANCE=true"},
			nil,
			"--drain-on-rebalance is set without --watch-preemption aws",
		},
		{
			[]string{"COORDSVC_AGENT_DRAIN_ON_REBALANCE=maybe"},
			nil,
			`COORDSVC_AGENT_DRAIN_ON_REBALANCE: "maybe" is neither true nor false`,
		},
		{
			[]string{"COORDSVC_AGENT_PREEMPTION_ENDPOINT=127.0.0.1:1", "COORDSVC_AGENT_WATCH_PREEMPTION=aws"},
			nil,
			`--preemption-endpoint: "127.0.0.1:1" is not a URL`,
		},
		{
			[]string{"COORDSVC_AGENT_PREEMPTION_ENDPOINT=http://127.0.0.1:1"},
			nil,
			"--preemption-endpoint is set without --watch-preemption",
		},
	} {
		code, _, errOut := execute(t, c.environ, slices.Concat(run, c.flags, []string{"--", "true"})...)
		assert.Equal(t, exitUsage, code, "%v", c.environ)
		assert.Contains(t, errOut, c.want)
	}
}

func TestAgentAndHeartbeatIgnoreSpaceAroundTokenAndListedNames(t *testing.T) {
	s := newFakeService(t, answer{status: 200, body: `{"outcome": "accepted", "heartbeat_timeout_seconds": 15}`})
	for _, args := range [][]string{
		{"heartbeat", "--server", s.URL, "--instance-id", "w1"},
		{"agent", "--server", s.URL, "--instance-id", "w1", "--subscriptions", "invoices, shipping,", "--", "true"},
	} {
		code, _, errOut := execute(t, []string{"COORDSVC_TOKEN=abc\n"}, args...)
		require.Equal(t, exitOK, code, errOut)
	}
	s.Close()
	require.Greater(t, len(s.bodies), 1)
	assert.Equal(t, []any{"invoices", "shipping"}, s.bodies[1]["subscriptions"])
}
