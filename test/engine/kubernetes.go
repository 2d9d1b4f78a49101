package engine

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/coordsvc/coordsvc/test/program"
)

// Kubernetes is an API server, node 1, with its etcd.
type Kubernetes struct{ *instance }

// StartKubernetes starts one, and removes it when the test ends.
func StartKubernetes(tb testing.TB) *Kubernetes {
	tb.Helper()
	return &Kubernetes{start(tb, "kubernetes", 1)}
}

// URL begins with https://.
func (k *Kubernetes) URL() string { return k.env["SERVICES_KUBERNETES_URL"] }

// SigningKeyFile has the PEM key that signs the ServiceAccounts' tokens.
func (k *Kubernetes) SigningKeyFile() string { return k.env["SERVICES_KUBERNETES_SIGNING_KEY"] }

func (k *Kubernetes) ca(tb testing.TB) []byte {
	tb.Helper()
	pem, err := os.ReadFile(k.env["SERVICES_KUBERNETES_CA_FILE"])
	require.NoError(tb, err)
	return pem
}

// Object is a request's body, or an answer.
type Object = map[string]any

// Call sends an administrator's request, which must succeed. PATCH takes a merge patch.
func (k *Kubernetes) Call(tb testing.TB, method, path string, body Object) (answer Object) {
	tb.Helper()
	text, err := json.Marshal(body)
	require.NoError(tb, err)
	if body == nil {
		text = nil
	}
	request, err := http.NewRequestWithContext(tb.Context(), method, k.URL()+path, bytes.NewReader(text))
	require.NoError(tb, err)
	request.Header.Set("Authorization", "Bearer "+k.env["SERVICES_KUBERNETES_TOKEN"])
	request.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(k.ca(tb))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	require.NoError(tb, err)
	defer response.Body.Close()
	require.NoError(tb, json.NewDecoder(response.Body).Decode(&answer))
	require.Less(tb, response.StatusCode, http.StatusMultipleChoices, "%s %s: %v", method, path, answer)
	return answer
}

// Create creates an object that has only a name.
func (k *Kubernetes) Create(tb testing.TB, collection, name string) {
	tb.Helper()
	k.Call(tb, http.MethodPost, collection, Object{"metadata": Object{"name": name}})
}

// Token issues one for a ServiceAccount, with the spec of a TokenRequest.
func (k *Kubernetes) Token(tb testing.TB, namespace, account string, spec Object) string {
	tb.Helper()
	path := "/api/v1/namespaces/" + namespace + "/serviceaccounts/" + account + "/token"
	status, _ := k.Call(tb, http.MethodPost, path, Object{"spec": spec})["status"].(Object)
	token, _ := status["token"].(string)
	return token
}

// Namespace creates one with the ServiceAccount coordsvc, which has the shipped Role. accountDir is what a pod of that
// account finds mounted.
func (k *Kubernetes) Namespace(tb testing.TB) (name, accountDir string) {
	tb.Helper()
	name = strings.ToLower(rand.Text())
	k.Create(tb, "/api/v1/namespaces", name)
	k.Create(tb, "/api/v1/namespaces/"+name+"/serviceaccounts", "coordsvc")
	for _, kind := range []string{"role", "rolebinding"} {
		text, err := os.ReadFile(program.Path(tb, "deploy/kustomize/components/kubernetes/"+kind+".yaml"))
		require.NoError(tb, err)
		var manifest Object
		require.NoError(tb, yaml.Unmarshal(text, &manifest))
		k.Call(tb, http.MethodPost, "/apis/rbac.authorization.k8s.io/v1/namespaces/"+name+"/"+kind+"s", manifest)
	}
	accountDir = tb.TempDir()
	token := k.Token(tb, name, "coordsvc", Object{})
	require.NoError(tb, os.WriteFile(filepath.Join(accountDir, "token"), []byte(token), 0o600))
	require.NoError(tb, os.WriteFile(filepath.Join(accountDir, "ca.crt"), k.ca(tb), 0o600))
	k.awaitRole(tb, name)
	return name, accountDir
}

// awaitRole waits for the API server's cache of permissions.
func (k *Kubernetes) awaitRole(tb testing.TB, namespace string) {
	tb.Helper()
	review := Object{"spec": Object{
		"user":               "system:serviceaccount:" + namespace + ":coordsvc",
		"resourceAttributes": Object{"namespace": namespace, "verb": "get", "resource": "secrets"},
	}}
	for range 1000 {
		answer := k.Call(tb, http.MethodPost, "/apis/authorization.k8s.io/v1/subjectaccessreviews", review)
		status, _ := answer["status"].(Object)
		if allowed, _ := status["allowed"].(bool); allowed {
			return
		}
	}
	tb.Fatal("the Role does not take effect")
}
