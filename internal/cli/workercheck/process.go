package workercheck

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"
)

// workPrefix begins the lines with which a program says that its work starts or stops: "coordsvc-check: start NAME".
const workPrefix = "coordsvc-check: "

// work is one run of a handler, or one term as the leader, according to the program's output.
type work struct {
	name string
	// stopped is zero while it runs.
	started, stopped time.Time
}

// process is one running instance of the program under test.
type process struct {
	cmd    *exec.Cmd
	exited chan struct{}
	output *os.File
	read   chan struct{}

	mu    sync.Mutex
	works []work
	// remarks has the program's other coordsvc-check lines, such as "asked stock paused".
	remarks []string
}

func startProcess(args, environ []string, forward func(line string)) (*process, error) {
	output, input, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("start the program: %w", err)
	}
	defer input.Close() //nolint:errcheck // the program has its own copy
	p := &process{exited: make(chan struct{}), output: output, read: make(chan struct{})}
	p.cmd = exec.Command(args[0], args[1:]...) //nolint:gosec,noctx // what it is for
	p.cmd.Env = environ
	p.cmd.Stdout = input
	p.cmd.Stderr = input
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := p.cmd.Start(); err != nil {
		_ = output.Close()
		return nil, fmt.Errorf("start the program: %w", err)
	}
	go func() {
		_ = p.cmd.Wait() // ProcessState has the result
		close(p.exited)
	}()
	go p.readLines(forward)
	return p, nil
}

func (p *process) readLines(forward func(line string)) {
	defer close(p.read)
	lines := bufio.NewReader(p.output)
	for {
		line, _, err := lines.ReadLine() // a very long line comes in pieces
		if err != nil {
			return
		}
		p.noteWork(string(line))
		forward(string(line))
	}
}

func (p *process) noteWork(line string) {
	_, said, _ := strings.Cut(line, workPrefix)
	verb, name, _ := strings.Cut(strings.TrimSpace(said), " ")
	p.mu.Lock()
	defer p.mu.Unlock()
	switch verb {
	case "start":
		p.works = append(p.works, work{name: name, started: time.Now()})
	case "asked", "from":
		p.remarks = append(p.remarks, verb+" "+name)
	case "stop":
		for i, w := range p.works {
			if w.name == name && w.stopped.IsZero() {
				p.works[i].stopped = time.Now()
				return
			}
		}
	}
}

// said returns the rest of each remark that begins with the verb and the subscription.
func (p *process) said(verb, name string) (ends []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, remark := range p.remarks {
		if end, found := strings.CutPrefix(remark, verb+" "+name+" "); found {
			ends = append(ends, end)
		}
	}
	return ends
}

// starts returns the times at which the program started work on a subscription.
func (p *process) starts(name string) (times []time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, w := range p.works {
		if w.name == name {
			times = append(times, w.started)
		}
	}
	return times
}

// find returns the first work that matches.
func (p *process) find(is func(work) bool) (work, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, w := range p.works {
		if is(w) {
			return w, true
		}
	}
	return work{}, false
}

// runningAt returns work that ran at the given time.
func (p *process) runningAt(t time.Time) (work, bool) {
	return p.find(func(w work) bool { return w.started.Before(t) && (w.stopped.IsZero() || w.stopped.After(t)) })
}

func (p *process) kill() {
	_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL) // it may have ended
	<-p.exited
	// Its children may have left the process group, and hold the pipe open.
	_ = p.output.SetReadDeadline(time.Now().Add(time.Second))
	<-p.read
	_ = p.output.Close()
}
