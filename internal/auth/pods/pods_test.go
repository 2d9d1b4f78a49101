package pods

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth"
)

const accounts = `service_accounts:
  - {namespace: orders, name: worker, scope: worker, groups: [orders], bind_to_pod: true}
  - {namespace: orders, name: job, scope: operator}
`

type object = map[string]any

// rig is a Source with an issuer in memory. test/e2e has the same with a real one.
type rig struct {
	*Source

	t    *testing.T
	path string
	log  bytes.Buffer

	mu    sync.Mutex
	key   jose.JSONWebKey
	down  bool
	reads int
}

func newKey(t *testing.T, id string) jose.JSONWebKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	return jose.JSONWebKey{Key: key, KeyID: id, Algorithm: string(jose.ES256)}
}

func bubble(t *testing.T, file string, test func(*testing.T, *rig)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := &rig{t: t, path: filepath.Join(t.TempDir(), "tokens.yaml"), key: newKey(t, "first")}
		r.save(file)
		tokens, err := auth.Open(auth.Options{Path: r.path})
		require.NoError(t, err)
		r.Source = New(Options{
			File: tokens, Audience: "coordsvc", Get: r.get, Logger: slog.New(slog.NewTextHandler(&r.log, nil)),
		})
		go func() { _ = r.Run(t.Context()) }()
		synctest.Wait()
		test(t, r)
	})
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (r *rig) save(file string) { require.NoError(r.t, os.WriteFile(r.path, []byte(file), 0o600)) }

func (r *rig) with(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change()
}

func (r *rig) get(_ context.Context, path string, into any) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.down {
		return errors.New("connection refused")
	}
	answer := object{"issuer": "https://ours"}
	if path == "/openid/v1/jwks" {
		r.reads++
		answer = object{"keys": []any{r.key.Public()}}
	}
	text, err := json.Marshal(answer)
	return errors.Join(err, json.Unmarshal(text, into))
}

func subject(namespace, account, pod string) object {
	return object{"namespace": namespace, "serviceaccount": object{"name": account}, "pod": object{"name": pod}}
}

// sign returns a token of the pod worker-1 that lasts an hour, with these changes.
func (r *rig) sign(key jose.JSONWebKey, changes object) string {
	c := object{
		"iss": "https://ours", "aud": []string{"coordsvc"}, "exp": time.Now().Add(time.Hour).Unix(),
		"nbf": time.Now().Unix(), "kubernetes.io": subject("orders", "worker", "worker-1"),
	}
	maps.Copy(c, changes)
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(key.Algorithm), Key: key}, nil)
	require.NoError(r.t, err)
	token, err := jwt.Signed(signer).Claims(c).Serialize()
	require.NoError(r.t, err)
	return token
}

func (r *rig) accepts(token string) bool {
	_, ok := r.Verify(token)
	return ok
}

func TestVerifyMapsAnAccountToItsPrincipal(t *testing.T) {
	bubble(t, accounts, func(t *testing.T, r *rig) {
		p, _ := r.Verify(r.sign(r.key, nil))
		assert.Equal(t, auth.Principal{
			Name: "orders/worker", Scope: auth.Worker, Groups: []string{"orders"}, Instances: []string{"worker-1"},
		}, p)
		p, _ = r.Verify(r.sign(r.key, object{"kubernetes.io": subject("orders", "job", "job-1")}))
		assert.Equal(t, auth.Principal{Name: "orders/job", Scope: auth.Operator}, p)
	})
}

