//go:build clients

package faults

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"
)

// process is a running replica or worker. Its life is guarded by the world's lock.
type process struct {
	*life

	w   *world
	cmd *exec.Cmd
	// ending is true once the test has asked the process to end.
	ending bool
	// gone is closed when the process and all its descendants have ended.
	gone chan struct{}
}

// launch starts a process. Its standard output must have only the lines of handlers.
func (w *world) launch(id, group string, env []string, command ...string) *process {
	p := &process{life: &life{id: id, group: group}, w: w, gone: make(chan struct{})}
	w.edit(func(h *history) {
		p.label = fmt.Sprintf("%s#%d", id, len(h.lives))
		h.lives = append(h.lives, p.life)
	})
	log, err := os.Create(filepath.Join(w.logs, p.label+".log"))
	require.NoError(w.t, err)
	defer log.Close() //nolint:errcheck // the process has its own copy

	p.cmd = exec.Command(command[0], command[1:]...) //nolint:noctx // killed below
	p.cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "TMPDIR=" + os.TempDir()}, env...)
	p.cmd.Stderr = log
	out, err := p.cmd.StdoutPipe()
	require.NoError(w.t, err)
	require.NoError(w.t, p.cmd.Start())
	go p.follow(bufio.NewScanner(out))
	w.t.Cleanup(func() {
		p.signalAll(syscall.SIGCONT)
		p.end(syscall.SIGKILL)
	})
	return p
}

// follow records the process's runs and samples until it is gone. An agent's programs share its standard output, so
// the last line is read only when they have ended too.
func (p *process) follow(lines *bufio.Scanner) {
	defer close(p.gone)
	go p.keepSampling()
	for lines.Scan() {
		p.record(lines.Text())
	}
	ended := p.w.now()
	_ = p.cmd.Wait() // the state below has the result
	p.w.edit(func(h *history) {
		for _, r := range h.runs {
			if r.owner == p.life {
				r.to = min(r.to, ended)
			}
		}
		if !p.ending {
			p.exit = fmt.Sprintf("ended by itself with %s, %s", p.cmd.ProcessState, h.during(ended))
		}
	})
}

// record reads a line "start|stop NAME TOKEN MICROSECONDS PID", or "step NAME TOKEN MICROSECONDS CHECKPOINT".
func (p *process) record(line string) {
	var what, name string
	var token, micros int64
	var number int
	if _, err := fmt.Sscan(line, &what, &name, &token, &micros, &number); err != nil {
		p.w.t.Errorf("%s printed %q", p.label, line)
		return
	}
	p.w.edit(func(h *history) {
		at := time.UnixMicro(micros).Sub(h.began)
		if what == "step" {
			h.steps = append(h.steps, step{at, name, p.life, token, number})
			return
		}
		if what == "start" {
			started := &run{span: span{at, never}, work: work{p.group, name}, owner: p.life, token: token}
			h.runs = append(h.runs, started)
			if number != p.cmd.Process.Pid {
				go p.watchProgram(number, started)
			}
			return
		}
		for _, r := range h.runs {
			if r.owner == p.life && r.work.name == name && r.token == token && !r.stopped {
				r.to = at
				r.stopped = true
				return
			}
		}
	})
}

// watchProgram ends a run when the agent's program has ended. A program that the agent kills prints no line.
func (p *process) watchProgram(pid int, r *run) {
	seen := p.w.now()
	for !p.awaitEnd(50*time.Millisecond) && syscall.Kill(pid, 0) == nil {
		seen = p.w.now()
	}
	p.w.edit(func(*history) {
		if !r.stopped {
			r.to = seen
		}
	})
}

func (p *process) keepSampling() {
	proc, err := procfs.NewProc(p.cmd.Process.Pid)
	for err == nil && !p.awaitEnd(sampleEvery) {
		stat, _ := proc.Stat()
		// An error, or no file at all, means that the process has just ended.
		if files, _ := proc.FileDescriptorsLen(); files > 0 {
			used := sample{
				at: p.w.now(), cpu: time.Duration(stat.CPUTime() * float64(time.Second)),
				files: files, threads: stat.NumThreads, mib: stat.ResidentMemory() >> 20,
			}
			p.w.edit(func(*history) { p.samples = append(p.samples, used) })
		}
	}
}

func (p *process) awaitEnd(within time.Duration) (ended bool) {
	select {
	case <-p.gone:
		return true
	case <-time.After(within):
		return false
	}
}

// end sends a signal, and waits until the process is gone.
func (p *process) end(signal syscall.Signal) {
	p.endBy(func() { _ = p.cmd.Process.Signal(signal) }) // it may have ended already
}

// endBy asks the process to end, and waits until it is gone.
func (p *process) endBy(ask func()) {
	p.w.edit(func(*history) { p.ending = true })
	ask()
	if !p.awaitEnd(patience) {
		p.w.report(found("exit", "%s or one of its programs still runs long after it was asked to end", p.label))
		p.signalAll(syscall.SIGKILL)
	}
}

// suffer runs a fault that may make the service time the process out.
func (p *process) suffer(fault func()) { p.w.timing(&p.hurt, fault) }

// freeze suspends the process and its programs, as the suspension of their machine would.
func (p *process) freeze(d time.Duration) {
	p.suffer(func() {
		p.w.timing(&p.frozen, func() {
			p.signalAll(syscall.SIGSTOP)
			hold(d)
			p.signalAll(syscall.SIGCONT)
		})
	})
}

// signalAll signals the process and its descendants, unless it has ended.
func (p *process) signalAll(signal syscall.Signal) {
	if p.cmd.Process.Signal(signal) != nil {
		return
	}
	all, _ := procfs.AllProcs() // the world has checked that /proc is there
	children := map[int][]int{}
	for _, proc := range all {
		if stat, err := proc.Stat(); err == nil {
			children[stat.PPID] = append(children[stat.PPID], stat.PID)
		}
	}
	for queue := children[p.cmd.Process.Pid]; len(queue) > 0; queue = append(queue[1:], children[queue[0]]...) {
		_ = syscall.Kill(queue[0], signal) // it may have ended meanwhile
	}
}
