//go:build e2e

package e2e

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/loopback"
)

const resealed = "all secrets are stored with the first key"

func newKey() string {
	key := make([]byte, 32)
	_, _ = rand.Read(key)
	return base64.StdEncoding.EncodeToString(key)
}

// writeKeys replaces a key file as the kubelet does, and returns its path.
func writeKeys(t *testing.T, path string, keys ...string) string {
	t.Helper()
	require.NoError(t, os.WriteFile(path+".new", []byte(strings.Join(keys, "\n")), 0o600))
	require.NoError(t, os.Rename(path+".new", path))
	return path
}

// filesOf returns the content of a directory's files, and of all that is compressed in them.
func filesOf(t *testing.T, dir string) string {
	t.Helper()
	paths, err := filepath.Glob(dir + "/*")
	require.NoError(t, err)
	var all []byte
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		all = append(all, text...)
		const zstdMagic = "\x28\xb5\x2f\xfd"
		for rest, found := text, true; found; {
			_, rest, found = bytes.Cut(rest, []byte(zstdMagic))
			unpacker, err := zstd.NewReader(io.MultiReader(strings.NewReader(zstdMagic), bytes.NewReader(rest)),
				zstd.WithDecoderConcurrency(1))
			require.NoError(t, err)
			unpacked, _ := io.ReadAll(unpacker) // it fails at whatever follows the frame
			all = append(all, unpacked...)
		}
	}
	return string(all)
}

// recordsOf decodes a backup.
func recordsOf(t *testing.T, backup string) string {
	t.Helper()
	text, err := gzip.NewReader(strings.NewReader(backup))
	require.NoError(t, err)
	var all strings.Builder
	for lines := json.NewDecoder(text); lines.More(); {
		var record struct {
			Key   string
			Value []byte
		}
		require.NoError(t, lines.Decode(&record))
		all.WriteString(record.Key + string(record.Value))
	}
	return all.String()
}

// plantWebhooks registers webhooks with a canary in each secret, and uses them. Their receiver repeats each request.
// Only the store must hide the path of a plain webhook, which has the word "visible".
func (s *service) plantWebhooks() (emitted []string) {
	s.t.Helper()
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		request, _ := httputil.DumpRequest(r, true)
		w.WriteHeader(http.StatusGone)
		_, _ = w.Write(request)
	}))
	s.t.Cleanup(echo.Close)
	const canary = "CANARY-0123456789"
	host := strings.TrimPrefix(echo.URL, "http://")
	secret := "whsec_CANARY" + strings.Repeat("A", 26)
	for _, hook := range []object{
		{"url": echo.URL + "/visible?key=" + canary, "secret": secret},
		{"url": echo.URL + "/visible", "headers": object{"X-Key": "Bearer " + canary}},
		{"url": "http://ann:" + canary + "@" + host + "/visible"},
		{"url": "http://" + canary + "@127.0.0.1:9/visible?key=" + canary},
		{"url": echo.URL + "/" + canary, "format": "slack"},
		{"url": echo.URL, "format": "pagerduty", "routing_key": "CANARY" + strings.Repeat("0", 26)},
	} {
		path := "/v1/webhooks/" + s.post(http.StatusCreated, "/v1/webhooks", hook)["id"].(string)
		s.post(http.StatusOK, path+"/rotate-secret", object{"secret": strings.Replace(secret, "AAA", "BBB", 1)})
		delivery := "/v1/deliveries/" + s.post(http.StatusAccepted, path+"/test", nil)["id"].(string)
		eventually(s.t, "it is attempted", func() bool { return len(asList(s.get(delivery)["attempts"])) > 0 })
		for _, wrong := range []object{
			{"url": "ftp://ann:" + canary + "@host/?" + canary},
			{"url": "http://host/%zz?key=" + canary},
			{"url": "http://ann:" + canary + "@169.254.0.1/"},
			{"headers": object{"X-Key": canary + "\n"}},
			{"secret": canary},
			{"routing_key": canary + " !"},
		} {
			_, refusal, _ := s.try(http.MethodPost, "/v1/webhooks", with(hook, wrong))
			if refusal["id"] == nil {
				emitted = append(emitted, fmt.Sprint(refusal))
			}
		}
		emitted = append(emitted, fmt.Sprint(s.get(delivery)))
	}
	return emitted
}

