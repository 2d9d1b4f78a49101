package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRefuseEmptyFilters(t *testing.T) {
	service := newFakeService(t)
	for _, command := range []string{
		"webhook add http://127.0.0.1:1/ --group", "webhook add http://127.0.0.1:1/ --group a --group",
		"silence add --for 1h --reason r --group a --instance-id", "silence add --for 1h --reason r --subscription",
		"silence end sil_1 --group", "orphans dismiss s --group", "drain w --group", "events --type", "status --check",
		"heartbeat --instance-id w --group",
	} {
		for _, empty := range []string{"", " "} {
			code, _, errOut := execute(t, nil, append(strings.Fields(command), empty, "--server", service.URL)...)
			assert.Equal(t, exitUsage, code, command)
			assert.Contains(t, errOut, "is empty; if it comes from a variable", command)
		}
	}
	assert.Empty(t, service.bodies)
}
