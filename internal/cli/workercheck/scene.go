package workercheck

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

const startWithin, drainWithin = 30 * time.Second, time.Minute

// envStopSeconds asks a program to take that long to stop its work.
const envStopSeconds = "COORDSVC_WORKER_STOP_SECONDS"

var (
	errEnded  = errors.New("the program has ended")
	errSilent = errors.New("no heartbeat arrived")
)

// scene is the environment in which one story runs: a service, a proxy and the program's process.
type scene struct {
	*check
	story
	service

	proxy   *proxy
	servers []*http.Server
	urls    []string
	// replicas is how many of the URLs the program gets. stopTakes is how long it is asked to take for a stop.
	replicas  int
	stopTakes time.Duration

	process *process
	// first is the first message of the running process.
	first message
}

func newScene(ctx context.Context, c *check, s story, address string) (*scene, error) {
	target, err := url.Parse(address)
	if err != nil {
		return nil, fmt.Errorf("read the service's URL: %w", err)
	}
	transport := &http.Transport{}
	stage := &scene{
		check: c, story: s, service: service{address, &http.Client{Transport: transport}}, replicas: 1,
		proxy: &proxy{service: target, transport: transport, open: map[*message]context.CancelFunc{}},
	}
	for i := range 3 {
		listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
		if err != nil {
			stage.close()
			return nil, fmt.Errorf("listen for the worker: %w", err)
		}
		server := &http.Server{
			Handler: stage.proxy.replica(i), ConnContext: withConnection, ReadHeaderTimeout: time.Minute,
		}
		go func() { _ = server.Serve(listener) }()
		stage.servers = append(stage.servers, server)
		stage.urls = append(stage.urls, "http://"+listener.Addr().String())
	}
	return stage, nil
}

func (s *scene) close() {
	if s.process != nil {
		s.process.kill()
	}
	for _, server := range s.servers {
		_ = server.Close()
	}
	s.proxy.transport.CloseIdleConnections()
}

// launch starts the program, and waits for its first matching message. A story calls it once.
func (s *scene) launch(ctx context.Context, within time.Duration, is func(*message) bool) (err error) {
	s.launching <- struct{}{}
	launched := sync.OnceFunc(func() { <-s.launching })
	defer launched()
	defer time.AfterFunc(s.program.startup+time.Second, launched).Stop()
	servers := strings.Join(s.urls[:s.replicas], ",")
	args := slices.Clone(s.Command)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "{server}", servers)
	}
	environ := append(slices.Clone(s.Environ), "COORDSVC_SERVER="+servers,
		fmt.Sprintf("%s=%d", envStopSeconds, s.stopTakes/time.Second))
	began := time.Now()
	if s.process, err = startProcess(args, environ, func(line string) { s.print(s.name, line) }); err != nil {
		return err
	}
	if s.first, err = s.awaitMessage(ctx, began, within, is); err != nil {
		return fmt.Errorf("%w: %w. The program must use the URL in COORDSVC_SERVER, or in {server}", errSilent, err)
	}
	return s.refusal()
}

func answered(m *message) bool { return m.vital() && m.status != 0 }

func answeredBeat(m *message) bool { return isBeat(m) && m.status != 0 }

// begin starts the program, and waits until it works.
func (s *scene) begin(ctx context.Context) error {
	is := answered
	if s.program.beats != nil {
		is = answeredBeat
	}
	if err := s.launch(ctx, startWithin, is); err != nil {
		return err
	}
	return s.awaitWork(ctx, &s.program)
}

