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
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/program"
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

func (s *service) awaitLogged(line string, times int) {
	s.t.Helper()
	eventually(s.t, line, func() bool { return strings.Count(s.logged(), line) >= times })
}

func filesOf(t *testing.T, dir string) string {
	t.Helper()
	paths, err := filepath.Glob(dir + "/*")
	require.NoError(t, err)
	var all []byte
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		all = append(all, text...)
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
		"--bus-url", "amqp://ann:CANARY@"+engine.ReserveAddr(t))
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

func TestAWrongKeyStopsTheStartAndARollbackNeedsNone(t *testing.T) {
	t.Parallel()
	dir, keys, key := t.TempDir(), filepath.Join(t.TempDir(), "keys"), newKey()
	withKeys := func(lines ...string) []string { return []string{"--secret-key-file", writeKeys(t, keys, lines...)} }
	s := serve(t, dir, withKeys(key)...)
	hooks := newReceiver(t)
	hooks.register(s, "peer.joined")
	backup := filepath.Join(t.TempDir(), "backup")
	s.prints("store", "backup", backup)
	s.terminate()

	restore := []string{"store", "restore", backup, "--data-dir", dir, "--replace"}
	for cause, args := range map[string][]string{
		"--secret-key-file must have that key, but is not set": nil,
		"--secret-key-file must have that key, but has":        withKeys(newKey()),
		"secret-key-file: open":                                {"--secret-key-file", keys + ".gone"},
	} {
		_, err := tryServe(t, dir, args...)
		require.ErrorContains(t, err, cause)
		assert.Contains(t, operate(t, "", slices.Concat(restore, args)...).err, cause)
	}
	copied := operate(t, "", slices.Concat([]string{
		"store", "copy", "--from", "embedded", "--to", "postgres", "--data-dir", dir, "--postgres-url", postgresURL(t),
		"--to-cluster", fmt.Sprint("wrong-key-", time.Now().UnixNano()),
	}, withKeys(newKey()))...)
	assert.Contains(t, copied.err, "--secret-key-file must have that key, but has")
	released := program.Baseline.Coordsvc(t)
	_, err := tryServeWith(t, released, nil, dir)
	require.ErrorContains(t, err, "read the record")
	restored := operate(t, "", slices.Concat(restore, withKeys(key))...)
	require.Zero(t, restored.code, restored.err)

	s = serve(t, dir, withKeys("none", key)...)
	s.awaitLogged(resealed, 1)
	s.terminate()
	s, err = tryServeWith(t, released, nil, dir)
	require.NoError(t, err)
	s.beat("w", nil)
	eventually(t, "a signed delivery arrives", func() bool { return len(hooks.deliveries("peer.joined")) > 0 })
	s.terminate()
	assert.EqualValues(t, 1, serve(t, dir).get("/v1/audit?action=webhook.create")["total"])
}

// decodeValues replaces each base64 value in an engine's answer by its content.
func decodeValues(answer string) string {
	return regexp.MustCompile(`[\w+/]{16,}=*`).ReplaceAllStringFunc(answer, func(value string) string {
		plain, _ := base64.StdEncoding.DecodeString(value)
		if packed, err := gzip.NewReader(bytes.NewReader(plain)); err == nil {
			plain, _ = io.ReadAll(packed)
		}
		return string(plain)
	})
}

func TestOnPostgresKeysRotateWhileReplicasServe(t *testing.T) {
	t.Parallel()
	c := newCluster(t, postgresURL(t))
	c.rotateKeys(func() string {
		return postgresOf(t).SQL(1, fmt.Sprintf(`SELECT max(holder) || string_agg(encode(value, 'escape'), '')
			FROM coordsvc.coordsvc_leases JOIN coordsvc.coordsvc_records USING (cluster) WHERE cluster = '%s'`, c.name))
	})
}

func TestOnConsulKeysRotateWhileReplicasServe(t *testing.T) {
	t.Parallel()
	c := newCluster(t, consulOf(t).Addr(1))
	agent := &service{t: t, url: "http://" + c.store, client: &http.Client{Transport: http.DefaultTransport}}
	c.rotateKeys(func() string { return decodeValues(agent.fetch("/v1/kv/coordsvc/"+c.name+"/?recurse", nil).text) })
}

// rotateKeys starts the replicas. stored returns all values of the store, with the leader's lock.
func (c *cluster) rotateKeys(stored func() string) {
	t := c.t
	keys, old, next := filepath.Join(t.TempDir(), "keys"), newKey(), newKey()
	c.args = append(c.args, "--secret-key-file", writeKeys(t, keys, "none", old))
	c.replicas = []*service{c.start(0), c.start(1)}
	i := c.leader()
	leader, standby := c.replicas[i], c.replicas[1-i]
	hooks := newReceiver(t)
	hooks.register(standby, "peer.joined")
	epoch := epochOf(standby)
	require.Contains(t, stored(), receiverSecret, "the search finds what is stored in clear")
	require.NotContains(t, stored(), "sealed:")

	for step, lines := range [][]string{{old, next}, {next, old}, {next}} {
		writeKeys(t, keys, lines...)
		eventually(t, "the replicas have the keys", func() bool {
			standby.beat("steady", nil)
			loaded := min(strings.Count(leader.logged(), "key file loaded"),
				strings.Count(standby.logged(), "key file loaded"))
			return loaded == step+2 && strings.Count(leader.logged(), resealed) == min(step+1, 2)
		})
		eventually(t, "the replicas' secret is encrypted", func() bool { return strings.Contains(stored(), "sealed:") })
		assert.NotRegexp(t, receiverSecret+"|"+hooks.URL, stored())
	}
	assert.InDelta(t, epoch, epochOf(standby), 0, "the term goes on")
	assert.EqualValues(t, 2, standby.get("/v1/audit?action=key.change")["total"])

	stranger, _ := c.tryStart(2, "--secret-key-file", writeKeys(t, keys+".old", old))
	stranger.awaitLogged("--secret-key-file must have that key", 1)
	<-stranger.exited
	assert.Equal(t, 1, stranger.code)
	c.replicas[1-i].terminate()
	late := c.start(1 - i)
	late.beat("through-a-new-standby", nil)
	leader.terminate()
	late.takes("/v1/heartbeats", object{"instance_id": "after-the-failover"})
	assert.Contains(t, stored(), "sealed:", "a replica that starts with a key encrypts its secret")
	eventually(t, "a signed delivery arrives", func() bool {
		return slices.ContainsFunc(hooks.deliveries("peer.joined"), func(d delivery) bool {
			return strings.Contains(d.body, "after-the-failover")
		})
	})
}
