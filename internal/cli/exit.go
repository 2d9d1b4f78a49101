package cli

import (
	"errors"
	"fmt"

	"github.com/coordsvc/coordsvc/internal/cli/settings"
)

// The exit codes of every command but agent. `coordsvc --help` lists them.
const (
	exitOK = iota
	// exitFailed is for a failure without a code of its own.
	exitFailed
	// exitUsage means that flags, settings or the configuration are wrong.
	exitUsage
	// exitRefused means that the service refused the request.
	exitRefused
	// exitUnreachable means that no service answered, or that it cannot take the request now.
	exitUnreachable
	// exitWaitEnded means that the time ran out before a drain or a rollout ended.
	exitWaitEnded
	// exitRolloutFails means that the version that `workload wait` waited for is failing.
	exitRolloutFails
	// exitUnhealthy means that `status --check` has found a problem that needs attention.
	exitUnhealthy
)

// exitError has an exit code. If err is nil, the command prints no message.
type exitError struct {
	code int
	err  error
}

func (e *exitError) Error() string {
	if e.err == nil {
		return ""
	}
	return e.err.Error()
}

func (e *exitError) Unwrap() error { return e.err }

func exitCode(err error) int {
	var config *settings.InvalidError
	var exit *exitError
	switch {
	case errors.As(err, &exit):
		return exit.code
	case errors.As(err, &config):
		return exitUsage
	}
	return exitFailed
}

func usageError(format string, args ...any) error {
	return &exitError{exitUsage, fmt.Errorf(format, args...)}
}
