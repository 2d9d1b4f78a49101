//go:build clients && spring

package clients_test

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// This installs the built jars in Maven's local repository, as a user does.
func TestSpringBootApplicationsHandOverInTime(t *testing.T) {
	program.Need(t, "mvn")
	jars := t.TempDir()
	in(t, root, "scripts/dist-clients", jars, "0.1.0", "java")
	in(t, jars, "sh", "-euc", `
		ls coordsvc-client-*-sources.jar coordsvc-client-*-javadoc.jar coordsvc-spring-*-sources.jar
	`+string(blocks(t, root+"/docs/details/packages.md", "bash")[0]))
	for _, version := range []string{"3.5.16", "4.2.1"} {
		t.Run(version, func(t *testing.T) {
			project := t.TempDir()
			in(t, ".", "cp", "-R", "testdata/spring/.", project)
			in(t, project, "sh", "-euc", "sed -i.old s/BOOT_VERSION/"+version+"/ pom.xml; mvn -B -q package")
			jar := project + "/target/app-1.jar"
			t.Run("platform threads", func(t *testing.T) { checkSpring(t, "Thread", program.Java("-jar", jar)) })
			t.Run("virtual threads", func(t *testing.T) {
				checkSpring(t, "VirtualThread", program.Java("-jar", jar, "--spring.threads.virtual.enabled=true"))
			})
		})
	}
}

func checkSpring(t *testing.T, threadClass string, java []string) {
	t.Helper()
	readme, err := os.ReadFile(root + "/docs/integrate/frameworks.md")
	require.NoError(t, err)
	actuator := regexp.MustCompile("With Actuator, add `(.*?)`").FindSubmatch(readme)
	f := &fleet{t: t, server: serve(t, "--heartbeat-timeout", "15s"), processes: map[string]*exec.Cmd{}}
	f.command = func(server, id string) []string {
		return append(slices.Clone(java), "--coordsvc.server="+server, "--coordsvc.instance-id="+id,
			"--spring.application.name=orders", "--server.address=127.0.0.1", "--server.port=0",
			"--"+string(actuator[1]), "--management.endpoint.health.show-details=always")
	}
	f.start("a")
	f.start("b")
	for round, c := range []struct {
		signal syscall.Signal
		within time.Duration
	}{{syscall.SIGTERM, time.Second}, {syscall.SIGKILL, 4 * time.Second}} {
		next := fmt.Sprint("next-", round)
		f.start(next)
		probe := "http://127.0.0.1:" + f.printed(next, "port") + "/actuator/health/readiness"
		assert.Contains(t, in(t, ".", "curl", "-sSf", probe), `"instanceId":"`+next+`"`)
		id, subscriptions := f.balanced()
		assert.Equal(t, threadClass, f.printed(id, "thread"))
		told := f.signal(id, c.signal)
		for _, name := range subscriptions {
			took := f.await("begin", name, told).at.Sub(told)
			t.Logf("%s: %s after %v", c.signal, name, took)
			assert.Less(t, took, c.within)
		}
	}
}

// balanced waits until each of three workers serves two subscriptions, and returns one of them.
func (f *fleet) balanced() (id string, subscriptions []string) {
	require.Eventually(f.t, func() bool {
		id, subscriptions = f.busiest()
		return len(subscriptions) == 2
	}, 2*time.Minute, 100*time.Millisecond)
	return id, subscriptions
}

// printed waits for a worker's first line of a kind, and returns its second word.
func (f *fleet) printed(id, what string) (word string) {
	require.Eventually(f.t, func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		i := slices.IndexFunc(f.steps, func(s step) bool { return s.worker == id && s.what == what })
		if i >= 0 {
			word = f.steps[i].subscription
		}
		return i >= 0
	}, 2*time.Minute, 100*time.Millisecond)
	return word
}
