//go:build e2e && engines && kubernetes

package e2e

import (
	"crypto/x509"
	"encoding/pem"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
)

// podToken creates the pod worker-1 of the account worker, and returns a function that issues its tokens.
func podToken(t *testing.T, k *engine.Kubernetes, namespace string) func(audiences ...string) string {
	t.Helper()
	k.Call(t, http.MethodPost, "/api/v1/namespaces", object{"metadata": object{
		"name": namespace, "labels": object{"pod-security.kubernetes.io/enforce": "baseline"},
	}})
	k.Create(t, "/api/v1/namespaces/"+namespace+"/serviceaccounts", "worker")
	k.Call(t, http.MethodPost, "/api/v1/namespaces/"+namespace+"/pods", object{
		"metadata": object{"name": "worker-1"},
		"spec":     object{"serviceAccountName": "worker", "containers": []object{{"name": "c", "image": "none"}}},
	})
	return func(audiences ...string) string {
		return k.Token(t, namespace, "worker", object{
			"audiences": audiences, "boundObjectRef": object{"apiVersion": "v1", "kind": "Pod", "name": "worker-1"},
		})
	}
}

// resigned changes one claim with the cluster's own key: the API server issues no token of under ten minutes.
func resigned(t *testing.T, k *engine.Kubernetes, token, claim string, value any) string {
	t.Helper()
	text, err := os.ReadFile(k.SigningKeyFile())
	require.NoError(t, err)
	block, _ := pem.Decode(text)
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	require.NoError(t, err)
	parsed, err := jwt.ParseSigned(token, []jose.SignatureAlgorithm{jose.RS256})
	require.NoError(t, err)
	var claims object
	require.NoError(t, parsed.UnsafeClaimsWithoutVerification(&claims))
	claims[claim] = value
	signer, err := jose.NewSigner(
		jose.SigningKey{Algorithm: jose.RS256, Key: jose.JSONWebKey{Key: key, KeyID: parsed.Headers[0].KeyID}}, nil)
	require.NoError(t, err)
	token, err = jwt.Signed(signer).Claims(claims).Serialize()
	require.NoError(t, err)
	return token
}

func TestOnKubernetesOnlyTheAdmittedAccountsTokensPass(t *testing.T) {
	k := engine.StartKubernetes(t)
	_, accountDir := k.Namespace(t)
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	require.NoError(t, os.WriteFile(file, []byte(
		"service_accounts: [{namespace: orders, name: worker, scope: worker, groups: [orders], bind_to_pod: true}]"), 0o600))
	s := serve(t, t.TempDir(), "--auth-file", file, "--kubernetes-url", k.URL(), "--kubernetes-account-dir", accountDir)
	beat := func(token, group, id string) int {
		body := object{"group": group, "instance_id": id}
		status, _, err := s.with(token).try(http.MethodPost, "/v1/heartbeats", body)
		require.NoError(t, err)
		return status
	}
	issue := podToken(t, k, "orders")
	good := issue("coordsvc")
	assert.Equal(t, http.StatusOK, beat(good, "orders", "worker-1"))
	assert.Equal(t, http.StatusForbidden, beat(good, "orders", "worker-2"))
	assert.Equal(t, http.StatusForbidden, beat(good, "billing", "worker-1"))
	for name, token := range map[string]string{
		"another namespace":         podToken(t, k, "staging")("coordsvc"),
		"another audience":          issue("vault"),
		"the API server's audience": issue(),
		"another cluster":           podToken(t, engine.StartKubernetes(t), "orders")("coordsvc"),
		"another issuer":            resigned(t, k, good, "iss", "https://elsewhere.example"),
		"expired":                   resigned(t, k, good, "exp", time.Now().Unix()-1),
	} {
		assert.Equal(t, http.StatusUnauthorized, beat(token, "orders", "worker-1"), name)
	}

	unseen := resigned(t, k, good, "exp", time.Now().Add(time.Minute).Unix())
	k.Kill(1)
	assert.Equal(t, http.StatusOK, beat(good, "orders", "worker-1"))
	assert.Equal(t, http.StatusOK, beat(unseen, "orders", "worker-1"))
	assert.NotContains(t, s.logged(), "eyJ")
}
