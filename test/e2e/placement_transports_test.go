//go:build e2e && engines

package e2e

import (
	"net/http"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/timed"
)

// behindHAProxy runs the shipped configuration with replicas as its backends.
func behindHAProxy(t *testing.T, replicas ...*service) (url string) {
	t.Helper()
	var urls []string
	for _, s := range replicas {
		urls = append(urls, s.url)
	}
	return engine.StartHAProxy(t, nil, urls...)
}

// The heartbeat timeout is longer than the test waits, so only the broken connection can show the crash.
func TestWorkMovesAfterKillAndAfterSIGTERMThroughHAProxyAndAStandby(t *testing.T) {
	t.Parallel()
	c := startCluster(t, consulOf(t).Addr(1), 2)
	standby := c.replicas[1-c.leader()]
	url := behindHAProxy(t, standby)
	join := func(id string) *wrapped {
		w := wrap(t, url, id, shard, "--each", "bot-{7..7}")
		awaitJoin(standby, id)
		return w
	}
	first := join("a")
	first.awaitLine("bot-7 7 bot-7")
	second := join("b")
	eventually(t, "both wait for news", func() bool {
		return standby.get("/v1/workloads/default")["counts"].(object)["served"] == 1.0 &&
			c.replicas[c.leader()].holds(2)
	})
	began := time.Now()
	first.signal(syscall.SIGKILL)
	second.awaitLine("bot-7 7 bot-7")
	timed.Within(t, "from kill -9 to the next handler", time.Since(began), 4*time.Second)

	third := join("c")
	began = time.Now()
	second.signal(syscall.SIGTERM)
	third.awaitLine("bot-7 7 bot-7")
	timed.Within(t, "from SIGTERM to the next handler", time.Since(began), time.Second)
	code, _ := second.awaitExit()
	assert.Zero(t, code)
}

func TestAWorkerOnRabbitMQGetsItsListAsAWorkAssignment(t *testing.T) {
	t.Parallel()
	rabbit := rabbitMQOf(t)
	c := onBoth(t, rabbit, 1)
	w := newWorker(t, rabbit, c.name)
	lists := w.listen("__eventsource_coordination.work_assignment")
	next := func(want ...any) (list object) {
		for list == nil || !slices.Equal(list["subscriptions"].([]any), want) {
			list = heard(t, lists)
		}
		return list
	}
	w.publish(topicHeartbeat, with(beatOf("w", time.Now()), object{
		"incarnation": "1", "can_serve": []string{"p{0..1}"}, "subscriptions": []string{},
	}))
	list := next("p0", "p1")
	assert.Equal(t, []string{
		"assigned_at", "priority", "revision", "serve", "source_instance_id", "subscriptions", "target_incarnation",
		"target_instance_id", "when_cut_off",
	}, keys(list))
	assert.Equal(t, object{"subscription": "p0", "fencing_token": list["revision"]}, list["serve"].([]any)[0])
	c.replicas[0].call(200, http.MethodPost, "/v1/workloads/default/subscriptions/p0/pause", object{"reason": "a test"})
	assert.Greater(t, next("p1")["revision"], list["revision"])
}
