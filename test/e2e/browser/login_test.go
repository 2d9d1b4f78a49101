//go:build browser

package browser

import (
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func newToken(t *testing.T, file, scope string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), binary, "token", "new", "--auth-file", file, "--name", "some "+scope,
		"--scope", scope).Output()
	require.NoError(t, err)
	words := strings.Fields(string(out))
	return words[len(words)-1]
}

// beatAs sends one heartbeat with a token.
func (s *coordsvc) beatAs(token, body string) {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.url("/v1/heartbeats"),
		strings.NewReader(body))
	require.NoError(s.t, err)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Authorization", "Bearer "+token)
	w, err := http.DefaultClient.Do(r)
	require.NoError(s.t, err)
	require.NoError(s.t, w.Body.Close())
	require.Equal(s.t, http.StatusOK, w.StatusCode)
}

func (b *tab) login(token string) {
	b.t.Helper()
	b.says("#h-login", "Log in to coordsvc")
	b.do(chromedp.SetValue(chromedp.CSS("#token"), token), chromedp.Click(chromedp.CSS("button[type=submit]")))
}

func TestPeopleLogInAndOutAndSeeWhatTheyMayDo(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	worker, viewer, operator := newToken(t, file, "worker"), newToken(t, file, "viewer"), newToken(t, file, "operator")
	withAndWithoutScript(t, func(t *testing.T, s *coordsvc, b *tab) {
		b.failing = true // what is refused is told in the console, too
		s.beatAs(worker, `{"instance_id": "worker-1", "subscriptions": ["orders"]}`)
		b.open(s.url("/peers?q=worker"))
		b.login("coordsvc_00000000_0000000000000000000000000000000000000000000000000000")
		b.says(".banner", "No such token is known")
		b.login(worker)
		b.says(".banner", "cannot open the dashboard")
		b.login(viewer)
		b.says("#part-peers tbody", "worker-1") // where they wanted to go
		b.says(".account", "some viewer")
		assert.Empty(t, eval[string](b,
			`[...document.querySelectorAll("a[href*='/actions/'], .bulk")].map(e => e.outerHTML).join()`),
			"a viewer is offered nothing")
		assert.NotContains(t, eval[string](b, `document.cookie`), "coordsvc_session", "no script reads the cookie")
		b.open(s.url("/actions/drain?peer=default%2Fworker-1"))
		b.says("h1", "Your token does not allow this")
		b.open(s.url("/docs"))
		b.says("main", "Send a heartbeat")

		b.open(s.url("/"))
		b.click(".account button")
		b.says("#h-login", "Log in to coordsvc")
		b.open(s.url("/peers/worker-1"))
		b.login(operator)
		b.says("#part-peer h1", "worker-1")
		b.click(`#part-peer a[href*="/actions/drain"]`)
		b.confirm("Ask worker-1 to drain?")
		b.says("#result", "worker-1 is asked to drain")
	}, "--auth-file", file)
}
