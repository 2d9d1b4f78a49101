//go:build clients

package clients_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

func soon(t *testing.T, what string, holds func() bool) {
	t.Helper()
	require.Eventually(t, holds, time.Minute, 50*time.Millisecond, what)
}

func TestEveryClientLimitsItsStepsAndLoads(t *testing.T) {
	t.Parallel()
	for name, command := range ourClients {
		for _, kind := range []string{"limited steps", "limited loads"} {
			t.Run(name+" "+kind, func(t *testing.T) {
				t.Parallel()
				program.Need(t, "curl")
				server := serve(t, briefly)
				var w output
				w.run(t, command(t, kind), "COORDSVC_SERVER="+server)
				soon(t, "six have had their turn", func() bool { return strings.Count(w.all(), "leave\n") >= 6 })
				inside, most := 0, 0
				for line := range strings.Lines(w.all()) {
					inside += map[string]int{"enter\n": 1, "leave\n": -1}[line]
					most = max(most, inside)
				}
				assert.LessOrEqual(t, most, 2)
			})
		}
	}
}

func TestEveryClientRetriesAStepTwiceInPlaceAndForEverWithoutTheService(t *testing.T) {
	t.Parallel()
	for name, command := range ourClients {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server, stop := serveWith(t, program.Current(t), patiently, "--data-dir", inMemory(t))
			needed := filepath.Join(t.TempDir(), "needed")
			var w output
			w.run(t, command(t, "erring"), "COORDSVC_SERVER="+server, "NEEDS="+needed)
			tries := func(text string) []string { return regexp.MustCompile(`(?m)^try \d+$`).FindAllString(text, -1) }
			soon(t, "it has had three runs", func() bool { return len(slices.Compact(tries(w.all()))) >= 3 })
			runs := slices.Compact(tries(w.all()))
			assert.GreaterOrEqual(t, strings.Count(w.all(), runs[0]), 3)
			assert.Less(t, strings.Count(w.all(), runs[1]), 3, "the count passes to the next run")

			require.NoError(t, os.WriteFile(needed, nil, 0o600))
			soon(t, "it is served", func() bool {
				var s struct{ State string }
				(&fleet{t: t, server: server}).call("GET", "/v1/workloads/default/subscriptions/s", "", &s)
				return s.State == "served"
			})

			stop()
			sinceSuccess := func() []string { return tries(w.last(`(?s).*\ndone (.*)`)) }
			require.NoError(t, os.Remove(needed))
			soon(t, "it tries a fourth time", func() bool { return len(sinceSuccess()) >= 4 })
			require.NoError(t, os.WriteFile(needed, nil, 0o600))
			soon(t, "it resumes", func() bool { return len(sinceSuccess()) <= 1 })
		})
	}
}