func TestVerifyLogsWhyItRefusesButNotTheToken(t *testing.T) {
	bubble(t, accounts, func(t *testing.T, r *rig) {
		shared := jose.JSONWebKey{Key: make([]byte, 32), KeyID: "first", Algorithm: string(jose.HS256)}
		for reason, token := range map[string]string{
			"staging/worker is not among": r.sign(r.key, object{"kubernetes.io": subject("staging", "worker", "w")}),
			"orders/default is not among": r.sign(r.key, object{"kubernetes.io": subject("orders", "default", "w")}),
			"names no pod":                r.sign(r.key, object{"kubernetes.io": subject("orders", "worker", "")}),
			"has the audience":            r.sign(r.key, object{"aud": "https://ours"}),
			"its issuer is":               r.sign(r.key, object{"iss": "https://theirs"}),
			"has expired":                 r.sign(r.key, object{"exp": time.Now().Unix()}),
			"has no expiry":               r.sign(r.key, object{"exp": nil}),
			"not valid yet":               r.sign(r.key, object{"nbf": time.Now().Add(10 * time.Minute).Unix()}),
			"its signature is wrong":      r.sign(newKey(t, "first"), nil),
			"no key of this cluster":      r.sign(newKey(t, "theirs"), nil),
			"signature that Kubernetes":   r.sign(shared, nil),
			"it is not a JWT":             "eyJhbGciOiJub25lIn0.e30.",
		} {
			pass(time.Second)
			r.log.Reset()
			assert.False(t, r.accepts(token), reason)
			assert.Contains(t, r.log.String(), reason)
			assert.NotContains(t, r.log.String(), "eyJ")
		}
		assert.Empty(t, r.verified)
	})
}

func TestVerifyNeedsNoIssuerUntilTheTokenExpires(t *testing.T) {
	bubble(t, accounts, func(t *testing.T, r *rig) {
		r.with(func() { r.down = true })
		token := r.sign(r.key, nil)
		began := time.Now()
		assert.True(t, r.accepts(token))
		assert.Zero(t, time.Since(began))
		pass(time.Hour - 1)
		assert.True(t, r.accepts(token))
		assert.Empty(t, r.Problem())
		pass(1)
		assert.False(t, r.accepts(token))
		r.with(func() { r.down = false })
		pass(2 * lookEvery)
		assert.Empty(t, r.verified)
	})
}

func TestVerifyFollowsARotationOfKeys(t *testing.T) {
	bubble(t, accounts, func(t *testing.T, r *rig) {
		first := r.sign(r.key, nil)
		require.True(t, r.accepts(first))
		r.with(func() { r.key = newKey(t, "second") })
		second := r.sign(r.key, nil)
		assert.True(t, r.accepts(second), "a new key is read at once")
		assert.False(t, r.accepts(first))
		r.with(func() { r.key = newKey(t, "third") })
		pass(refreshEvery + lookEvery)
		assert.False(t, r.accepts(second), "a withdrawn key ends its cached tokens")
	})
}

func TestVerifyReadsTheKeysOnceForManyUnknownOnes(t *testing.T) {
	bubble(t, accounts, func(t *testing.T, r *rig) {
		token := r.sign(newKey(t, "theirs"), nil)
		var callers sync.WaitGroup
		for range 100 {
			callers.Go(func() { assert.False(t, r.accepts(token)) })
		}
		callers.Wait()
		r.with(func() { assert.Equal(t, 2, r.reads) })
	})
}

func TestVerifyFollowsTheFile(t *testing.T) {
	const noAccounts = "tokens: [{id: ab12cd34, name: a, scope: admin, created_at: 2026-01-02T03:04:05Z, hash: 'sha256:" +
		"0000000000000000000000000000000000000000000000000000000000000000'}]"
	bubble(t, noAccounts, func(t *testing.T, r *rig) {
		token := r.sign(r.key, nil)
		assert.False(t, r.accepts(token))
		r.with(func() {
			assert.Zero(t, r.reads, "without accounts, the API server is not called")
			r.down = true
		})
		r.save(accounts)
		pass(3 * time.Second)
		assert.Contains(t, r.Problem(), "connection refused")
		r.with(func() { r.down = false })
		assert.True(t, r.accepts(token))
		assert.Empty(t, r.Problem())
		r.save("service_accounts: [{namespace: orders, name: job, scope: operator}]")
		pass(2 * time.Second)
		assert.False(t, r.accepts(token))
	})
}
