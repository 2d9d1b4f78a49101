package model

import "time"

// WorkloadSetting describes one setting of a workload, for its file, the audit and the dashboard.
type WorkloadSetting struct {
	// Key is the name in a workload file. The API adds "_seconds" to that of a duration.
	Key string
	// Help is the comment in an example file.
	Help string
	// Value returns the setting's value in a workload: a time.Duration, a bool, a string, or a *time.Duration that is
	// nil if the service's default applies.
	Value func(*Workload) any
	// OnlyPlaced is true if the setting means nothing to watched workers.
	OnlyPlaced bool
}

// APIKey returns the setting's name in the API and in the audit.
func (s *WorkloadSetting) APIKey() string {
	switch s.Value(&Workload{}).(type) {
	case time.Duration, *time.Duration:
		return s.Key + "_seconds"
	}
	return s.Key
}

// WorkloadSettings lists all settings, in the order of a file.
func WorkloadSettings() []WorkloadSetting {
	return []WorkloadSetting{
		{
			Key: "alert_after", Help: "how long a subscription may go without a worker before its alarm",
			Value: func(w *Workload) any { return w.AlertAfter },
		},
		{
			Key: "start_within", Help: "how long a start may take", OnlyPlaced: true,
			Value: func(w *Workload) any { return w.StartWithin },
		},
		{
			Key: "return_within", Help: "how long work waits for a worker with the same id", OnlyPlaced: true,
			Value: func(w *Workload) any { return w.ReturnWithin },
		},
		{
			Key: "report_within", Help: "how long a handler may go without a report; 0s: only steps have a limit",
			OnlyPlaced: true, Value: func(w *Workload) any { return w.ReportWithin },
		},
		{
			Key: "keep_removed", Help: "how long a removed member's checkpoint is kept for its return",
			OnlyPlaced: true, Value: func(w *Workload) any { return w.KeepRemoved },
		},
		{
			Key: "dismiss_after", Help: "how long an undeclared orphan stays open; 0s: until it is resolved",
			Value: func(w *Workload) any { return w.DismissAfter },
		},
		{
			Key: "shared_subscriptions", Help: "true: several workers may report one subscription, as of one queue",
			Value: func(w *Workload) any { return w.Shared },
		},
		{
			Key: "heartbeat_timeout", Help: "how long until a silent worker is stale; null: the service's setting",
			Value: func(w *Workload) any { return w.HeartbeatTimeout },
		},
		{
			Key: "stuck_after", Help: "how long work may make no progress, or off; null: the service's setting",
			Value: func(w *Workload) any { return w.StuckAfter },
		},
		{
			Key: "place", Help: "false: only watch the workers", OnlyPlaced: true,
			Value: func(w *Workload) any { return !w.WatchOnly },
		},
		{
			Key: "when_cut_off", Help: "or stop, if a worker cannot reach coordsvc", OnlyPlaced: true,
			Value: func(w *Workload) any { return WhenCutOff(w.StopWhenCutOff) },
		},
		{
			Key: "logs_url", Help: "links each run to its logs: https://logs.example/?pod={instance_id}&from={from_ms}",
			Value: func(w *Workload) any { return w.LogsURL },
		},
	}
}
