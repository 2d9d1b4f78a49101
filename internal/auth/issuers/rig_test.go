package issuers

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
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth"
)

type object = map[string]any

// rig is a Source with an issuer in memory. test/e2e has the same with a real one.
type rig struct {
	*Source

	t    *testing.T
	path string
	log  bytes.Buffer

	mu     sync.Mutex
	key    jose.JSONWebKey
	down   bool
	reads  int
	stored []byte
	// public is the key in each issuer's own document. answers are the provider's to other paths.
	public  jose.JSONWebKey
	answers map[string]object
	scopes  []string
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
		r.public = newKey(t, "public")
		r.save(file)
		tokens, err := auth.Open(auth.Options{Path: r.path})
		require.NoError(t, err)
		r.Source = New(Options{
			File: tokens, Audience: "coordsvc", Get: r.get, Logger: slog.New(slog.NewTextHandler(&r.log, nil)),
			Transport: r, Store: r, Provider: Provider{Issuer: "https://login", ClientID: "dashboard"},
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
	response := object{"issuer": "https://ours"}
	if path == "/openid/v1/jwks" {
		r.reads++
		response = object{"keys": []any{r.key.Public()}}
	}
	text, err := json.Marshal(response)
	return errors.Join(err, json.Unmarshal(text, into))
}

// RoundTrip is every issuer. The name of the provider ends with a slash.
func (r *rig) RoundTrip(request *http.Request) (*http.Response, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.down {
		return nil, errors.New("connection refused")
	}
	base := "https://" + request.URL.Host
	response := r.answers[request.URL.Path]
	switch request.URL.Path {
	case "/.well-known/openid-configuration":
		response = object{
			"issuer": strings.Replace(base, "login", "login/", 1), "jwks_uri": base + "/keys",
			"authorization_endpoint": base + "/auth", "token_endpoint": base + "/token",
			"userinfo_endpoint": base + "/me", "scopes_supported": r.scopes,
		}
	case "/keys":
		response = object{"keys": []any{object{"kty": "of the future"}, r.public.Public()}}
	}
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	err := json.NewEncoder(w).Encode(response)
	return w.Result(), err
}

func (r *rig) IssuerKeys() (stored []byte, leads bool) {
	r.with(func() { stored = r.stored })
	return stored, true
}

func (r *rig) StoreIssuerKeys(_ context.Context, keys []byte) error {
	r.with(func() { r.stored = keys })
	return nil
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
	maps.DeleteFunc(c, func(_ string, value any) bool { return value == nil })
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(key.Algorithm), Key: key}, nil)
	require.NoError(r.t, err)
	token, err := jwt.Signed(signer).Claims(c).Serialize()
	require.NoError(r.t, err)
	return token
}

func (r *rig) accepts(token string) bool {
	_, err := r.Identify(token)
	return err == nil
}
