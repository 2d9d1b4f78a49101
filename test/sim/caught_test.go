//go:build mistakes

package sim

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"iter"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// suite is some tests of a package, with the settings of the simulation.
type suite struct{ dir, tests, env string }

// suitesFor returns the tests that must catch a mistake, the quickest first.
func suitesFor(m mistake) []suite {
	const rules, gateSeeds = "../../internal/rules/...", "SIM_SEEDS=32 SIM_MINUTES=6"
	seeds := "SIM_SEEDS=" + cmp.Or(os.Getenv("SIM_SEEDS"), "1000")
	switch {
	case slices.Contains(gateMistakes, m):
		own := path.Join("../../internal", path.Dir(m.file))
		return []suite{{own, ".", gateSeeds}, {rules, ".", gateSeeds}, {".", ".", gateSeeds}}
	case slices.Contains(teamMistakes, m):
		return []suite{{"./teams", "WhenWorkStops", "TEAM_SEEDS=500"}}
	case slices.Contains(rolloutMistakes, m):
		return []suite{{"../../internal/coordinator", "Rollout", ""}}
	case slices.Contains(runMistakes, m):
		return []suite{{"../../internal/rules/choice", ".", seeds}, {rules, ".", seeds}, {".", "Trouble", gateSeeds}}
	case slices.Contains(placementMistakes, m):
		return []suite{
			{rules, ".", seeds},
			{"../../internal/coordinator", "HeldHeartbeat", seeds},
			{".", "Scenario|WeightsSpread", seeds},
			{".", "Restored", seeds},
			{".", "SubscriptionHasOneOwner", seeds},
		}
	}
	return []suite{{".", "NothingIsLost", seeds}, {".", "LastWord", seeds}}
}

var failedTest = regexp.MustCompile(`^ *--- FAIL: (Test\w+)`)

// run returns the name of the first test that fails, or "". It does not wait for the other tests, because a mistake can
// make them loop. A timeout or a failed build shows nothing about a mistake, so it ends the calling test.
func (s suite) run(t *testing.T, flags ...string) (failed string) {
	t.Helper()
	args := slices.Concat([]string{"test", "-v", "-failfast", "-vet=off", "-timeout=20m", "-ldflags=-s"}, flags,
		[]string{"-run", s.tests, "-skip", "AMillion|NoExtremeValue|CanBePlanted", s.dir})
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Env = slices.Concat(os.Environ(), strings.Fields(s.env), []string{"GOTMPDIR=" + t.TempDir()})
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	cmd.Stderr = cmd.Stdout
	require.NoError(t, cmd.Start())
	var printed []string
	for line := range lines(out) {
		if found := failedTest.FindStringSubmatch(line); found != nil {
			stop()
			_ = cmd.Wait() // it reports the kill
			return found[1]
		}
		printed = append(printed, line)
	}
	require.NoError(t, cmd.Wait(), "not caught: the run has failed, but names no test\n%s",
		strings.Join(printed[max(0, len(printed)-100):], ""))
	return ""
}

// lines has no limit on a line's length: a failed seed prints whole records.
func lines(r io.Reader) iter.Seq[string] {
	return func(yield func(string) bool) {
		for reader := bufio.NewReader(r); ; {
			line, err := reader.ReadString('\n')
			if !yield(line) || err != nil {
				return
			}
		}
	}
}

func TestMistakesAreCaught(t *testing.T) {
	all := slices.Concat(mistakes, placementMistakes, runMistakes, gateMistakes, teamMistakes, rolloutMistakes)
	// A test that fails anyway would catch everything.
	passes := t.Run("control", func(t *testing.T) {
		tried := map[suite]bool{}
		for _, m := range all {
			for _, s := range suitesFor(m) {
				if !tried[s] {
					tried[s] = true
					require.Empty(t, s.run(t), "it fails without a mistake")
				}
			}
		}
	})
	require.True(t, passes)
	for _, m := range all {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			overlay := m.overlay(t)
			for _, s := range suitesFor(m) {
				if failed := s.run(t, "-overlay", overlay); failed != "" {
					t.Log("caught by", failed)
					return
				}
			}
			t.Error("not caught")
		})
	}
}

// overlay returns the file with which the go command builds the mistake.
func (m mistake) overlay(t *testing.T) string {
	t.Helper()
	original, planted := m.plant(t)
	dir := t.TempDir()
	changed, overlay := filepath.Join(dir, "changed.go"), filepath.Join(dir, "overlay.json")
	require.NoError(t, os.WriteFile(changed, []byte(planted), 0o600))
	text, err := json.Marshal(map[string]map[string]string{"Replace": {original: changed}})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(overlay, text, 0o600))
	return overlay
}
