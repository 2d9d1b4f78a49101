package keeper

import (
	"io"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"
)

// tailBytes is how much of a program's standard error is kept.
const tailBytes = 16 << 10

// tee passes a program's standard error on, and keeps its end. It is the keeper's job, because the program must not
// block while the agent is paused, nor get SIGPIPE when the agent is killed.
type tee struct {
	in     *os.File
	copied chan struct{}

	mu   sync.Mutex
	tail []byte
}

func startTee() (*tee, error) {
	out, in, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a log reader that has ended must not end the keeper
	t := &tee{in: in, copied: make(chan struct{})}
	go func() {
		defer close(t.copied)
		_, _ = io.Copy(t, out) // it ends with the program
	}()
	return t, nil
}

func (t *tee) Write(p []byte) (int, error) {
	t.mu.Lock()
	t.tail = append(t.tail, p...)
	if len(t.tail) > 2*tailBytes {
		t.tail = slices.Clone(t.tail[len(t.tail)-tailBytes:])
	}
	t.mu.Unlock()
	_, _ = os.Stderr.Write(p) // the pipe must be emptied, even if nothing reads the log
	return len(p), nil
}

// finish returns the tail of the program's standard error. Call it when the program has ended.
func (t *tee) finish() string {
	_ = t.in.Close()
	select {
	case <-t.copied:
	case <-time.After(linger):
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return string(t.tail)
}
