package kubernetes

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The headings of the guide that have commands.
const (
	install    = "Install"
	dashboard  = "Open the dashboard"
	workers    = "Workers"
	badVersion = "A bad version"
	postgres   = "PostgreSQL"
	move       = "Move from the embedded store to the store on Kubernetes"
	ownSecrets = "Your own Secrets"
	kustomize  = "With Kustomize"
	gitOps     = "Argo CD and Flux"
	newToken   = "Replace the admin's token"
	storeURL   = "etcd, ZooKeeper or Redis"
	upgrade    = "Upgrade"
	uninstall  = "Uninstall"
)

func guidePages(t *testing.T) string {
	t.Helper()
	guide, err := os.ReadFile(root(t, "docs/run/kubernetes.md"))
	require.NoError(t, err)
	details, err := os.ReadFile(root(t, "docs/details/chart.md"))
	require.NoError(t, err)
	return string(guide) + string(details)
}

// blocks returns the guide's code in one language, by its heading.
func blocks(t *testing.T, language string) map[string]string {
	t.Helper()
	all := map[string]string{}
	heading := ""
	headingOrBlock := regexp.MustCompile("(?s)\n#+ ([^\n]+)|\n```(\\w*)\n(.*?\n)```")
	for _, m := range headingOrBlock.FindAllStringSubmatch(guidePages(t), -1) {
		if m[1] != "" {
			heading = m[1]
		} else if m[2] == language {
			all[heading] += m[3]
		}
	}
	return all
}

// guide returns its commands, for a store.
func guide(t *testing.T, store string) map[string]string {
	t.Helper()
	choice := strings.NewReplacer("store=embedded", "store="+store, "overlays/embedded", "overlays/"+store)
	all := blocks(t, "sh")
	for heading, script := range all {
		all[heading] = choice.Replace(script)
	}
	if store != "postgres" {
		delete(all, postgres)
	}
	return all
}

func TestTheGuideHasNoCommandsButThoseThatTestsRun(t *testing.T) {
	assert.ElementsMatch(t,
		[]string{
			install, dashboard, workers, badVersion, postgres, move, ownSecrets, kustomize, upgrade, uninstall,
			gitOps, newToken, storeURL,
		},
		slices.Collect(maps.Keys(blocks(t, "sh"))))
}

func TestOnACluster(t *testing.T) {
	for store, story := range map[string]func(*cluster, map[string]string){
		"embedded":   dataOutlastsAnUpgradeAndAMove,
		"kubernetes": badVersionsStallTheirRollouts,
		"postgres":   twoInstallationsDoNotMerge,
	} {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			c, commands := startCluster(t, store), guide(t, store)
			c.run(commands[postgres], commands[install], commands[dashboard])
			c.run(commands[workers])
			c.awaitAllWell()
			command, shown, _ := strings.Cut(strings.TrimPrefix(blocks(t, "console")[workers], "$ "), "\n")
			assert.Contains(t, c.run(c.signIn(), command), strings.TrimSpace(shown))
			c.assertKEDAsValue()
			story(c, commands)
			assert.NoFileExists(t, c.work+"/overlaps", "two processes ran one subscription")
			c.run("kubectl delete namespace orders", commands[uninstall])

			c.run(commands[postgres], commands[ownSecrets], commands[kustomize])
			settings := c.run("kubectl -n coordsvc get configmap -l app.kubernetes.io/name=coordsvc -o yaml")
			assert.Contains(t, settings, "COORDSVC_HEARTBEAT_TIMEOUT: 30s")
		})
	}
}

// These commands restart replicas and workers, which the stories above must not see.
func TestOnAClusterTheUpgradeAndTheUndoWorkAsPasted(t *testing.T) {
	for _, store := range []string{"embedded", "kubernetes", "postgres"} {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			c, commands := startCluster(t, store), guide(t, store)
			c.run(commands[postgres], commands[install], commands[workers])
			c.awaitAllWell()
			c.run(commands[upgrade])
			c.refuses(c.signIn()+commands[badVersion], "rolled back")
			c.awaitAllWell()
			_, await, _ := strings.Cut(commands[badVersion], "\n")
			good := "kubectl -n orders set env deployment/invoices-worker -c worker SETTING=new"
			assert.Contains(t, c.run(c.signIn(), good, await), "is complete")
			assert.NoFileExists(t, c.work+"/overlaps", "two processes ran one subscription")
		})
	}
}