// awaitWork waits until the program serves what it was given, and leads its election.
func (s *scene) awaitWork(ctx context.Context, p *profile) error {
	if prefix, open := p.openRange(); open {
		s.addMember(ctx, p, prefix+"check-1")
	}
	if p.placed() {
		if _, err := s.awaitPhase(ctx, p.beats.Group, "", "serving", startWithin); err != nil {
			return fmt.Errorf("it did not report what it was given in subscriptions, with the list's revision in follows: %w",
				err)
		}
	}
	if p.candidacy != nil {
		leads := func() bool { return s.election(ctx, p.candidacy).State == "held" }
		if err := s.await(ctx, startWithin, leads); err != nil {
			return fmt.Errorf("it did not acquire its election: %w", err)
		}
	}
	if p.prints {
		started := func() bool { _, found := s.process.find(func(work) bool { return true }); return found }
		if err := s.await(ctx, startWithin, started); err != nil {
			return fmt.Errorf("it did not start its work: %w", err)
		}
	}
	return nil
}

// works reports whether the program's output says that some work is running.
func (s *scene) works() bool {
	_, running := s.process.runningAt(time.Now())
	return running
}

// awaitPhase waits until a placed subscription ("" for any) is in a phase, and returns its name.
func (s *scene) awaitPhase(
	ctx context.Context, group, sub, phase string, within time.Duration,
) (name string, err error) {
	err = s.await(ctx, within, func() bool {
		for _, x := range s.placements(ctx, group) {
			name = x.Subscription
			if x.Phase == phase && (sub == "" || sub == name) {
				return true
			}
		}
		return false
	})
	return name, err
}

// refusal returns the first error with which the service rejected a heartbeat, a shutdown notification or an attempt to
// lead. That is usually the cause of any other failure.
func (s *scene) refusal() error {
	m, found := s.find(time.Time{}, func(m *message) bool { return m.status/100 == 4 && m.kind <= acquire })
	if !found {
		return nil
	}
	what := map[kind]string{heartbeat: "heartbeat", shutdown: "notification", acquire: "attempt to lead"}[m.kind]
	return fmt.Errorf("the service refused the %s: %s", what, bytes.TrimSpace(m.response))
}

// await waits for something that the program must do within a deadline.
func (s *scene) await(ctx context.Context, within time.Duration, holds func() bool) error {
	return s.poll(ctx, within+s.Slack, holds)
}

// poll waits until the condition holds. It fails if the time runs out, or the program exits.
func (s *scene) poll(ctx context.Context, within time.Duration, holds func() bool) error {
	deadline := time.After(within)
	for ticks := time.Tick(100 * time.Millisecond); !holds(); {
		select {
		case <-ticks:
		case <-ctx.Done():
			return ctx.Err()
		case <-deadline:
			return fmt.Errorf("%s passed", within)
		case <-s.process.exited:
			if !holds() {
				return fmt.Errorf("%w (%s)", errEnded, s.process.cmd.ProcessState)
			}
		}
	}
	return nil
}

// sleepUntil waits until t. It fails if the program exits meanwhile.
func (s *scene) sleepUntil(ctx context.Context, t time.Time) error {
	select {
	case <-time.After(time.Until(t)):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-s.process.exited:
		return fmt.Errorf("%w (%s)", errEnded, s.process.cmd.ProcessState)
	}
}

// awaitExit returns an error if the program is still running after the given time.
func (s *scene) awaitExit(ctx context.Context, within time.Duration) error {
	if err := s.await(ctx, within, func() bool { return false }); !errors.Is(err, errEnded) {
		return err
	}
	return nil
}

func (s *scene) awaitMessage(
	ctx context.Context, after time.Time, within time.Duration, is func(*message) bool,
) (found message, err error) {
	err = s.await(ctx, within, func() (some bool) {
		found, some = s.find(after, is)
		return some
	})
	return found, err
}

func (s *scene) find(after time.Time, is func(*message) bool) (message, bool) {
	for _, m := range s.proxy.since(after) {
		if is(&m) {
			return m, true
		}
	}
	return message{}, false
}

// newest returns the last matching message.
func (s *scene) newest(is func(*message) bool) (found message) {
	for _, m := range s.proxy.since(time.Time{}) {
		if is(&m) {
			found = m
		}
	}
	return found
}
