//go:build load

package versus

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

const workers, names = 10, 100

const (
	// readyAfter is how long a new worker runs before an old one is stopped.
	readyAfter = 10 * time.Second
	// settleFor is longer than coordsvc waits before it balances, so that late moves count.
	settleFor = 35 * time.Second
)

// group is the worker processes of one contestant.
type group struct {
	args    []string
	running sync.WaitGroup

	mu     sync.Mutex
	owners map[string]*os.Process
	starts int
}

// result has the seconds for which names stood still, sorted, and the moves of each name in the rollout.
type result struct {
	stops, kills, massKills, freezes []float64
	moves                            float64
}

// start runs a worker until ctx ends.
func (g *group) start(ctx context.Context, version string) (*os.Process, error) {
	args := slices.Concat(g.args, []string{"-version", version})
	cmd := exec.CommandContext(ctx, os.Args[0], args...) //nolint:gosec // this binary
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	g.running.Go(func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			g.note(cmd.Process, lines.Text())
		}
		_ = cmd.Wait() // most are killed
	})
	return cmd.Process, nil
}

func (g *group) note(worker *os.Process, line string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	what, name, _ := strings.Cut(line, " ")
	if what == "start" {
		g.owners[name] = worker
		g.starts++
	} else if g.owners[name] == worker {
		delete(g.owners, name)
	}
}

// count returns how many names some workers have, how many have an owner, and how many starts there were.
func (g *group) count(some ...*os.Process) (own, owned, starts int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, owner := range g.owners {
		if slices.Contains(some, owner) {
			own++
		}
	}
	return own, len(g.owners), g.starts
}

// awaitWithout returns the seconds until all names run on other workers than the given ones.
func (g *group) awaitWithout(gone ...*os.Process) (float64, error) {
	began := time.Now()
	for range time.Tick(time.Millisecond) {
		if own, owned, _ := g.count(gone...); own == 0 && owned == names {
			break
		}
		if time.Since(began) > 2*time.Minute {
			return 0, errors.New("names stand still")
		}
	}
	return time.Since(began).Seconds(), nil
}

// settle returns the number of starts, once the group is at rest.
func (g *group) settle() (starts int, err error) {
	time.Sleep(settleFor)
	_, err = g.awaitWithout()
	_, _, starts = g.count()
	return starts, err
}

// end signals workers, and adds the time until their names run elsewhere.
func (g *group) end(signal syscall.Signal, times *[]float64, victims ...*os.Process) error {
	for _, worker := range victims {
		if own, _, _ := g.count(worker); own == 0 {
			return errors.New("a worker without names would measure nothing")
		}
		if err := worker.Signal(signal); err != nil {
			return err
		}
	}
	took, err := g.awaitWithout(victims...)
	*times = append(*times, took)
	slices.Sort(*times)
	return err
}

// measure replaces all workers one by one, the new one first. It then kills one, kills three of the other nine,
// and freezes one.
func (g *group) measure(ctx context.Context) (r result, err error) {
	defer g.running.Wait()
	ctx, killAll := context.WithCancel(ctx)
	defer killAll()
	all := make([]*os.Process, workers)
	for i := range all {
		if all[i], err = g.start(ctx, "1"); err != nil {
			return r, err
		}
	}
	before, err := g.settle()
	if err != nil {
		return r, err
	}
	for i, old := range all {
		if all[i], err = g.start(ctx, "2"); err != nil {
			return r, err
		}
		time.Sleep(readyAfter)
		if err := g.end(syscall.SIGTERM, &r.stops, old); err != nil {
			return r, err
		}
	}
	after, err := g.settle()
	r.moves = float64(after-before) / names
	err = errors.Join(err, g.end(syscall.SIGKILL, &r.kills, all[0]))
	time.Sleep(readyAfter)
	err = errors.Join(err, g.end(syscall.SIGKILL, &r.massKills, all[1:4]...))
	// A third crash in a row would measure something else: coordsvc delays a name whose owners keep crashing.
	time.Sleep(settleFor)
	return r, errors.Join(err, g.end(syscall.SIGSTOP, &r.freezes, all[4]))
}
