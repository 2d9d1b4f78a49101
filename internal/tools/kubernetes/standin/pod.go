package standin

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
)

// pod runs one pod, using its spec at the time when it was scheduled.
type pod struct {
	*core.Pod

	nodes   *Nodes
	ip, dir string
	// terminating is closed by terminate.
	terminating chan struct{}
	terminate   func()
	// routed is true while a Service may send it new connections.
	routed, ended atomic.Bool

	mu         sync.Mutex
	phase      core.PodPhase
	containers []core.ContainerStatus
	condition  core.PodCondition
}

func newPod(n *Nodes, spec *core.Pod, ip string) *pod {
	p := &pod{
		Pod: spec, nodes: n, ip: ip, dir: filepath.Join(n.dir, string(spec.UID)), terminating: make(chan struct{}),
		phase: core.PodPending,
	}
	p.terminate = sync.OnceFunc(func() { close(p.terminating) })
	for _, c := range spec.Spec.Containers {
		p.containers = append(p.containers, core.ContainerStatus{Name: c.Name, Image: c.Image})
	}
	return p
}

func (p *pod) run(ctx context.Context) {
	defer p.ended.Store(true)
	p.nodes.check(ctx, os.MkdirAll(p.dir, 0o750))
	p.report(ctx, func() {})
	succeeded := p.retryUntilSuccess(ctx, func() error { return p.mountVolumes(ctx) })
	for _, c := range p.Spec.InitContainers {
		succeeded = succeeded &&
			p.retryUntilSuccess(ctx, func() error { return p.runContainer(ctx, &c, &core.ContainerStatus{}) })
	}
	if succeeded {
		p.report(ctx, func() { p.phase = core.PodRunning })
		succeeded = p.runContainers(ctx)
	}
	p.report(ctx, func() {
		p.phase = core.PodFailed
		if succeeded {
			p.phase = core.PodSucceeded
		}
	})
	select {
	case <-ctx.Done():
		return
	case <-p.terminating:
	}
	err := p.nodes.API.CoreV1().Pods(p.Namespace).Delete(ctx, p.Name,
		meta.DeleteOptions{GracePeriodSeconds: new(int64(0)), Preconditions: &meta.Preconditions{UID: &p.UID}})
	if !errors.IsNotFound(err) && !errors.IsConflict(err) {
		p.nodes.check(ctx, err)
	}
}

// runContainers runs the pod's containers, and restarts each until it has succeeded, or indefinitely with the policy
// Always.
func (p *pod) runContainers(ctx context.Context) (succeeded bool) {
	var running sync.WaitGroup
	results := make([]bool, len(p.Spec.Containers))
	for i := range p.Spec.Containers {
		running.Go(func() {
			results[i] = p.retryUntilSuccess(ctx, func() error {
				err := p.runContainer(ctx, &p.Spec.Containers[i], &p.containers[i])
				if err == nil && p.Spec.RestartPolicy == core.RestartPolicyAlways {
					return os.ErrProcessDone
				}
				return err
			})
		})
	}
	running.Wait()
	return !slices.Contains(results, false)
}

// retryUntilSuccess repeats a step each second until it succeeds, or the pod ends.
func (p *pod) retryUntilSuccess(ctx context.Context, step func() error) (succeeded bool) {
	for {
		err := step()
		if err == nil {
			return true
		}
		p.log(err.Error())
		select {
		case <-ctx.Done():
			return false
		case <-p.terminating:
			return false
		case <-time.After(time.Second):
		}
	}
}

// report applies a change to the pod's status, and sends that status to the API server.
func (p *pod) report(ctx context.Context, change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	ready := core.ConditionTrue
	if slices.ContainsFunc(p.containers, func(c core.ContainerStatus) bool { return !c.Ready }) {
		ready = core.ConditionFalse
	}
	if p.condition.Status != ready {
		p.condition = core.PodCondition{Type: core.PodReady, Status: ready, LastTransitionTime: meta.Now()}
	}
	p.routed.Store(ready == core.ConditionTrue)
	pods := p.nodes.API.CoreV1().Pods(p.Namespace)
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
		stored, err := pods.Get(ctx, p.Name, meta.GetOptions{})
		if err != nil || stored.UID != p.UID {
			return err
		}
		stored.Status.Phase = p.phase
		stored.Status.Conditions = []core.PodCondition{p.condition}
		stored.Status.ContainerStatuses = p.containers
		stored.Status.PodIP = p.ip
		_, err = pods.UpdateStatus(ctx, stored, meta.UpdateOptions{})
		return err
	})
	if !errors.IsNotFound(err) {
		p.nodes.check(ctx, err)
	}
}

func (p *pod) isTerminating() bool {
	select {
	case <-p.terminating:
		return true
	default:
		return false
	}
}

func (p *pod) openLog() (*os.File, error) {
	return os.OpenFile(filepath.Join(p.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
}

func (p *pod) log(line string) {
	if file, err := p.openLog(); err == nil {
		_, _ = file.WriteString("node: " + line + "\n")
		_ = file.Close()
	}
}

func (p *pod) lastLog() []byte {
	text, _ := os.ReadFile(filepath.Join(p.dir, "log")) // a pod that never started has none
	return text[max(0, len(text)-3000):]
}
