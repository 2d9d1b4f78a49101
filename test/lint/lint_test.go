//go:build lint

package lint

import (
	"os/exec"
	"testing"

	"github.com/coordsvc/coordsvc/test/program"
)

func TestLint(t *testing.T) {
	for target, tools := range map[string][]string{
		"lint-go":       {"golangci-lint"},
		"lint-contract": {"openapilint"},
		"lint-python":   {"python/requirements.txt"},
		"lint-shell":    nil,
		"verify":        {"oapi-codegen", "templ"},
	} {
		t.Run(target, func(t *testing.T) {
			t.Parallel()
			for _, tool := range tools {
				program.Built(t, tool)
			}
			out, err := exec.CommandContext(t.Context(), "make", "-s", "-C", "../..", target).CombinedOutput()
			if err != nil {
				t.Errorf("make %s:\n%s", target, out)
			}
		})
	}
}
