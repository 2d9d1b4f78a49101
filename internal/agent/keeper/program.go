package keeper

import (
	"cmp"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// Streams are a program's standard input, output and error.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
}

// Program is the agent's handle on a running program. It is safe for concurrent use.
type Program struct {
	keeper  *exec.Cmd
	socket  *os.File
	reports *gob.Decoder
	orders  *gob.Encoder
	log     *slog.Logger
	pid     atomic.Int64
}

// Start starts a keeper, and returns once that has started the program.
func Start(spec Spec, streams Streams, log *slog.Logger) (*Program, error) {
	p := &Program{log: log}
	if err := p.startKeeper(streams); err != nil {
		return nil, fmt.Errorf("start a keeper: %w", err)
	}
	p.reports = gob.NewDecoder(p.socket)
	var first report
	p.orders = gob.NewEncoder(p.socket)
	err := p.orders.Encode(spec)
	if err == nil {
		err = p.reports.Decode(&first)
	}
	if first.Failed != 0 {
		err = &fs.PathError{Op: "exec", Path: spec.Path, Err: first.Failed}
	}
	if err != nil {
		p.awaitKeeper()
		return nil, err
	}
	p.pid.Store(int64(first.Started))
	return p, nil
}

// keepers has the process ids of the running keepers. Its lock is also held while a keeper's end of the socket pair can
// be inherited.
var keepers = struct { //nolint:gochecknoglobals // children and descriptors belong to the whole process
	sync.Mutex

	pids map[int]bool
}{pids: map[int]bool{}}

// startKeeper starts the keeper process, which inherits the socket at its current descriptor. exec.Cmd.ExtraFiles would
// overwrite descriptor 3, which the program may expect to inherit.
func (p *Program) startKeeper(streams Streams) error {
	adoptOrphans() // in case a keeper is killed
	keepers.Lock()
	defer keepers.Unlock()
	syscall.ForkLock.RLock()
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err == nil {
		syscall.CloseOnExec(pair[0])
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return err
	}
	defer syscall.Close(pair[1])           //nolint:errcheck // the keeper has its own copy
	_ = syscall.SetNonblock(pair[0], true) // without it, each program would occupy a thread
	p.socket = os.NewFile(uintptr(pair[0]), processName)
	p.keeper = &exec.Cmd{
		Path: executable(), Args: []string{processName, strconv.Itoa(pair[1])}, Env: []string{"GOMAXPROCS=1"},
		Stdin: streams.In, Stdout: streams.Out, Stderr: streams.Err,
		SysProcAttr: &syscall.SysProcAttr{Setpgid: true}, // it survives a signal to the agent's group
	}
	if err := p.keeper.Start(); err != nil {
		return errors.Join(err, p.socket.Close())
	}
	keepers.pids[p.keeper.Process.Pid] = true
	return nil
}

func (p *Program) awaitKeeper() {
	_ = p.socket.Close()
	_ = p.keeper.Wait() // its reports say more than its exit code
	keepers.Lock()
	defer keepers.Unlock()
	delete(keepers.pids, p.keeper.Process.Pid)
}

// killUnsupervised kills the descendants that have no keeper any more, and waits until they have ended.
func killUnsupervised() {
	for left := true; left; {
		left = false
		keepers.Lock()
		for _, p := range descendants() {
			if !keepers.pids[p.top] {
				left = true
				_ = syscall.Kill(p.pid, syscall.SIGKILL)
				_, _ = syscall.Wait4(p.pid, nil, syscall.WNOHANG, nil) // it fails for a grandchild
			}
		}
		keepers.Unlock()
		<-time.After(pollInterval)
	}
}

// executable returns the path of this executable. It prefers a path that still works after an upgrade has replaced the
// file.
func executable() string {
	const running = "/proc/self/exe"
	if _, err := os.Stat(running); err == nil {
		return running
	}
	path, _ := os.Executable()
	return cmp.Or(path, os.Args[0])
}

// Pid returns the id of the program's first process, which is also that of its process group.
func (p *Program) Pid() int { return int(p.pid.Load()) }

// Signal sends a signal to the program: see keeper.signal.
func (p *Program) Signal(s syscall.Signal) { p.send(signalRequest{Signal: s}) }

// Reload sends a signal to the program's first process. Its children may have no handler for it.
func (p *Program) Reload(s syscall.Signal) { p.send(signalRequest{Signal: s, FirstOnly: true}) }

// Stop asks the whole program to stop, with the given signal. SIGKILL reaches every process at once.
func (p *Program) Stop(s syscall.Signal) { p.send(signalRequest{Signal: s, Stop: true}) }

func (p *Program) send(o signalRequest) {
	_ = p.orders.Encode(o) // it fails only if the program has ended
}

// Wait returns when the program's last process has ended. Call it once. It calls terminated if the keeper gets SIGTERM
// or SIGINT.
func (p *Program) Wait(terminated func()) Exit {
	defer p.awaitKeeper()
	for {
		var r report
		switch err := p.reports.Decode(&r); {
		case err != nil:
			p.log.Warn("the program's keeper was killed; killing the program", "pid", p.Pid())
			_ = syscall.Kill(-p.Pid(), syscall.SIGKILL) // it may have ended
			_, _ = p.keeper.Process.Wait()              // only then are its children adopted
			killUnsupervised()
			return Exit{Signal: syscall.SIGKILL}
		case r.Ended != nil:
			return *r.Ended
		case r.Terminated:
			terminated()
		case r.Leftovers:
			p.log.Warn("the program has left processes behind; stopping them", "pid", p.Pid())
		case r.Failed != 0:
			p.log.Warn("the program could not be started again", "error", r.Failed)
			return Exit{Code: ExitNotStarted}
		default:
			p.pid.Store(int64(r.Started))
			p.log.Info("the program exited with 0, and was started again", "pid", r.Started)
		}
	}
}

// ExitNotStarted is the exit code of shells for a program that cannot be run.
const ExitNotStarted = 126
