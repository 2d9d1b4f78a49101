package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/cli/parse"
)

// pollEvery is how often a waiting command asks the service.
const pollEvery = 500 * time.Millisecond

// pendingError says what a command is still waiting for.
type pendingError struct {
	progress string
	// pause is added to pollEvery before the next poll.
	pause time.Duration
}

func (e *pendingError) Error() string { return e.progress }

func pending(format string, args ...any) error {
	return &pendingError{progress: fmt.Sprintf(format, args...)}
}

// effectWait has the flags that make a command wait for the effect of its request.
type effectWait struct {
	wanted bool
	limit  time.Duration
}

func (w *effectWait) register(cmd *cobra.Command, until string) {
	cmd.Flags().BoolVar(&w.wanted, "wait", false, "return only when "+until)
	parse.LengthVar(cmd.Flags(), &w.limit, "wait-timeout", 10*time.Minute,
		"how long to wait before exiting with 5; implies --wait")
}

// await polls look until it succeeds, if --wait was given.
func (w *effectWait) await(cmd *cobra.Command, client *clientFlags, look func(context.Context) error) error {
	if !w.wanted && !cmd.Flags().Changed("wait-timeout") {
		return nil
	}
	if cmd.Flags().Changed("timeout") && !cmd.Flags().Changed("wait-timeout") {
		client.streams.warnf("--timeout limits only one request; --wait-timeout limits the wait")
	}
	return await(cmd.Context(), client, w.limit, look)
}

// await calls look until it returns anything other than a pendingError. An outage of the service does not end the wait.
// On a terminal, it prints each change of the progress.
func await(ctx context.Context, client *clientFlags, limit time.Duration, look func(context.Context) error) error {
	ranOut := errors.New("the time ran out")
	ctx, cancel := context.WithTimeoutCause(ctx, limit, ranOut)
	defer cancel()
	progress := "the service has not answered"
	for {
		err := look(ctx)
		pause := pollEvery
		if unfinished, goesOn := errors.AsType[*pendingError](err); goesOn {
			pause += unfinished.pause
		} else if !isOutage(err) {
			return err
		}
		if ctx.Err() == nil && err.Error() != progress {
			progress = err.Error()
			if client.streams.errIsTerminal() && !client.quiet {
				client.streams.warnf("%s", progress)
			}
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			if errors.Is(context.Cause(ctx), ranOut) {
				return &exitError{exitWaitEnded, fmt.Errorf("gave up after %s: %s", limit, progress)}
			}
			return fmt.Errorf("the wait was interrupted: %s", progress)
		}
	}
}

// isOutage reports whether an error means that the service is unreachable. A proxy without a backend may respond with
// 404.
func isOutage(err error) bool {
	refused, is := errors.AsType[*apiError](err)
	fromProxy := is && refused.kind == "" && refused.status == http.StatusNotFound
	return fromProxy || err != nil && exitCode(err) == exitUnreachable
}

// isProblem reports whether err is an API error of the given problem type, such as not-found.
func isProblem(err error, kind string) bool {
	refused, is := errors.AsType[*apiError](err)
	return is && refused.kind == "urn:coordsvc:problem:"+kind
}

func notFound(err error) bool { return isProblem(err, "not-found") }
