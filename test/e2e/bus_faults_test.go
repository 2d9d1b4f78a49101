//go:build e2e && engines

package e2e

import (
	"bufio"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/program"
	"github.com/coordsvc/coordsvc/test/timed"
)

const busTimeout = 6 * time.Second

// onBus is two replicas on one broker, whose library's bus is bound to the default group.
type onBus struct {
	*cluster
	broker

	// s is a replica that runs.
	s *service
}

func startOnBus(t *testing.T, kind string) *onBus {
	t.Helper()
	b := &onBus{broker: brokers[kind](t)}
	b.cluster = newCluster(t, consulOf(t).Addr(1), "--heartbeat-timeout", busTimeout.String(), "--bus-url", b.url,
		"--bus-prefix", busPrefix, "--bus-bind", engine.BoundSource(b.url, libraryBus))
	b.name = busPrefix + "-" + kind
	for i := range 2 {
		b.replicas = append(b.replicas, b.start(i))
	}
	b.s = b.replicas[b.leader()]
	b.awaitUp()
	return b
}

// view returns nil while the service does not answer with 200.
func (b *onBus) view(path string) object {
	status, answer, err := b.s.try(http.MethodGet, path, nil)
	if err != nil || status != http.StatusOK {
		return nil
	}
	return answer
}

func (b *onBus) await(id, status string) {
	b.t.Helper()
	eventually(b.t, id+" is "+status, func() bool { return b.view("/v1/peers/" + id)["status"] == status })
}

func (b *onBus) awaitUp() {
	b.t.Helper()
	eventually(b.t, "the bus is up", func() bool {
		suspended, known := b.view("/v1/summary")["crash_detection_suspended"].(bool)
		return known && !suspended && b.s.reasons() == "[]"
	})
}

// sitOut lets an outage last until its workers would have timed out.
func (b *onBus) sitOut() {
	b.t.Helper()
	eventually(b.t, "the outage is known for a timeout", func() bool {
		if suspended, _ := b.view("/v1/summary")["crash_detection_suspended"].(bool); !suspended {
			return false
		}
		seen, _ := b.view("/v1/peers/wrapped")["last_seen"].(string)
		at, _ := time.Parse(time.RFC3339Nano, seen)
		return time.Since(at) > busTimeout+time.Second
	})
}

// survive lets a worker die at the start of a fault. Only that one may turn stale, and it must.
func (b *onBus) survive(name string, fault func()) {
	b.t.Helper()
	b.t.Log("fault:", name)
	die := b.keepBeating(b.t, "dead-"+name, true)
	b.await("dead-"+name, "healthy")
	die()
	fault()
	b.awaitUp()
	up := time.Now()
	eventually(b.t, "the dead worker is stale", func() bool {
		if suspended, _ := b.view("/v1/summary")["crash_detection_suspended"].(bool); suspended {
			up = time.Now() // the service notices a wipe only later
		}
		return b.view("/v1/peers/dead-" + name)["status"] == "stale"
	})
	timed.Within(b.t, name+": the dead worker is found", time.Since(up), busTimeout+time.Second)
	b.announce(b.t, "bare-after-"+name, false)
	b.announce(b.t, "wrapped-after-"+name, true)
	b.await("bare-after-"+name, "draining")
	b.await("wrapped-after-"+name, "draining")
	for _, live := range []string{"bare", "wrapped"} {
		require.Empty(b.t, about(b.s.events("peer.stale"), live), "%s:\n%s", name, b.s.logged())
	}
}

// loseLeaderAndBroker kills both, with shutdown notifications in between. The next leader begins without a bus.
func (b *onBus) loseLeaderAndBroker() {
	leader := b.leader()
	b.replicas[leader].kill()
	b.s = b.replicas[1-leader]
	b.s.signal(syscall.SIGSTOP)
	b.announce(b.t, "bare-in-gap", false)
	b.announce(b.t, "wrapped-in-gap", true)
	b.Kill(1)
	b.s.signal(syscall.SIGCONT)
	eventually(b.t, "the other replica leads", func() bool { return leads(b.s) })
	led := time.Now()
	eventually(b.t, "it has led for a timeout", func() bool { return time.Since(led) > busTimeout+time.Second })
	b.Start(1)
	b.Wait()
	b.await("bare-in-gap", "draining")
	b.await("wrapped-in-gap", "draining")
}

// liveWithTheLibrary runs the guide's worker, which uses eventsource-py's own bus.
func (b *onBus) liveWithTheLibrary() {
	t := b.t
	python := program.EventsourcePython(t)
	cmd := exec.CommandContext(t.Context(), python, "../../deploy/examples/python/eventsource_worker.py", "library")
	cmd.Env = append(os.Environ(), "BUS_URL="+b.url, "HEARTBEAT_TIMEOUT=2", "PYTHONPATH=../../clients/python/src")
	var complaints strings.Builder
	cmd.Stderr = &complaints
	output, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	b.await("library", "healthy")

	b.s.call(http.StatusCreated, http.MethodPost, "/v1/assignments", object{
		"target_instance_id": "library", "subscriptions": []string{"returns"},
	})
	eventually(t, "it serves what it was given", func() bool {
		serves, _ := b.view("/v1/peers/library")["subscriptions"].([]any)
		return slices.Contains(serves, any("returns"))
	})
	b.s.drain("over-http")
	line, err := bufio.NewReader(output).ReadString('\n')
	require.NoError(t, err)
	assert.Equal(t, "over-http leaves\n", line)

	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
	require.NoError(t, cmd.Wait(), complaints.String())
	b.await("library", "terminated")
	assert.NotRegexp(t, "(?i)missing event_type|unknown event type|deserializ|Traceback", complaints.String())
	assert.Empty(t, about(b.s.events("peer.stale"), "library"))
}

func checkBus(t *testing.T, kind string) {
	t.Helper()
	b := startOnBus(t, kind)
	assert.Contains(t, fmt.Sprint(b.view("/v1/summary")["parts"]), "kind:"+kind)
	b.liveWithTheLibrary()

	b.keepBeating(t, "bare", false)
	b.keepBeating(t, "wrapped", true)
	b.await("bare", "healthy")
	b.await("wrapped", "healthy")
	b.survive("frozen", func() {
		b.Pause(1)
		b.sitOut()
		b.Resume(1)
	})
	b.survive("full", func() {
		b.fill()
		b.sitOut()
		b.free()
	})
	b.survive("killed", b.loseLeaderAndBroker)
	// A wipe takes the stored position too. Until the leader has stored it again, the next one would skip the gap.
	b.survive("wiped", b.wipe)
}

func TestEveryBusCarriesTheLibraryAndSurvivesItsFaults(t *testing.T) {
	t.Parallel()
	// They mostly wait. Parallel subtests would begin only after all other tests.
	var all sync.WaitGroup
	defer all.Wait()
	for kind := range brokers {
		all.Go(func() { t.Run(kind, func(t *testing.T) { checkBus(t, kind) }) })
	}
}
