package agent

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"time"
)

// watchState polls the state file or command, and passes each change on.
func (a *agent) watchState(ctx context.Context) {
	read := a.readFile
	if a.opts.StateCommand != "" {
		read = a.runCommand
	} else if a.opts.StateFile == "" {
		return
	}
	ticker := time.NewTicker(a.opts.StateInterval)
	defer ticker.Stop()
	var last []byte
	var trouble string
	for {
		text, err := read(ctx)
		switch {
		case err == nil && !bytes.Equal(text, last):
			last = text
			var s *report
			if s, err = readReport(text); err == nil {
				s.apply(a.worker)
			}
		case err == nil:
			trouble = ""
		}
		if err != nil && err.Error() != trouble && ctx.Err() == nil {
			trouble = err.Error() // log it once, not at every poll
			a.opts.Logger.Warn("cannot read the child's state; keeping the last one", "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// readFile reads the state file. A file that does not exist yet reports nothing.
func (a *agent) readFile(context.Context) ([]byte, error) {
	f, err := os.Open(a.opts.StateFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // it was only read
	return io.ReadAll(io.LimitReader(f, maxBodyBytes))
}

// stateCommandTimeout is how long the state command may take.
const stateCommandTimeout = 5 * time.Second

func (a *agent) runCommand(ctx context.Context) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, stateCommandTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", a.opts.StateCommand) //nolint:gosec // the operator's own command
	cmd.Env = a.environ
	cmd.WaitDelay = time.Second
	text, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("the state command: %w", err)
	}
	return text[:min(len(text), maxBodyBytes)], nil
}
