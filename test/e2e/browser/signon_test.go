//go:build browser

package browser

import (
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/program"
)

const clientSecret = "a secret of the test, long enough"

// issuerURL is on another site than the service's 127.0.0.1, so the browser applies SameSite.
func issuerURL(t *testing.T) string {
	t.Helper()
	return "http://" + strings.Replace(loopback.ReserveAddr(t), "127.0.0.1", "localhost", 1)
}

// startIssuer runs npm's oidc-provider, with a new key.
func startIssuer(t *testing.T, issuer, callback string) (stop func()) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program.Need(t, "node"), "testdata/issuer/issuer.mjs",
		program.Built(t, "issuer/node_modules"), issuer, callback)
	cmd.Stderr = t.Output()
	require.NoError(t, cmd.Start())
	stop = sync.OnceFunc(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	t.Cleanup(stop)
	awaitAnswer(t, issuer+"/jwks", "", "keys")
	return stop
}

// awaitAnswer repeats a request until its answer has a text.
func awaitAnswer(t *testing.T, address, token, want string) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address, http.NoBody)
		require.NoError(c, err)
		r.Header.Set("Authorization", "Bearer "+token)
		w, err := http.DefaultClient.Do(r)
		require.NoError(c, err)
		defer w.Body.Close()
		body, err := io.ReadAll(w.Body)
		require.NoError(c, err)
		assert.Contains(c, string(body), want)
	}, patience, 100*time.Millisecond)
}

func pipelineToken(t *testing.T, issuer, options string) string {
	t.Helper()
	client := clientcredentials.Config{
		ClientID: "pipeline", ClientSecret: clientSecret, TokenURL: issuer + "/token",
		EndpointParams: url.Values{"resource": {"urn:api?" + options}},
	}
	token, err := client.Token(t.Context())
	require.NoError(t, err)
	return token.AccessToken
}

func (b *tab) loginAtIssuer(name string) {
	b.t.Helper()
	b.says("h1", "Issuer")
	b.do(chromedp.SetValue(chromedp.CSS("#name"), name), chromedp.Click(chromedp.CSS("button")))
}

// tamperedLogin begins a login, and changes one parameter on the way to the issuer.
func (b *tab) tamperedLogin(s *coordsvc, parameter string) {
	b.t.Helper()
	r, err := http.NewRequestWithContext(b.t.Context(), http.MethodGet, s.url("/login/oidc"), http.NoBody)
	require.NoError(b.t, err)
	w, err := http.DefaultTransport.RoundTrip(r)
	require.NoError(b.t, err)
	require.NoError(b.t, w.Body.Close())
	b.open(s.url("/login"))
	eval[string](b, "document.cookie = "+quoted(w.Cookies()[0].Name+"="+w.Cookies()[0].Value))
	b.open(strings.Replace(w.Header.Get("Location"), "&"+parameter+"=", "&"+parameter+"=x", 1))
}

func TestPeopleAndPipelinesSignInAtARealIssuerThroughAStandby(t *testing.T) {
	t.Parallel()
	issuer, further := issuerURL(t), issuerURL(t)
	file, secret := filepath.Join(t.TempDir(), "tokens.yaml"), filepath.Join(t.TempDir(), "secret")
	identities := "rights_add_up: true\nidentities:\n" +
		"- {claims: {groups: shop-team}, scope: operator, groups: [shop]}\n" +
		"- {claims: {sub: pipeline}, scope: operator}\n"
	require.NoError(t, os.WriteFile(file, []byte(identities), 0o600))
	require.NoError(t, os.WriteFile(secret, []byte(clientSecret+"\r\n"), 0o600))
	args := []string{
		"--consul-addr", engine.StartConsul(t, 1).Addr(1), "--auth-file", file, "--oidc-issuer", issuer + "/",
		"--oidc-client-secret-file", secret,
	}
	leader := startService(t, args...)
	awaitAnswer(t, leader.url("/login/oidc"), "", "The issuer is unavailable")
	s := startService(t, append(args, "--identity", "replica-b")...)
	callback := s.url("/login/callback")
	stopIssuer := startIssuer(t, issuer, callback)
	pipeline := pipelineToken(t, issuer, "")
	for _, replica := range []*coordsvc{leader, s} {
		awaitAnswer(t, replica.url("/v1/leader"), pipeline, `"identity":"replica-a"`)
	}
	s.beatAs(pipeline, `{"group": "shop", "instance_id": "worker-1"}`)

	b, stranger := openTab(t), openTab(t)
	b.failing, b.outage, stranger.failing = true, true, true
	b.open(s.url("/peers/worker-1?group=shop"))
	b.click("#sign-on")
	b.loginAtIssuer("shop")
	b.says(".account", "oidc:shop@example.com")
	b.click(`#part-peer a[href*="/actions/drain"]`)
	b.confirm("Ask worker-1 to drain?")
	awaitAnswer(t, s.url("/v1/audit?group=shop"), pipeline, `"by":"oidc:shop@example.com"`)
	b.open(s.url("/system"))
	b.says("h1", "Your token does not allow this")

	stranger.open(s.url("/login/oidc"))
	stranger.loginAtIssuer("guest")
	stranger.says(".banner", `is not among the token file's identities; its claim groups is ["guest-team"]`)
	for parameter, cause := range map[string]string{
		"state": "no login with that state", "nonce": "its nonce", "code_challenge": "invalid_grant",
	} {
		stranger.tamperedLogin(s, parameter)
		stranger.says(".banner", cause)
	}
	for options, cause := range map[string]string{
		"aud=wiki": "its audience", "alg=HS256": "its algorithm", "ttl=1": "has expired",
	} {
		awaitAnswer(t, s.url("/v1/peers"), pipelineToken(t, issuer, options), cause)
	}
	startIssuer(t, further, callback)
	awaitAnswer(t, s.url("/v1/peers"), pipelineToken(t, further, ""), "its issuer is")
	identities += "- {issuer: '" + further + "', audience: coordsvc, claims: {sub: pipeline}, scope: viewer}\n"
	require.NoError(t, os.WriteFile(file, []byte(identities), 0o600))
	awaitAnswer(t, s.url("/v1/peers"), pipelineToken(t, further, ""), "worker-1")

	// Tokens and sessions outlast the issuer, and the leader too.
	stopIssuer()
	leader.stop()
	awaitAnswer(t, s.url("/v1/peers"), pipeline, "worker-1")
	b.open(s.url("/"))
	b.says(".account", "oidc:shop@example.com")

	startIssuer(t, issuer, callback)
	awaitAnswer(t, s.url("/v1/peers"), pipelineToken(t, issuer, ""), "worker-1")
	awaitAnswer(t, s.url("/v1/peers"), pipeline, "no known key")
	b.click(".account button")
	b.says("#h-login", "Log in to coordsvc")
	b.click("#sign-on")
	b.loginAtIssuer("shop")
	b.says(".account", "oidc:shop@example.com")
}
