package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/coordsvc/coordsvc/internal/auth/issuers"
)

// GitHub Actions gives these to a job with the permission id-token: write. Its ID tokens last five minutes, and a wait
// for a rollout may take longer.
const (
	envJobIssuer = "ACTIONS_ID_TOKEN_REQUEST_URL"
	envJobProof  = "ACTIONS_ID_TOKEN_REQUEST_TOKEN"
	renewBefore  = time.Minute
)

// bearer returns the token to send. It replaces a job's ID token that is about to expire.
func (c *connection) bearer(ctx context.Context) (string, error) {
	f := c.flags
	if f.streams.getenv(envJobIssuer) == "" {
		return c.token, nil
	}
	given := unverifiedClaims(c.token)
	if len(given.Audience) != 1 || !expiresWithin(given, renewBefore) {
		return c.token, nil
	}
	var err error
	if expiresWithin(unverifiedClaims(f.jobToken), renewBefore) {
		err = f.renewJobToken(ctx, given.Audience[0])
	}
	renewed := unverifiedClaims(f.jobToken)
	switch {
	case renewed.Issuer == given.Issuer && renewed.Subject == given.Subject && !expiresWithin(renewed, 0):
		return f.jobToken, nil
	case err != nil && expiresWithin(given, 0):
		return "", fmt.Errorf("renew the job's ID token: %w", err)
	}
	return c.token, nil
}

func expiresWithin(c *jwt.Claims, d time.Duration) bool { return time.Until(c.Expiry.Time()) <= d }

// unverifiedClaims decodes a JWT's claims without checking its signature. They are zero if the token is not a JWT.
func unverifiedClaims(token string) *jwt.Claims {
	claims := new(jwt.Claims)
	if parsed, err := jwt.ParseSigned(token, issuers.Algorithms()); err == nil {
		_ = parsed.UnsafeClaimsWithoutVerification(claims)
	}
	return claims
}

func (f *clientFlags) renewJobToken(ctx context.Context, audience string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, f.streams.getenv(envJobIssuer), http.NoBody)
	if err != nil {
		return err
	}
	query := request.URL.Query()
	query.Set("audience", audience)
	request.URL.RawQuery = query.Encode()
	request.Header.Set("Authorization", "Bearer "+f.streams.getenv(envJobProof))
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	var issued struct{ Value string }
	if json.NewDecoder(io.LimitReader(response.Body, maxResponse)).Decode(&issued) != nil || issued.Value == "" {
		return fmt.Errorf("%s answered %s without a token", request.URL.Host, response.Status)
	}
	f.jobToken = issued.Value
	return nil
}
