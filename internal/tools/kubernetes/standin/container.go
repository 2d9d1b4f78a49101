package standin

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"strconv"
	"sync"
	"syscall"
	"time"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// runContainer runs a container's process once, and waits for it to exit.
func (p *pod) runContainer(ctx context.Context, c *core.Container, status *core.ContainerStatus) error {
	args, env, err := p.command(ctx, c)
	if err != nil {
		return err
	}
	log, err := p.openLog()
	if err != nil {
		return err
	}
	defer log.Close()                                     //nolint:errcheck // the process has its own copy
	cmd := exec.CommandContext(ctx, args[0], args[1:]...) //nolint:gosec // the test's manifests name it
	cmd.Env = env
	cmd.Dir = p.dir
	cmd.Stdout = log
	cmd.Stderr = log
	if err := cmd.Start(); err != nil {
		return err
	}
	p.report(ctx, func() {
		status.State = core.ContainerState{Running: &core.ContainerStateRunning{StartedAt: meta.Now()}}
	})
	running, exited := context.WithCancel(ctx)
	var beside sync.WaitGroup
	beside.Go(func() { p.stopWhenTerminating(running, c, cmd) })
	beside.Go(func() { p.probe(running, c, func(ready bool) { p.report(ctx, func() { status.Ready = ready }) }) })
	err = cmd.Wait()
	exited()
	beside.Wait()
	p.report(ctx, func() { status.Ready = false })
	return err
}

func (p *pod) stopWhenTerminating(running context.Context, c *core.Container, cmd *exec.Cmd) {
	select {
	case <-running.Done():
		return
	case <-p.terminating:
	}
	deadline := time.Now().Add(time.Duration(*p.Spec.TerminationGracePeriodSeconds) * time.Second)
	if hook := c.Lifecycle; hook != nil && hook.PreStop.Sleep != nil {
		pause(running, time.Duration(hook.PreStop.Sleep.Seconds)*time.Second)
	}
	_ = cmd.Process.Signal(syscall.SIGTERM) // it may have exited
	if pause(running, time.Until(deadline)) {
		p.nodes.tb.Errorf("%s did not stop within its grace period", p.Name)
		_ = cmd.Process.Kill()
	}
}

// probe runs a container's probes, and calls report whenever its readiness changes.
func (p *pod) probe(running context.Context, c *core.Container, report func(ready bool)) {
	for c.StartupProbe != nil && !p.passes(running, c, c.StartupProbe) {
		if !pause(running, time.Duration(c.StartupProbe.PeriodSeconds)*time.Second) {
			return
		}
	}
	probe := c.ReadinessProbe
	if probe == nil {
		report(true)
		return
	}
	failures := probe.FailureThreshold
	for ready := false; running.Err() == nil; pause(running, time.Duration(probe.PeriodSeconds)*time.Second) {
		failures++
		if p.passes(running, c, probe) {
			failures = 0
		}
		if now := failures < probe.FailureThreshold; now != ready {
			ready = now
			report(ready)
		}
	}
}

func (p *pod) passes(ctx context.Context, c *core.Container, probe *core.Probe) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(probe.TimeoutSeconds)*time.Second)
	defer cancel()
	url := fmt.Sprintf("http://%s%s", p.endpoint(c, probe.HTTPGet.Port), probe.HTTPGet.Path)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return false
	}
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return false
	}
	defer answer.Body.Close()
	return answer.StatusCode < http.StatusBadRequest
}

// endpoint returns the address of a container's port, which is given by name or by number.
func (p *pod) endpoint(c *core.Container, port intstr.IntOrString) string {
	number := port.IntValue()
	for _, named := range c.Ports {
		if port.Type == intstr.String && named.Name == port.StrVal {
			number = int(named.ContainerPort)
		}
	}
	return net.JoinHostPort(p.ip, strconv.Itoa(number))
}

// pause sleeps for d, and returns false if ctx ended first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
