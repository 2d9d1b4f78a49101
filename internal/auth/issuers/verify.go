package issuers

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/coordsvc/coordsvc/internal/auth"
)

// clockLeeway is the allowed clock skew for a token that is not valid yet.
const clockLeeway = time.Minute

// Algorithms returns the accepted signature algorithms, which are all asymmetric.
func Algorithms() []jose.SignatureAlgorithm {
	return []jose.SignatureAlgorithm{
		jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512,
		jose.EdDSA,
	}
}

// token is an unexpired JWT that a known issuer has signed. Its audience has not been checked yet.
type token struct {
	*oidc.IDToken
	signer

	claims claims
	// ofCluster and ofListed say whether the issuer is the Kubernetes cluster, a configured one, or both.
	ofCluster, ofListed bool
}

// signer has the keys that verified a token.
type signer struct {
	issuer *issuer
	keys   *keySet
}

// verify checks a JWT's algorithm, issuer, signature and times. Its errors are safe to show to the token's sender.
func (s *Source) verify(text string) (*token, error) {
	parsed, err := jwt.ParseSigned(text, Algorithms())
	if wrong, is := errors.AsType[*jose.ErrUnexpectedSignatureAlgorithm](err); is {
		return nil, fmt.Errorf("its algorithm %.20q has no public key; sign it with one such as RS256", wrong.Got)
	}
	var said jwt.Claims
	if err != nil || parsed.UnsafeClaimsWithoutVerification(&said) != nil {
		return nil, errors.New("it is not a JWT")
	}
	t := &token{}
	sources, err := s.sourcesFor(t, said.Issuer)
	if err != nil {
		return nil, err
	}
	err = t.checkSignature(sources, text, parsed.Headers[0])
	for i := 0; err != nil && i < len(sources); i++ { // the issuer may have a new key
		sources[i].awaitRead()
		err = t.checkSignature(sources, text, parsed.Headers[0])
	}
	switch {
	case err != nil:
		return nil, err
	case said.Expiry == nil:
		return nil, errors.New("it has no expiry")
	case !time.Now().Before(t.Expiry):
		return nil, fmt.Errorf("the token of %q has expired; get a new one, or reread its file", t.Subject)
	case said.NotBefore.Time().After(time.Now().Add(clockLeeway)):
		return nil, errors.New("it is not valid yet; check the clocks")
	}
	return t, t.Claims(&t.claims)
}

// sourcesFor returns the key sources for the issuer that a token names, and sets t.ofCluster and t.ofListed.
func (s *Source) sourcesFor(t *token, named string) (sources []*issuer, _ error) {
	t.ofListed = slices.Contains(s.listedNames(), auth.IssuerName(named))
	if s.HasAccounts() {
		if !t.ofListed && s.apiServer.awaitKeys() == nil {
			return nil, errors.New("the cluster's keys have not been read yet")
		}
		keys := s.apiServer.keys.Load()
		t.ofCluster = keys != nil && keys.Issuer == named
	}
	if t.ofCluster {
		sources = append(sources, s.apiServer)
	}
	switch {
	case t.ofListed:
		return append(sources, s.issuerOf(auth.IssuerName(named))), nil
	case t.ofCluster:
		return append(sources, s.clusterIssuer), nil
	}
	return nil, fmt.Errorf("its issuer is %.200q, which neither --oidc-issuer nor the token file admits", named)
}

func (t *token) checkSignature(sources []*issuer, text string, header jose.Header) error {
	var failure error
	read := false
	for _, source := range sources {
		keys := source.keys.Load()
		if keys == nil {
			continue
		}
		read = true
		for _, key := range keys.Keys {
			if header.KeyID != "" && header.KeyID != key.KeyID {
				continue
			}
			t.IDToken, failure = verifyWith(key, keys.Issuer, text, header.Algorithm)
			if failure == nil {
				t.signer = signer{source, keys}
				return nil
			}
		}
	}
	switch {
	case failure != nil:
		return failure
	case read:
		return errors.New("no known key of its issuer has signed it")
	}
	return errors.New("its issuer's keys cannot be read; the service's log has the cause")
}

func verifyWith(key jose.JSONWebKey, issuer, text, algorithm string) (*oidc.IDToken, error) {
	if key.Algorithm != "" && key.Algorithm != algorithm {
		return nil, fmt.Errorf("its algorithm is %s, and its key is for %s", algorithm, key.Algorithm)
	}
	// The caller checks the audience, which differs by entry, and verify checks the times with clearer errors.
	config := &oidc.Config{SupportedSigningAlgs: []string{algorithm}, SkipClientIDCheck: true, SkipExpiryCheck: true}
	keys := &oidc.StaticKeySet{PublicKeys: []crypto.PublicKey{key.Key}}
	return oidc.NewVerifier(issuer, keys, config).Verify(context.Background(), text) // it sends no request
}