func TestOnAClusterTheStoresURLComesFromASecret(t *testing.T) {
	t.Parallel()
	url := startEngine(t, "etcd")["SERVICES_ETCD_URL"]
	c, commands := startCluster(t, "url"), guide(t, "url")
	secret := regexp.MustCompile(`etcd://[^']+`).ReplaceAllString(commands[storeURL], url)
	assert.Contains(t, c.run(secret, commands[install], commands[dashboard]), "store (etcd): ready")
}

// assertKEDAsValue asks what the recipe asks.
func (c *cluster) assertKEDAsValue() {
	recipe := regexp.MustCompile(`url: http://coordsvc.coordsvc.svc:8080(\S+)\s+valueLocation: (\w+)\.(\w+)`).
		FindStringSubmatch(blocks(c.t, "yaml")["Scale with KEDA"])
	require.NotNil(c.t, recipe)
	var answer map[string]any
	c.get(recipe[1], &answer)
	assert.EqualValues(c.t, subscriptions, answer[recipe[2]].(map[string]any)[recipe[3]])
}

func dataOutlastsAnUpgradeAndAMove(c *cluster, commands map[string]string) {
	processes := c.processes()
	c.run(commands[dashboard], "coordsvc workload pause orders invoices-0 --reason 'before the move'")
	delete(processes, "invoices-0")
	token := c.token()
	c.refuses("helm upgrade coordsvc deploy/helm/coordsvc -n coordsvc --set image.tag=v2", "--reuse-values")
	c.run(commands[upgrade])
	assert.Equal(c.t, processes, c.processes(), "no other program has restarted")
	c.run(commands[dashboard], commands[move])
	assert.Equal(c.t, token, c.token(), "an upgrade keeps the token")
	assert.Contains(c.t, c.run("kubectl -n coordsvc get lease"), "coordsvc-coordsvc.coordsvc-leader")
	assert.Contains(c.t, c.run(commands[dashboard], "coordsvc workload show orders"), "before the move")
	c.eventually("each program runs under a new token", func() bool {
		running := c.processes()
		maps.DeleteFunc(running, func(name string, pid int) bool { return pid == processes[name] })
		return len(running) == len(processes)
	})
}

// Earlier charts named every cluster "kubernetes", and their users have kept that name.
func twoInstallationsDoNotMerge(c *cluster, commands map[string]string) {
	const values = " --set image.tag=v1,postgres.existingSecret=coordsvc-postgres,auth.existingSecret=,auth.insecureNoAuth=true" +
		",store=postgres,clusterName=kubernetes"
	in := func(namespace string) string {
		return strings.NewReplacer("namespace coordsvc", "namespace "+namespace, "-n coordsvc", "-n "+namespace).
			Replace(commands[postgres] + "kubectl -n coordsvc create secret generic coordsvc-engines --from-literal=amqp-url=")
	}
	c.run(in("first"), "helm install coordsvc deploy/helm/coordsvc -n first --wait"+values)
	const reuse = "helm upgrade coordsvc deploy/helm/coordsvc -n first --reuse-values"
	c.refuses(reuse+" --set clusterName=", "set clusterName=kubernetes")
	c.refuses(reuse+" --set clusterName=,fullnameOverride=other", "set clusterName=kubernetes")

	c.run(in("second"), "helm install coordsvc deploy/helm/coordsvc -n second"+values)
	ready := func(namespace string) string {
		return c.run("kubectl -n " + namespace + " get statefulset coordsvc -o jsonpath='{.status.readyReplicas}'")
	}
	c.eventually("all of the second installation name --cluster", func() bool {
		require.Empty(c.t, ready("second"))
		out, _ := c.try(`for ip in $(kubectl -n second get pods -o jsonpath='{.items[*].status.podIP}'); do
			curl -s "http://$ip:8080/readyz"; done`) // a pod may not listen yet
		return strings.Count(out, "give each its own --cluster") == 3
	})
	assert.Equal(c.t, "3", ready("first"))
	c.run("helm upgrade coordsvc deploy/helm/coordsvc -n second --reuse-values --set clusterName=second",
		"kubectl -n second delete pods --all", "kubectl -n second rollout status statefulset/coordsvc")
}
