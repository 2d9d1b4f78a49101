package model

import (
	"slices"
	"time"
)

const day = 24 * time.Hour

// MaxJobPeriod allows for a monthly job.
const MaxJobPeriod = 40 * day

// MinTeamTimeout keeps a team from flooding the service with heartbeats.
const MinTeamTimeout = 5 * time.Second

// groupSettings has every setting of a group, in the order of a workload's file.
func groupSettings() []GroupSetting {
	return []GroupSetting{
		{
			Key: "alert_after", Help: "how long a subscription may go without a worker before its alarm",
			Field: func(w *Workload) any { return &w.AlertAfter }, Range: Range{Least: time.Second, Most: MaxJobPeriod},
		},
		{
			Key: "start_within", Help: "how long a start may take", OnlyPlaced: true,
			Field: func(w *Workload) any { return &w.StartWithin }, Range: Range{Least: time.Second, Most: day},
		},
		{
			Key: "return_within", Help: "how long work waits for a worker with the same id", OnlyPlaced: true,
			Field: func(w *Workload) any { return &w.ReturnWithin }, Range: Range{Most: day},
		},
		{
			Key: "report_within", Help: "how long a handler may go without a report; 0s: only steps have a limit",
			Field: func(w *Workload) any { return &w.ReportWithin }, Range: Range{Most: day, CanBeOff: true},
			OnlyPlaced: true,
		},
		{
			Key: "keep_removed", Help: "how long a removed member's checkpoint is kept for its return",
			Field: func(w *Workload) any { return &w.KeepRemoved }, Range: Range{Most: FormerKeptFor}, OnlyPlaced: true,
		},
		{
			Key: "dismiss_after", Help: "how long an undeclared orphan stays open; 0s: until it is resolved",
			Field: func(w *Workload) any { return &w.DismissAfter }, Range: Range{Most: 30 * day, CanBeOff: true},
		},
		{
			Key: "max_behind", Help: "how far a subscription may lag without catching up; 0s: no limit",
			Field: func(w *Workload) any { return &w.MaxBehind }, Range: Range{Most: 30 * day, CanBeOff: true},
		},
		{
			Key: "stable_for", Help: "how long a version must last for its rollout to be complete",
			Field: func(w *Workload) any { return &w.StableFor }, Range: Range{Least: time.Second, Most: time.Hour},
		},
		{
			Key: "min_workers", Help: "how many workers the group needs; 0: it scales to zero",
			Field: func(w *Workload) any { return &w.MinWorkers }, Range: Range{MostCount: 1_000_000},
		},
		{
			Key: "shared_subscriptions", Help: "true: several workers may report one subscription, as of one queue",
			Field: func(w *Workload) any { return &w.Shared }, OnlyWatched: true,
			Service: &ServiceSetting{Help: "Lets several healthy workers run one subscription without a conflict."},
		},
		{
			Key: "heartbeat_timeout", Help: "how long until a silent worker is stale; null: the service's setting",
			Field: func(w *Workload) any { return &w.HeartbeatTimeout }, Range: Range{Least: MinTeamTimeout, Most: day},
			Service: &ServiceSetting{
				Help: "How long a worker may send no heartbeat before it is stale.", HasFlag: true,
				Least: 100 * time.Millisecond,
			},
		},
		{
			Key:   "disconnect_timeout",
			Field: func(w *Workload) any { return &w.DisconnectTimeout },
			// Connections that break within one second are evaluated together.
			Range: Range{Least: time.Second, Most: time.Minute, CanBeOff: true},
			Service: &ServiceSetting{
				Help:    "How long a worker has to reconnect. Unless you set it, a direct connection gets only 1s.",
				HasFlag: true,
			},
		},
		{
			Key: "stuck_after", Help: "how long work may make no progress, or off; null: the service's setting",
			Field: func(w *Workload) any { return &w.StuckAfter },
			Range: Range{Least: time.Second, Most: 7 * day, CanBeOff: true},
			Service: &ServiceSetting{
				Help: "Time without progress until a worker is stuck, or a subscription is stalled.", HasFlag: true,
			},
		},
		{
			Key: "place", Help: "false: only watch the workers", OnlyPlaced: true,
			Field: func(w *Workload) any { return opposite{&w.WatchOnly} },
		},
		{
			Key: "when_cut_off", Help: "or stop, if a worker cannot reach coordsvc", OnlyPlaced: true,
			Field: func(w *Workload) any { return choice{&w.StopWhenCutOff, WhenCutOff(false), WhenCutOff(true)} },
		},
		{
			Key: "logs_url", Help: "links each run to its logs: https://logs.example/?pod={instance_id}&from={from_ms}",
			Field: func(w *Workload) any { return &w.LogsURL }, problem: logsURLProblem,
		},
	}
}

// WorkloadSettings lists the settings that a workload can have.
func WorkloadSettings() []GroupSetting {
	return slices.DeleteFunc(groupSettings(), func(s GroupSetting) bool { return s.Help == "" })
}

// ServiceSettings lists the settings that the service's configuration can have for a group.
func ServiceSettings() []GroupSetting {
	return slices.DeleteFunc(groupSettings(), func(s GroupSetting) bool { return s.Service == nil })
}
