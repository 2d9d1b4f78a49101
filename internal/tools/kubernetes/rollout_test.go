package kubernetes

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// subscriptions is how many the example has.
const subscriptions = 24

// shortenDeadline spares the tests the example's three minutes.
const shortenDeadline = `kubectl -n orders patch deployment invoices-worker -p '{"spec": {"progressDeadlineSeconds": 45}}'`

// processes are those that run a subscription now, as the machine knows.
func (c *cluster) processes() map[string]int {
	running := map[string]int{}
	for i := range subscriptions {
		name := fmt.Sprint("invoices-", i)
		text, _ := os.ReadFile(filepath.Join(c.work, name)) // absent before its first start
		if pid, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil && syscall.Kill(pid, 0) == nil {
			running[name] = pid
		}
	}
	return running
}

func (c *cluster) token() string {
	secret, err := c.API.CoreV1().Secrets(namespace).Get(c.t.Context(), "coordsvc-token", meta.GetOptions{})
	require.NoError(c.t, err)
	return string(secret.Data["token"])
}

// signIn returns a line that lets the commands call the Service as the chart's admin.
func (c *cluster) signIn() string {
	return "export COORDSVC_SERVER=http://" + c.ServiceAddress(namespace, release, 8080) +
		" COORDSVC_TOKEN=" + c.token() + "\n"
}

// get calls the Service as the chart's admin.
func (c *cluster) get(path string, into any) {
	url := "http://" + c.ServiceAddress(namespace, release, 8080) + path
	request, err := http.NewRequestWithContext(c.t.Context(), http.MethodGet, url, http.NoBody)
	require.NoError(c.t, err)
	request.Header.Set("Authorization", "Bearer "+c.token())
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	require.NoError(c.t, err)
	defer answer.Body.Close()
	require.NoError(c.t, json.NewDecoder(answer.Body).Decode(into))
}

// awaitAllWell waits for three ready workers of one version that run everything, without an alarm. It returns when
// the last of them started.
func (c *cluster) awaitAllWell() (started time.Time) {
	c.eventually("all is well", func() bool {
		pods, err := c.API.CoreV1().Pods("orders").List(c.t.Context(),
			meta.ListOptions{LabelSelector: "app.kubernetes.io/name=invoices-worker"})
		require.NoError(c.t, err)
		versions, ready := map[string]bool{}, 0
		for _, pod := range pods.Items {
			if status := pod.Status.ContainerStatuses; pod.DeletionTimestamp == nil && isReady(status) {
				versions[pod.Labels["pod-template-hash"]] = true
				ready++
				started = later(started, status[0].State.Running.StartedAt.Time)
			}
		}
		var workload struct {
			Counts struct{ Served, Unserved int }
		}
		c.get("/v1/workloads/orders", &workload)
		return ready == 3 && len(versions) == 1 && len(c.processes()) == subscriptions &&
			workload.Counts.Served == subscriptions && workload.Counts.Unserved == 0
	})
	return started
}

func isReady(status []core.ContainerStatus) bool { return len(status) == 1 && status[0].Ready }

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// longestGap returns the longest time for which not all subscriptions ran, while something was done.
func (c *cluster) longestGap(during func()) (longest time.Duration) {
	done := make(chan struct{})
	var watching sync.WaitGroup
	stop := sync.OnceFunc(func() {
		close(done)
		watching.Wait()
	})
	defer stop()
	watching.Go(func() {
		for whole, ticks := time.Now(), time.Tick(50*time.Millisecond); ; {
			if len(c.processes()) == subscriptions {
				whole = time.Now()
			}
			longest = max(longest, time.Since(whole))
			select {
			case <-done:
				return
			case <-ticks:
			}
		}
	})
	during()
	stop()
	return longest
}

func badVersionsStallTheirRollouts(c *cluster, commands map[string]string) {
	const kubectl = "kubectl -n orders "
	c.run(shortenDeadline)
	const wait = kubectl + "rollout status deployment/invoices-worker"
	const undo = kubectl + "rollout undo deployment/invoices-worker"
	setImage, _, _ := strings.Cut(commands[badVersion], "\n")
	stall := setImage + "\n" + wait
	wrongURL := kubectl + "set env deployment/invoices-worker -c worker COORDSVC_SERVER=http://typo.coordsvc.svc:8080\n"
	for _, bad := range []struct {
		name, script string
		gap          time.Duration
	}{{"a crashing program", stall, 10 * time.Second}, {"a wrong URL", wrongURL + wait, time.Second}} {
		gap := c.longestGap(func() { c.refuses(bad.script, "exceeded its progress deadline") })
		assert.Len(c.t, c.processes(), subscriptions, bad.name)
		assert.Less(c.t, gap, bad.gap, bad.name)

		c.run(undo)
		undone := time.Now()
		took := time.Since(later(c.awaitAllWell(), undone))
		c.t.Logf("%s: the longest gap was %v; all was well %v after the undo and the pods' start", bad.name, gap, took)
		assert.Less(c.t, took, 5*time.Second, bad.name)
		c.run(wait)
	}
}
