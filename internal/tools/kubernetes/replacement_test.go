package kubernetes

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOnAClusterAReplacementStartsAsPrinted(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(root(t, "docs/replacements.md"))
	require.NoError(t, err)
	recipe := regexp.MustCompile("(?s)```bash\n(kubectl .*?)```").FindSubmatch(page)
	require.NotNil(t, recipe)

	c, commands := startCluster(t, "embedded"), guide(t, "embedded")
	const example = "deploy/examples/kubernetes/worker-agent.yaml"
	// Kubernetes would expand the second name, unless it is escaped.
	const watched = `sed 's/--each=.*/--subscriptions=daily,$$(ZONE)/; s/replicas: 3/replicas: 1/; ` +
		`/subscriptions: /s/\[.*/[]/' `
	c.run(commands[install], watched+example+" >watched.yaml",
		strings.Replace(commands[workers], example, "watched.yaml", 1))
	c.run(c.signIn(), "coordsvc workload set orders alert_after=1s",
		"kubectl config set-context --current --namespace orders",
		"kubectl scale deployment invoices-worker --replicas 0")
	shows := func(command, text string) func() bool {
		return func() bool { return strings.Contains(c.run(c.signIn(), command), text) }
	}
	c.eventually("the work is orphaned", shows("coordsvc orphans orders", "daily"))

	c.run(`UNCOVERED='daily,$(ZONE)'`,
		strings.Replace(string(recipe[1]), "deployment reports", "deployment invoices-worker", 1))
	c.eventually("the replacement runs", shows("coordsvc workers orders --status healthy", "replacement"))
	assert.Contains(t, c.run(c.signIn(), "coordsvc workers orders --status healthy -o json"), `"$(ZONE)"`)

	c.run("kubectl scale deployment invoices-worker --replicas 1",
		"kubectl wait --for condition=complete --timeout 2m job --all")
}