func TestNoSecretIsEmittedOrStored(t *testing.T) {
	t.Parallel()
	dir, tokens, key := t.TempDir(), filepath.Join(t.TempDir(), "tokens.yaml"), newKey()
	keys := writeKeys(t, filepath.Join(t.TempDir(), "keys"), "none", key)
	adminToken, viewerToken := newToken(t, tokens, "admin"), newToken(t, tokens, "viewer")
	traces := newCollector(t)
	s, err := tryServeIn(t, []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + traces.URL, "OTEL_TRACES_SAMPLER=always_on"}, dir,
		"--auth-file", tokens, "--secret-key-file", keys, "--log-level", "debug",
		"--bus-url", "amqp://ann:CANARY@"+loopback.ReserveAddr(t), "--bus-password", "CANARY")
	require.NoError(t, err)
	admin, viewer := s.with(adminToken), s.with(viewerToken)
	clearSession := s.logIn(adminToken)
	emitted := admin.plantWebhooks()
	require.Contains(t, filesOf(t, dir), "CANARY", "the search finds what is stored in clear")
	require.Contains(t, recordsOf(t, admin.fetch("/v1/backup", nil).text), "CANARY")

	clearBackup := filepath.Join(t.TempDir(), "backup")
	require.NoError(t, os.WriteFile(clearBackup, []byte(admin.fetch("/v1/backup", nil).text), 0o600))

	writeKeys(t, keys, key)
	s.awaitLogged(resealed, 1)
	restored := t.TempDir()
	require.Empty(t,
		operate(t, "", "store", "restore", clearBackup, "--data-dir", restored, "--secret-key-file", keys).err)
	assert.Equal(t, http.StatusSeeOther, s.fetch("/", nil, clearSession...).status, "that key was in clear")
	emitted = append(emitted, admin.plantWebhooks()...)
	session := s.logIn(adminToken)
	wrongToken := adminToken[:len(adminToken)-6] + "CANARY"
	emitted = append(emitted, s.fetch("/login", url.Values{"token": {wrongToken}}).text,
		s.with(wrongToken).fetch("/v1/peers", nil).text, s.fetch("/system", nil, session...).text)
	for _, page := range admin.crawl("/") {
		emitted = append(emitted, page.text)
	}
	for _, path := range []string{
		"/metrics", "/readyz?verbose", "/v1/summary", "/v1/events", "/v1/audit", "/v1/webhooks",
	} {
		answer := viewer.fetch(path, nil)
		require.NotContains(t, []int{http.StatusUnauthorized, http.StatusForbidden}, answer.status, path)
		emitted = append(emitted, answer.text)
	}
	backup := recordsOf(t, admin.fetch("/v1/backup", nil).text)
	s.terminate()
	require.NotEmpty(t, traces.spans)
	require.Contains(t, s.logged(), "webhook.rotate_secret")
	assert.NotRegexp(t, `"msg":"audit".*visible`, s.logged())

	_, cookie, _ := strings.Cut(session[1], "=")
	secrets := strings.Join([]string{
		"(?i)canary", base64.StdEncoding.EncodeToString([]byte("ann:CANARY-0")), adminToken[18:], viewerToken[18:],
		regexp.QuoteMeta(key), regexp.QuoteMeta(cookie),
	}, "|")
	around := func(pattern, text string) string {
		at := regexp.MustCompile(pattern).FindStringIndex(text)
		if at == nil {
			return ""
		}
		return text[max(at[0]-150, 0):at[1]]
	}
	for _, text := range append(emitted, s.logged(), fmt.Sprint(traces.spans)) {
		assert.Empty(t, around(secrets, text))
	}
	for _, text := range []string{backup, filesOf(t, dir), filesOf(t, restored)} {
		assert.Empty(t, around(secrets+"|visible|whsec_", text))
	}
}
