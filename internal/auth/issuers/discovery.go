package issuers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"

	"github.com/coordsvc/coordsvc/internal/auth"
)

const (
	requestTimeout = 10 * time.Second
	maxResponse    = 1 << 20
)

// keySet is an issuer's discovery document, and its keys.
type keySet struct {
	Issuer      string   `json:"issuer"`
	KeysURL     string   `json:"jwks_uri"`
	AuthURL     string   `json:"authorization_endpoint"`
	TokenURL    string   `json:"token_endpoint"`
	UserInfoURL string   `json:"userinfo_endpoint"`
	Scopes      []string `json:"scopes_supported"`

	Keys []jose.JSONWebKey `json:"keys"`
}

type getJSON = func(ctx context.Context, address string, into any) error

// readKeys fetches a JSON Web Key Set. It skips keys of unknown types, as RFC 7517 requires.
func (k *keySet) readKeys(ctx context.Context, get getJSON, address string) error {
	var listed struct{ Keys []json.RawMessage }
	if err := get(ctx, address, &listed); err != nil {
		return err
	}
	k.Keys = nil
	for _, text := range listed.Keys {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(text) == nil && key.IsPublic() && key.Use != "enc" {
			k.Keys = append(k.Keys, jose.JSONWebKey{Key: key.Key, KeyID: key.KeyID, Algorithm: key.Algorithm})
		}
	}
	if len(k.Keys) == 0 {
		return fmt.Errorf("%s lists no signing key", address)
	}
	return nil
}

// discover fetches an issuer's discovery document and keys.
func (s *Source) discover(ctx context.Context, name string) (*keySet, error) {
	ctx = oidc.ClientContext(ctx, s.client)
	provider, err := oidc.NewProvider(ctx, name)
	if other, is := errors.AsType[*oidc.IssuerMismatchError](err); is && auth.IssuerName(other.Discovered) == name {
		provider, err = oidc.NewProvider(ctx, other.Discovered) // it ends with a slash
	}
	keys := &keySet{}
	if err == nil {
		err = provider.Claims(keys)
	}
	if err == nil {
		err = keys.readKeys(ctx, s.get, keys.KeysURL)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %.300s", name, err.Error()) // it may quote a whole page
	}
	return keys, nil
}

// discoverAtAPIServer fetches the cluster's keys from the Kubernetes API server. It ignores the document's jwks_uri,
// which on managed clusters names a host that pods cannot reach.
func (s *Source) discoverAtAPIServer(ctx context.Context) (*keySet, error) {
	keys := &keySet{}
	if err := s.opts.Get(ctx, "/.well-known/openid-configuration", keys); err != nil {
		return nil, err
	}
	return keys, keys.readKeys(ctx, s.opts.Get, "/openid/v1/jwks")
}

func (s *Source) get(ctx context.Context, address string, into any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err != nil {
		return err
	}
	response, err := s.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answered %s", address, response.Status)
	}
	return json.NewDecoder(response.Body).Decode(into)
}

// guardedTransport requires TLS for every URL, including those from documents and redirects, and limits the size of
// responses.
type guardedTransport struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t guardedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := auth.CheckIssuerURL(r.URL.String()); err != nil {
		return nil, fmt.Errorf("the address %w", err)
	}
	r = r.Clone(r.Context())
	r.Close = true // requests are minutes apart
	response, err := t.next.RoundTrip(r)
	if err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, maxResponse)
	}
	return response, err
}
