//go:build mistakes

package sim

import (
	"cmp"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMistakesAreCaught(t *testing.T) {
	caught := 0
	all := slices.Concat(mistakes, placementMistakes, runMistakes)
	for _, m := range all {
		t.Run(m.name, func(t *testing.T) {
			path, planted := m.plant(t)
			dir := t.TempDir()
			changed, overlay := filepath.Join(dir, "changed.go"), filepath.Join(dir, "overlay.json")
			require.NoError(t, os.WriteFile(changed, []byte(planted), 0o600))
			text, err := json.Marshal(map[string]map[string]string{"Replace": {path: changed}})
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(overlay, text, 0o600))
			// Most fall within the first few seeds. All of them take half a minute: who needs three times as long runs
			// in circles, and is caught, too.
			suites := [][2]string{{".", "NothingIsLost"}}
			switch {
			case slices.Contains(runMistakes, m):
				suites = [][2]string{{"../../internal/rules", "Place"}, {".", "Trouble"}}
			case slices.Contains(placementMistakes, m):
				suites = [][2]string{
					{"../../internal/rules", "."},
					{".", "Scenario"},
					{".", "WeightsSpread"},
					{".", "OneOwner"},
					{".", "Restored"},
					{"../../internal/coordinator", "HeldHeartbeat"},
				}
			}
			for _, suite := range suites {
				cmd := exec.CommandContext(t.Context(), "go", "test", "-overlay", overlay, "-vet=off", "-failfast",
					"-run", suite[1], "-timeout", "90s", suite[0])
				cmd.Env = append(os.Environ(), "SIM_SEEDS="+cmp.Or(os.Getenv("SIM_SEEDS"), "1000"))
				out, err := cmd.CombinedOutput()
				require.NotContains(t, string(out), "build failed", "%s", out)
				if err != nil {
					t.Log("caught by", suite[1])
					caught++
					return
				}
			}
			t.Error("not caught")
		})
	}
	t.Logf("%d of %d caught", caught, len(all))
}
