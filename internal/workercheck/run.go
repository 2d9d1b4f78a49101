package workercheck

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Timeout is the heartbeat timeout that the service must have. It leaves room for a request that times out after 2 s.
const Timeout = 6 * time.Second

// ErrFailed says that the program broke a rule. The report has been written.
var ErrFailed = errors.New("the worker broke a rule")

// Options are those of Run.
type Options struct {
	// Service is the URL of a service that nothing else uses.
	Service string
	// Command gets the URL to use in COORDSVC_SERVER, and in place of {server}.
	Command, Environ []string
	// Report gets a line for each rule, Output what the program prints.
	Report, Output io.Writer
}

// check is one run.
type check struct {
	Options

	proxy *proxy
	url   string

	program *exec.Cmd
	exited  chan struct{}
	// first is the first heartbeat of the running process.
	first message
}

// skipError is a step that does not apply to this program.
type skipError string

func (s skipError) Error() string { return string(s) }

// Run checks the program. A step that fails does not end the run, unless the program does not start.
func Run(ctx context.Context, o Options) error {
	service, err := url.Parse(o.Service)
	if err != nil {
		return fmt.Errorf("read the service's URL: %w", err)
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return fmt.Errorf("listen for the worker: %w", err)
	}
	c := &check{Options: o, proxy: &proxy{service: service}, url: "http://" + listener.Addr().String()}
	server := &http.Server{Handler: c.proxy, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }()
	defer func() { _ = server.Close() }()
	defer c.kill()
	var result error
	for _, step := range c.steps() {
		began := time.Now()
		err := step.run(ctx)
		err = cmp.Or(c.refusal(began), err)
		c.proxy.set(noFault, nil)
		_, skipped := errors.AsType[skipError](err)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err == nil:
			_, _ = fmt.Fprintf(o.Report, "ok    %s\n", step.name)
		case skipped:
			_, _ = fmt.Fprintf(o.Report, "skip  %s: %v\n", step.name, err)
		default:
			_, _ = fmt.Fprintf(o.Report, "FAIL  %s: %v\n", step.name, err)
			result = ErrFailed
			if c.first.InstanceID == "" {
				return result
			}
		}
	}
	return result
}

// launch starts the program, and waits until the service has taken its first heartbeat.
func (c *check) launch(ctx context.Context) error {
	c.kill()
	args := slices.Clone(c.Command)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "{server}", c.url)
	}
	exited := make(chan struct{})
	program := exec.Command(args[0], args[1:]...) //nolint:gosec,noctx // what it is for
	program.Env = append(slices.Clone(c.Environ), "COORDSVC_SERVER="+c.url)
	program.Stdout = c.Output
	program.Stderr = c.Output
	program.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	program.WaitDelay = time.Second
	began := time.Now()
	c.first = message{}
	if err := program.Start(); err != nil {
		return fmt.Errorf("start the program: %w", err)
	}
	c.program = program
	c.exited = exited
	go func() { _ = program.Wait(); close(exited) }()
	m, err := c.awaitMessage(ctx, began, startWithin, answered)
	switch {
	case err != nil:
		return fmt.Errorf("no heartbeat arrived: %w. The program must use the URL in COORDSVC_SERVER, or in {server}", err)
	case m.status/100 == 4:
		return c.refusal(began)
	}
	c.first = m
	c.first.Group = cmp.Or(m.Group, "default")
	return nil
}

// refusal quotes the first 4xx since an instant. It explains whatever else went wrong in that step.
func (c *check) refusal(since time.Time) error {
	m, found := c.find(since, func(m *message) bool { return m.status/100 == 4 })
	switch {
	case !found:
		return nil
	case m.shutdown:
		return fmt.Errorf("the service refused the notification: %s", bytes.TrimSpace(m.answer))
	}
	return fmt.Errorf("the service refused the heartbeat: %s", bytes.TrimSpace(m.answer))
}

func (c *check) kill() {
	if c.program != nil {
		_ = syscall.Kill(-c.program.Process.Pid, syscall.SIGKILL) // it may have ended
		<-c.exited
		c.program = nil
	}
}

var errEnded = errors.New("the program has ended")

// await polls a condition, for as long as the program runs.
func (c *check) await(ctx context.Context, within time.Duration, holds func() bool) error {
	deadline := time.After(within)
	for ticks := time.Tick(50 * time.Millisecond); !holds(); {
		select {
		case <-ticks:
		case <-ctx.Done():
			return ctx.Err()
		case <-deadline:
			return fmt.Errorf("%s passed", within)
		case <-c.exited:
			if !holds() {
				return fmt.Errorf("%w (%s)", errEnded, c.program.ProcessState)
			}
		}
	}
	return nil
}

func (c *check) awaitMessage(
	ctx context.Context, after time.Time, within time.Duration, is func(*message) bool,
) (found message, err error) {
	err = c.await(ctx, within, func() (some bool) {
		found, some = c.find(after, is)
		return some
	})
	return found, err
}

func (c *check) find(after time.Time, is func(*message) bool) (message, bool) {
	for _, m := range c.proxy.since(after) {
		if is(&m) {
			return m, true
		}
	}
	return message{}, false
}

// call asks the service itself, past the proxy. The answer is empty if it fails.
func (c *check) call(ctx context.Context, method, path string, body map[string]any) (answer reply) {
	var content io.Reader
	if body != nil {
		text, _ := json.Marshal(body) // strings only
		content = bytes.NewReader(text)
	}
	req, err := http.NewRequestWithContext(ctx, method, c.Service+path, content)
	if err != nil {
		return answer
	}
	req.Header.Set("Content-Type", "application/json")
	if resp, err := http.DefaultClient.Do(req); err == nil {
		defer resp.Body.Close()
		_ = json.NewDecoder(resp.Body).Decode(&answer)
	}
	return answer
}

// reply has what the steps read of any answer.
type reply struct {
	Ready bool `json:"ready"`
	Items []struct {
		Subscription string `json:"subscription"`
		Phase        string `json:"phase"`
	} `json:"items"`
}
