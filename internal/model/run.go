package model

import (
	"strings"

	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// RunEnd says how a run ended. A run is one grant of a subscription: one worker, and one fencing token.
type RunEnd string

// The ends of a run. More may be added.
const (
	// RunFailed means that the handler failed, or did not start in time.
	RunFailed RunEnd = "failed"
	// RunCrashed means that the worker turned stale, or restarted without a drain.
	RunCrashed RunEnd = "crashed"
	// RunCutOff replaces RunCrashed when the same process sends heartbeats again.
	RunCutOff RunEnd = "cut_off"
	// RunMoved means that balancing, or the worker's capacity, moved the subscription.
	RunMoved   RunEnd = "moved"
	RunDrained RunEnd = "drained"
	RunPaused  RunEnd = "paused"
	// RunHandedBack means that a replacement stopped for an ordinary worker.
	RunHandedBack RunEnd = "handed_back"
	// RunRemoved means that the worker stopped offering the subscription, or the service stopped placing it there.
	RunRemoved RunEnd = "removed"
	// RunRestarted means that a new process took the worker's id, or the subscription needed a new token.
	RunRestarted RunEnd = "restarted"
	// RunForced means that an operator did not wait for the worker to stop.
	RunForced RunEnd = "forced"
)

// Bad reports whether the run failed or crashed. Such runs count towards backoff and crash loops.
func (e RunEnd) Bad() bool { return e == RunFailed || e == RunCrashed }

// TruncateDetail shortens a worker's error text to the length that is stored with a run or a step.
func TruncateDetail(detail string) string {
	const maxBytes = 200
	return spelling.CutEnd(detail, maxBytes)
}

// JoinLines puts the lines of standard error that a worker has reported into one.
func JoinLines(stderr string) string {
	return strings.ReplaceAll(strings.TrimSpace(stderr), "\n", " | ")
}

// DescribeLastLine returns a remark with the last of those lines, or "" if there is none. A package has no exit code,
// and reports its work's error instead.
func DescribeLastLine(stderr string, exitCode *int) string {
	stderr = strings.TrimSpace(stderr)
	if stderr == "" {
		return ""
	}
	label := "last line"
	if exitCode == nil {
		label = "error"
	}
	return " (" + label + ": " + TruncateDetail(stderr[strings.LastIndexByte(stderr, '\n')+1:]) + ")"
}

// Process identifies one process of a worker. After a restart under the same id, the worker is a different owner.
type Process struct {
	ID          string `json:"id"`
	Incarnation string `json:"incarnation"`
}
