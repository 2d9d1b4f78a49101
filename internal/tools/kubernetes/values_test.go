package kubernetes

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheClustersNameIsThatOfTheRelease(t *testing.T) {
	for values, want := range map[string]string{
		"store: postgres": "coordsvc.coordsvc",
		"{store: postgres, clusterName: kubernetes}":            "kubernetes",
		"{store: postgres, settings: {COORDSVC_CLUSTER: shop}}": "shop",
		"clusterName: shop": "shop",
	} {
		assert.Equal(t, want, templated(t, values).configs[0].Data["COORDSVC_CLUSTER"], values)
	}
}

func TestTheChartCreatesATokenFileUnlessThereIsOne(t *testing.T) {
	for _, values := range []string{
		"{store: embedded, auth: {existingSecret: own}}", "{store: embedded, auth: {insecureNoAuth: true}}",
	} {
		assert.Empty(t, templated(t, values).secrets, values)
	}
	const values = `{store: embedded, auth: {serviceAccounts: [{namespace: "123", name: "no", scope: worker, groups: ["a: b"]}]}}`
	secret := templated(t, values).secrets[0]
	assert.NotContains(t, secret.Data, "token")
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	require.NoError(t, os.WriteFile(file, secret.Data["tokens.yaml"], 0o600))
	assert.Regexp(t, `123/no +worker +a: b`, output(t, "token", "list", "--auth-file", file))
}

func TestTheUsualValuesOfAChartArrive(t *testing.T) {
	digest := "sha256:" + strings.Repeat("0", 64)
	all := templated(t, `
store: embedded
fullnameOverride: coord
persistence: {size: 5Gi, storageClass: fast}
image: {repository: example.org/c, digest: "`+digest+`"}
service: {type: LoadBalancer, annotations: {a: b}}
serviceAccount: {annotations: {a: c}}
ingress: {enabled: true, className: nginx, hosts: [{host: c.example.com}], tls: [{secretName: tls}]}
podLabels: {team: shop}
affinity: {nodeAffinity: {}}
extraEnv: [{name: GOMEMLIMIT, value: 400MiB}]
extraVolumes: [{name: ca, configMap: {name: ca}}]
extraVolumeMounts: [{name: ca, mountPath: /etc/ca}]
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
securityContext: {readOnlyRootFilesystem: false}
rabbitmq: {existingSecret: ""}
`)
	set, c := one(t, &all)
	pod := set.Spec.Template.Spec
	claim := set.Spec.VolumeClaimTemplates[0].Spec
	assert.Equal(t, "coord", set.Name)
	assert.Equal(t, "5Gi fast", claim.Resources.Requests.Storage().String()+" "+*claim.StorageClassName)
	assert.Equal(t, "example.org/c@"+digest, c.Image)
	assert.EqualValues(t, "LoadBalancer", all.services[0].Spec.Type)
	assert.Equal(t, "b", all.services[0].Annotations["a"])
	assert.Equal(t, "c", all.accounts[0].Annotations["a"])
	ingress := all.ingresses[0].Spec
	assert.Equal(t, "nginx tls", *ingress.IngressClassName+" "+ingress.TLS[0].SecretName)
	assert.Equal(t, "coord", ingress.Rules[0].HTTP.Paths[0].Backend.Service.Name)
	assert.Equal(t, "shop", set.Spec.Template.Labels["team"])
	assert.NotNil(t, pod.Affinity.NodeAffinity)
	env := environment(t, &all, set.Spec.Template, &c, nil)
	assert.Equal(t, "400MiB", env["GOMEMLIMIT"])
	assert.NotContains(t, env, "COORDSVC_BUS_URL")
	assert.Equal(t, "ca", pod.Volumes[len(pod.Volumes)-1].Name)
	assert.Equal(t, "/etc/ca", c.VolumeMounts[len(c.VolumeMounts)-1].MountPath)
	assert.Nil(t, pod.SecurityContext.RunAsUser)
	assert.True(t, *pod.SecurityContext.RunAsNonRoot, "the other defaults stay")
	assert.False(t, *c.SecurityContext.ReadOnlyRootFilesystem)
	assert.False(t, *c.SecurityContext.AllowPrivilegeEscalation)
}

func TestTheNotesNameTheTokenAndTheScheme(t *testing.T) {
	files, err := rendered(t, namespace, "{store: embedded, tls: {existingSecret: tls}}")
	require.NoError(t, err)
	notes := files["coordsvc/templates/NOTES.txt"]
	assert.Contains(t, notes, "get secret coordsvc-token")
	assert.NotContains(t, notes, "http://")
	assert.NotContains(t, notes, "wait until")
}

func TestANamespaceMayBeANumber(t *testing.T) {
	files, err := rendered(t, "14434", "{enabled: true, store: kubernetes, serviceMonitor: {enabled: true}}")
	require.NoError(t, err)
	for name, text := range files {
		if filepath.Ext(name) == ".yaml" {
			decode(t, []byte(text))
		}
	}
}

func TestThePolicyRestrictsEgressOnlyOnRequest(t *testing.T) {
	defaults, err := os.ReadFile(filepath.Join(deploy, "helm", "coordsvc", "values.yaml"))
	require.NoError(t, err)
	for _, values := range []string{
		"", "store: postgres", strings.Replace(string(defaults), `store: ""`, "store: consul", 1), "networkPolicy: {apiFrom: [podSelector: {}]}",
	} {
		policy := templated(t, values).policies[0].Spec
		assert.Len(t, policy.PolicyTypes, 1, values)
		assert.Empty(t, policy.Egress, values)
	}
	for _, name := range []string{"dnsTo", "consulTo", "postgresTo", "apiServerTo", "rabbitmqTo", "webhooksTo"} {
		policy := templated(t, "networkPolicy: {"+name+": [ipBlock: {cidr: 10.1.0.0/16}]}").policies[0].Spec
		assert.Len(t, policy.PolicyTypes, 2, name)
		assert.Len(t, policy.Egress, 6, name)
	}
}

func TestLinksLeadToTheIngress(t *testing.T) {
	const ingress = "ingress: {enabled: true, hosts: [host: c.example.com]"
	for values, want := range map[string]string{
		ingress + "}": "http://c.example.com/",
		ingress + ", tls: [{}]}\nsettings: {COORDSVC_BASE_PATH: /c/}":      "https://c.example.com/c",
		ingress + "}\nsettings: {COORDSVC_DASHBOARD_URL: 'https://own'}":   "https://own",
		ingress + "}\nsettings: {COORDSVC_OIDC_ISSUER: 'https://id'}":      "",
		ingress + "}\nextraEnv: [{name: COORDSVC_CONFIG, value: /c.yaml}]": "",
		"ingress: {enabled: true, hosts: [host: '*.example.com']}":         "",
	} {
		assert.Equal(t, want, templated(t, values).configs[0].Data["COORDSVC_DASHBOARD_URL"], values)
	}
}

func TestTheManualsSidecarAndTheBusArrive(t *testing.T) {
	all := templated(t, blocks(t, "yaml")["Sidecars"]+"bus: {existingSecret: broker}")
	set, c := one(t, &all)
	pod := set.Spec.Template.Spec
	assert.EqualValues(t, "Always", *pod.InitContainers[0].RestartPolicy)
	env := environment(t, &all, set.Spec.Template, &c, nil)
	assert.True(t, mounted(pod, &c, env["COORDSVC_BUS_URL_FILE"]))
	assert.NotContains(t, env, "COORDSVC_BUS_URL")
}
