//go:build clients

package clients_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/timed"
)

// heartbeat is the longest interval that a service with the timeout briefly advises.
const heartbeat = 3 * time.Second

// command starts a worker; its subscriptions follow as arguments. The worker prints "begin" or "stop", a subscription
// and the time in milliseconds.
type command func(server, id string) []string

func plain(args ...string) command {
	return func(server, id string) []string { return slices.Concat(args, []string{server, id}) }
}

// fleet is worker processes, and what they printed.
type fleet struct {
	t         *testing.T
	server    string
	command   command
	processes map[string]*exec.Cmd

	mu    sync.Mutex
	steps []step
}

type step struct {
	worker, what, subscription string
	at                         time.Time
}

func (f *fleet) start(id string, subscriptions ...string) {
	args := append(f.command(f.server, id), subscriptions...)
	cmd := exec.CommandContext(f.t.Context(), args[0], args[1:]...)
	out, err := cmd.StdoutPipe()
	require.NoError(f.t, err)
	cmd.Stderr = f.t.Output()
	require.NoError(f.t, cmd.Start())
	f.processes[id] = cmd
	var reading sync.WaitGroup
	f.t.Cleanup(reading.Wait)
	reading.Go(func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			s, millis := step{worker: id}, int64(0)
			_, err := fmt.Sscan(lines.Text(), &s.what, &s.subscription, &millis)
			assert.NoError(f.t, err, lines.Text())
			s.at = time.UnixMilli(millis)
			if s.subscription != "unwanted" {
				f.mu.Lock()
				f.steps = append(f.steps, s)
				f.mu.Unlock()
			}
		}
		_ = cmd.Wait() // it ends by a signal
	})
}

func (f *fleet) call(method, path, body string, answer any) {
	req, err := http.NewRequestWithContext(f.t.Context(), method, f.server+path, strings.NewReader(body))
	require.NoError(f.t, err)
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	require.NoError(f.t, err)
	defer resp.Body.Close()
	require.Less(f.t, resp.StatusCode, 300)
	require.NoError(f.t, json.NewDecoder(resp.Body).Decode(answer))
}

// busiest waits until three healthy workers report six subscriptions, and returns the worker with the most.
func (f *fleet) busiest() (id string, subscriptions []string) {
	require.Eventually(f.t, func() bool {
		var peers struct {
			Items []struct {
				ID            string   `json:"instance_id"`
				Subscriptions []string `json:"subscriptions"`
			} `json:"items"`
		}
		f.call(http.MethodGet, "/v1/peers?status=healthy", "", &peers)
		total := 0
		subscriptions = nil
		for _, p := range peers.Items {
			serves := slices.DeleteFunc(p.Subscriptions, func(s string) bool { return s == "unwanted" })
			total += len(serves)
			if len(serves) > len(subscriptions) {
				id, subscriptions = p.ID, serves
			}
		}
		return len(peers.Items) == 3 && total == 6
	}, time.Minute, 20*time.Millisecond, "three workers serve six subscriptions")
	return id, subscriptions
}

// signal sends one to a worker, and returns when.
func (f *fleet) signal(id string, s syscall.Signal) time.Time {
	at := time.Now().Truncate(time.Millisecond)
	require.NoError(f.t, f.processes[id].Process.Signal(s))
	return at
}

// await returns the one step of a kind that was printed for a subscription since an instant.
func (f *fleet) await(what, subscription string, since time.Time) step {
	var found []step
	require.Eventually(f.t, func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		found = slices.DeleteFunc(slices.Clone(f.steps), func(s step) bool {
			return s.what != what || s.subscription != subscription || s.at.Before(since)
		})
		return len(found) > 0
	}, time.Minute, 10*time.Millisecond, "%s %s", what, subscription)
	require.Len(f.t, found, 1)
	return found[0]
}

// checkHandover runs three processes with six subscriptions. It replaces the busiest one, and then pauses the next.
func checkHandover(t *testing.T, c command) {
	t.Helper()
	f := &fleet{t: t, server: serve(t, briefly), command: c, processes: map[string]*exec.Cmd{}}
	// An orphan that workers decline must not delay the ones that they want.
	f.call(http.MethodPost, "/v1/shutdowns",
		`{"instance_id": "retired", "intent": "graceful", "subscriptions": ["unwanted"], "finished": true}`, new(any))
	for _, id := range []string{"a", "b", "c"} {
		f.start(id, id+"1", id+"2")
	}
	var handover, twice time.Duration
	id, subscriptions := f.busiest()
	told := f.signal(id, syscall.SIGTERM)
	for _, name := range subscriptions {
		stop, begin := f.await("stop", name, told), f.await("begin", name, told)
		assert.False(t, begin.at.Before(stop.at), "%s began %s before %s stopped it", begin.worker, name, id)
		handover = max(handover, begin.at.Sub(told))
	}
	f.start("next")

	id, subscriptions = f.busiest()
	paused := f.signal(id, syscall.SIGSTOP)
	for _, name := range subscriptions {
		f.await("begin", name, paused)
	}
	f.start("replacement")
	f.busiest()
	woken := f.signal(id, syscall.SIGCONT)
	for _, name := range subscriptions {
		stop := f.await("stop", name, paused)
		assert.Equal(t, id, stop.worker)
		twice = max(twice, stop.at.Sub(woken))
	}
	timed.Within(t, "from SIGTERM to the next owner", handover, time.Second)
	timed.Within(t, "run twice after a pause", twice, heartbeat)
}
