package kubernetes

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnAClusterRenderedManifestsSettle(t *testing.T) {
	t.Parallel()
	c, commands := startCluster(t, "postgres"), guide(t, "postgres")
	c.run(commands[postgres], commands[gitOps], commands[dashboard], "mv coordsvc.yaml first.yaml")
	token := c.token()
	c.run(commands[gitOps], "cmp coordsvc.yaml first.yaml", "kubectl diff -f coordsvc.yaml",
		"kubectl apply --server-side --force-conflicts -f coordsvc.yaml")
	assert.Equal(t, token, c.token())
	askEach := func(namespace, token string) string {
		out, _ := c.try(`for ip in $(kubectl -n ` + namespace + ` get pods -o jsonpath='{.items[*].status.podIP}'); do
			curl -sf -H "Authorization: Bearer ` + token + `" "http://$ip:8080/readyz?verbose"; done`)
		return out
	}
	assert.Equal(t, 3, strings.Count(askEach("coordsvc", token), `"elector"`), "the replicas agree on one token")
	c.run(commands[newToken], commands[dashboard])
	assert.NotContains(t, askEach("coordsvc", token), `"elector"`)

	c.run("kubectl create namespace other", "kubectl -n coordsvc get secret coordsvc-postgres -o yaml | "+
		"sed 's/namespace: coordsvc/namespace: other/' | kubectl create -f -",
		"helm install other deploy/helm/coordsvc -n other "+
			"--set store=postgres,image.tag=v1,replicas=1,clusterName=coordsvc.coordsvc,auth.insecureNoAuth=true")
	c.eventually("a second installation is told so", func() bool {
		return strings.Contains(askEach("other", ""), "give each its own --cluster")
	})
	assert.Regexp(t, `other/other-coordsvc/\w{8}.* and .*coordsvc/coordsvc/\w{8}`, askEach("other", ""))
}

func TestOnAClusterFluxUpgradesTheReleasedChart(t *testing.T) {
	t.Parallel()
	c, commands := startCluster(t, "kubernetes"), guide(t, "kubernetes")
	c.run("mkdir released", "tar -xzf "+root(t, "testdata/released")+"/*/source.tar.gz"+" -C released deploy/helm",
		strings.Replace(commands[install], "deploy/", "released/deploy/", 1))
	token := c.token()
	const generation = "kubectl -n coordsvc get statefulset coordsvc -o jsonpath='{.metadata.generation}'"
	c.run("helm upgrade coordsvc deploy/helm/coordsvc -n coordsvc --reuse-values --wait")
	upgraded := c.run(generation)
	c.run("helm package deploy/helm/coordsvc --version 0.1.0+0123456789ab",
		"helm upgrade coordsvc coordsvc-*.tgz -n coordsvc --reuse-values --set flowSchema.enabled=true",
		commands[dashboard])
	assert.Equal(t, token, c.token())
	assert.Equal(t, upgraded, c.run(generation), "the version that Flux gives the chart restarts no pod")
	assert.NotContains(t, c.run("kubectl -n coordsvc get networkpolicy -o yaml"), "egress")
	level := c.run("kubectl get prioritylevelconfiguration leader-election -o jsonpath='{.metadata.uid}'")
	c.eventually("the Lease has the priority of elections", func() bool {
		return strings.Contains(c.run("kubectl -n coordsvc get lease coordsvc-coordsvc.coordsvc-leader -v 8 "+
			"--as system:serviceaccount:coordsvc:coordsvc"), level)
	})

	c.run("kubectl label namespace default pod-security.kubernetes.io/warn=restricted",
		"cat >sidecars.yaml <<'END'", blocks(t, "yaml")["Sidecars"], "END",
		"helm template pinned coordsvc-*.tgz -f sidecars.yaml --set store=embedded,image.tag=v1@sha256:"+strings.Repeat("a", 64)+
			" | kubectl create --dry-run=server --warnings-as-errors -f -")
}

func TestNoJobDeletesItself(t *testing.T) {
	jobs := 0
	for name, all := range examples(t) {
		for _, job := range all.jobs {
			jobs++
			assert.Nil(t, job.Spec.TTLSecondsAfterFinished, name)
		}
	}
	assert.Positive(t, jobs)
}
