//go:build engines

package observability_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

const rulesDir = "../../deploy/observability/prometheus"

func promtool(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program.Need(t, "promtool"), args...)
	cmd.Dir = rulesDir
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "promtool %s: %s", strings.Join(args, " "), out)
	return string(out)
}

func files(t *testing.T, pattern string) []string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(rulesDir, pattern))
	require.NoError(t, err)
	require.NotEmpty(t, found, "no %s in %s", pattern, rulesDir)
	names := make([]string, len(found))
	for i, f := range found {
		names[i] = filepath.Base(f)
	}
	return names
}

func TestAlertRulesAreSound(t *testing.T) {
	t.Parallel()
	out := promtool(t, append([]string{"check", "rules", "--lint=all", "--lint-fatal"}, files(t, "*.rules.yaml")...)...)
	assert.Contains(t, out, "rules found")
}

func TestAlertsFireInTheirFaultAndOnlyThen(t *testing.T) {
	t.Parallel()
	out := promtool(t, append([]string{"test", "rules"}, files(t, "*_test.yaml")...)...)
	assert.Contains(t, out, "SUCCESS")
}
