package agent

import (
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/coordsvc/coordsvc/client"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestReadNames_NamesAreReadAsJSONOrAsShellsWriteThem(t *testing.T) {
	for text, want := range map[string][]string{
		`["a", "b, c"]`:                   {"a", "b, c"},
		`{"subscriptions": ["a"]}`:        {"a"},
		"a,b\nc\r\n":                      {"a", "b", "c"},
		" a , b ":                         {"a", "b"},
		"":                                {},
		"[]":                              {},
		`{"subscriptions": [], "x": "y"}`: {},
	} {
		got, err := readNames([]byte(text))
		require.NoError(t, err, "%q", text)
		assert.Equal(t, want, got, "%q", text)
	}
}

// What the service would refuse must not reach it: heartbeats that are refused make a worker stale.
func TestReadReport_WhatTheServiceWouldRefuseIsRefusedHere(t *testing.T) {
	many := strings.Repeat("x,", 1000) + "x"
	for text, want := range map[string]string{
		`["a"`:                           "not a JSON list",
		`{"in_flight_count": 1}`:         `no "subscriptions"`,
		`[""]`:                           "1 to 255 bytes",
		strings.Repeat("x", 256):         "1 to 255 bytes",
		"a\tb":                           "control character",
		many:                             "1001 subscriptions",
		"\"" + strings.Repeat("\xff", 3): "UTF-8",
		strings.Repeat(strings.Repeat("x", 200)+",", 400): "80000 bytes together",
	} {
		_, err := readNames([]byte(text))
		require.ErrorContains(t, err, want, "%.40q", text)
	}
	for _, text := range []string{
		`{"in_flight_count": -1}`, `{"progress": -1}`, `{"progress": "x"}`, `nonsense`, `{"subscriptions": ["\u0000"]}`,
		`{"messages": {"failed": -1}}`,
	} {
		_, err := readReport([]byte(text))
		require.Error(t, err, text)
	}
}

func FuzzReadNames(f *testing.F) {
	for _, text := range []string{`["a"]`, "a,b", `{"subscriptions":["a"]}`, "\xff"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if names, err := readNames(text); err == nil && checkNames(names) != nil {
			t.Errorf("%q gave %q", text, names)
		}
	})
}

// run starts an agent of a service that is not there, and answers what its child was told where to say what it does.
func run(t *testing.T, o Options, script string) (url string, end func() int) {
	t.Helper()
	dir := t.TempDir()
	signals := make(chan os.Signal, 1)
	o.Command, o.Environ = []string{"sh", "-c", `echo "$COORDSVC_AGENT" > url.tmp; mv url.tmp url; ` + script},
		[]string{"PATH=" + os.Getenv("PATH")}
	o.Command = []string{"sh", "-c", "cd " + dir + "; " + o.Command[2]}
	o.Signals = signals
	o.Worker.Servers, o.Worker.InstanceID = []string{"http://127.0.0.1:1"}, "w1"
	done := make(chan int, 1)
	go func() {
		code, err := Run(t.Context(), o)
		assert.NoError(t, err)
		done <- code
	}()
	require.Eventually(t, func() bool {
		text, err := os.ReadFile(filepath.Join(dir, "url"))
		url = strings.TrimSpace(string(text))
		return err == nil
	}, time.Minute, 5*time.Millisecond, "the child has started")
	return url, func() int {
		signals <- syscall.SIGTERM
		return <-done
	}
}

func ask(t *testing.T, method, url, body string, header ...string) (int, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	require.NoError(t, err)
	for i := 0; i < len(header); i += 2 {
		if header[i] == "Host" {
			req.Host = header[i+1]
		}
		req.Header.Set(header[i], header[i+1])
	}
	c := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := c.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return resp.StatusCode, string(text)
}

