//go:build e2e && engines && compat

package e2e

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

func TestCompatAGeneratedGoClientSurvivesTheUpgrade(t *testing.T) {
	t.Parallel()
	program.Need(t, "java")
	manual, err := os.ReadFile(program.Path(t, "docs/integrate/clients.md"))
	require.NoError(t, err)
	options := regexp.MustCompile(`(?s)generate -g go .*?-p (\S+)`).FindSubmatch(manual)
	require.NotNil(t, options)
	dir := t.TempDir()
	run := func(name string, args ...string) string {
		cmd := exec.CommandContext(t.Context(), name, args...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	jar := filepath.Join(program.Built(t, "generators/python"), "openapi_generator_cli", "openapi-generator.jar")
	run("java", "-XX:TieredStopAtLevel=1", "-jar", jar, "generate", "-g", "go", "-p", string(options[1]),
		"-i", program.BaselineSource(t, "openapi.yaml"), "--global-property=apiTests=false")
	require.NoError(t, os.CopyFS(filepath.Join(dir, "main"), os.DirFS("testdata/generated")))
	run("go", "build", "-mod=mod", "-o", "client", "./main")

	s := serve(t, t.TempDir())
	s.call(http.StatusOK, http.MethodPut, "/v1/workloads/mail",
		object{"subscriptions": []string{}, "shared_subscriptions": true})
	s.beat("old", object{"group": "mail", "subscriptions": []string{"outbox"}, "labels": object{"version": "v1"}})
	s.beat("new", object{"group": "mail", "subscriptions": []string{"outbox"}, "labels": object{"version": "v2"}})
	assert.Equal(t, "3 workers, 1 rollout\n", run(filepath.Join(dir, "client"), s.url))
}
