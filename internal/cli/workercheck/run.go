package workercheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

// ErrFailed says that the program broke a rule. The report has been written.
var ErrFailed = errors.New("the worker broke a rule")

// Options are those of Run.
type Options struct {
	// WithService calls use with the URL of a new service that has the given heartbeat timeout.
	WithService func(ctx context.Context, timeout time.Duration, use func(ctx context.Context, url string) error) error
	// Command gets the URL to use in COORDSVC_SERVER, and in place of {server}.
	Command, Environ []string
	// Stories names the stories to run beside "start". If it is empty, all run.
	Stories []string
	// Parallel limits the stories that run at once; 0 for no limit.
	Parallel int
	// MemberConfig is the JSON config of the members that are added for an open range.
	MemberConfig string
	// Strict makes every broken rule fail the check.
	Strict bool
	// Slack is added to every deadline, for a machine that is busy. With it, a story also accepts that the program
	// misses a timeout of the service, and only demands that the work runs again.
	Slack time.Duration
	// Report gets a line for each story, and Output gets the program's own output.
	Report, Output io.Writer
}

// check holds the state of one call of Run.
type check struct {
	Options

	// program describes the features that the program uses. The first story sets it.
	program profile
	// launching serialises the program's starts, so that they do not slow the stories that measure times.
	launching chan struct{}
	printing  sync.Mutex
}

// skipError means that a story does not apply to this program.
type skipError string

func (s skipError) Error() string { return string(s) }

// Run checks the program. A story that fails does not end the run, unless the program does not start.
func Run(ctx context.Context, o Options) error {
	c := &check{Options: o, launching: make(chan struct{}, 2)}
	all := stories()
	passed := c.report(ctx, all[0], c.play(ctx, all[0]))
	if c.program.beats == nil && c.program.candidacy == nil {
		return cmp.Or(ctx.Err(), ErrFailed)
	}
	chosen := slices.DeleteFunc(all[1:], func(s story) bool {
		return len(o.Stories) > 0 && !slices.Contains(o.Stories, s.name)
	})
	for i, result := range c.playSideBySide(ctx, chosen) {
		// Copies of a program may get in each other's way, such as over a port.
		if o.Parallel != 1 && (errors.Is(result, errEnded) || errors.Is(result, errSilent)) {
			result = c.play(ctx, chosen[i])
		}
		passed = c.report(ctx, chosen[i], result) && passed
	}
	if !passed {
		return cmp.Or(ctx.Err(), ErrFailed)
	}
	return ctx.Err()
}

func (c *check) playSideBySide(ctx context.Context, chosen []story) []error {
	results := make([]error, len(chosen))
	var together errgroup.Group
	together.SetLimit(cmp.Or(c.Parallel, -1))
	for i, s := range chosen {
		together.Go(func() error {
			results[i] = c.play(ctx, s)
			return nil
		})
	}
	_ = together.Wait() // each has its own result
	return results
}

func (c *check) play(ctx context.Context, s story) error {
	for _, need := range s.needs {
		if reason := need(&c.program); reason != "" {
			return skipError(reason)
		}
	}
	return c.WithService(ctx, s.timeout, func(ctx context.Context, url string) error {
		stage, err := newScene(ctx, c, s, url)
		if err != nil {
			return err
		}
		defer stage.close()
		err = s.run(stage, ctx)
		return cmp.Or(stage.refusal(), err)
	})
}

// report prints a story's result, and reports whether the check can still pass.
func (c *check) report(ctx context.Context, s story, result error) bool {
	_, skipped := errors.AsType[skipError](result)
	switch {
	case ctx.Err() != nil:
	case result == nil:
		_, _ = fmt.Fprintf(c.Report, "ok    %s\n", s.name)
	case skipped:
		_, _ = fmt.Fprintf(c.Report, "skip  %s: %v\n", s.name, result)
	case !s.basic && !c.Strict && c.program.beats != nil: // without heartbeats, no basic story applies
		_, _ = fmt.Fprintf(c.Report, "warn  %s: %v\n", s.name, result)
	default:
		_, _ = fmt.Fprintf(c.Report, "FAIL  %s: %v\n", s.name, result)
		return false
	}
	return true
}

// print forwards a line of the program, with the story in which it ran.
func (c *check) print(story, line string) {
	c.printing.Lock()
	defer c.printing.Unlock()
	_, _ = fmt.Fprintf(c.Output, "[%s] %s\n", story, line)
}