func TestOpenEndpoint_TheEndpointIsForTheChildAndNobodyElse(t *testing.T) {
	url, end := run(t, DefaultOptions(), "sleep 60")
	status, _ := ask(t, http.MethodPost, url+"/subscriptions", "a,b")
	assert.Equal(t, http.StatusNoContent, status)
	_, text := ask(t, http.MethodGet, url+"/status", "")
	assert.Contains(t, text, `"subscriptions":["a","b"]`)
	require.Eventually(t, func() bool { // the first heartbeat may still be on its way
		_, text = ask(t, http.MethodGet, url+"/status", "")
		return strings.Contains(text, "connection refused")
	}, time.Minute, 10*time.Millisecond)
	for _, wrong := range [][]string{
		{"/subscriptions", "c", "Origin", "https://evil.example"},
		{"/subscriptions", "c", "Sec-Fetch-Site", "cross-site"},
		{"/subscriptions", "c", "Host", "evil.example"},
	} {
		status, _ := ask(t, http.MethodPost, url+wrong[0], wrong[1], wrong[2:]...)
		assert.Equal(t, http.StatusForbidden, status, "%v", wrong)
	}
	for path, body := range map[string]string{
		"/subscriptions": "a\x01", "/in-flight": "-1", "/progress": "x", "/state": "x",
	} {
		status, text := ask(t, http.MethodPost, url+path, body)
		assert.Equal(t, http.StatusUnprocessableEntity, status, path)
		assert.NotEmpty(t, text)
	}
	status, _ = ask(t, http.MethodPost, url+"/subscriptions", strings.Repeat("x", maxBodyBytes+1))
	assert.Equal(t, http.StatusRequestEntityTooLarge, status)
	for path, body := range map[string]string{
		"/in-flight": "3\n", "/progress": "4", "/state": `{"subscriptions": ["z"]}`,
	} {
		status, _ := ask(t, http.MethodPost, url+path, body)
		assert.Equal(t, http.StatusNoContent, status, path)
	}
	_, text = ask(t, http.MethodGet, url+"/status", "")
	assert.Contains(t, text, `"subscriptions":["z"]`)
	assert.Equal(t, 128+15, end())
}

// An agent that wakes from a pause gets SIGCONT at about the moment at which --stop-on-lost cancels its context.
func TestRun_AnotherSignalDoesNotSwallowACancellation(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	signals := make(chan os.Signal)
	o := DefaultOptions()
	o.Command, o.Signals = []string{"sleep", "60"}, signals
	o.Worker.Servers, o.Worker.InstanceID = []string{"http://127.0.0.1:1"}, "w1"
	go func() {
		for {
			select {
			case signals <- syscall.SIGCONT:
			case <-t.Context().Done():
				return
			}
		}
	}()
	code, err := Run(ctx, o)
	require.NoError(t, err)
	assert.Equal(t, 128+int(syscall.SIGTERM), code)
}

func TestValidate_WrongOptionsAreNamed(t *testing.T) {
	for want, spoil := range map[string]func(*Options){
		"no command":           func(o *Options) { o.Command = nil },
		"--endpoint":           func(o *Options) { o.Endpoint = "0.0.0.0:80" },
		"not a loopback":       func(o *Options) { o.Endpoint = "example.com:80" },
		"both set":             func(o *Options) { o.StateFile, o.StateCommand = "a", "b" },
		"--state-interval":     func(o *Options) { o.StateInterval = time.Millisecond },
		"control character":    func(o *Options) { o.Worker.Subscriptions = []string{"\x00"} },
		"InstanceID is empty":  func(o *Options) { o.Worker.InstanceID = "" },
		"Servers[0]":           func(o *Options) { o.Worker.Servers = []string{"nowhere"} },
		"could not be started": func(o *Options) { o.Command = []string{"/does/not/exist"} },
	} {
		o := DefaultOptions()
		o.Command, o.Worker = []string{"true"},
			client.Options{Servers: []string{"http://127.0.0.1:1"}, InstanceID: "w1"}
		spoil(&o)
		_, err := Run(t.Context(), o)
		require.ErrorContains(t, err, want)
	}
}

func TestReportProgress_TakesAPositionOrAnObject(t *testing.T) {
	for text, accepted := range map[string]bool{
		"17": true, "\ufeff 17\r\n": true, `{"position": 17, "behind_seconds": -0.2}`: true,
		"": false, "1.5": false, "17 18": false, `{"behind_seconds": 2}`: false, `{"position": 1, "behind": 2}`: false,
		`{"position": 1, "behind_seconds": 1790000000}`: false,
	} {
		assert.Equal(t, accepted, reportProgress(&client.Share{}, []byte(text)) == nil, "%q", text)
	}
}
