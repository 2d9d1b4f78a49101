package settings

import (
	"log/slog"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/model"
)

func load(t *testing.T, file string, environ []string, flags map[string]string) (Config, error) {
	t.Helper()
	if file != "" {
		withFile := map[string]string{"config": writeFile(t, file)}
		maps.Copy(withFile, flags)
		flags = withFile
	}
	l := &loader{all: settings(), flags: flags, environ: environ}
	return l.load()
}

func TestSettings_EverySettingReadsWhatItWrites(t *testing.T) {
	defaults := app.Defaults()
	seen := map[string]bool{}
	for _, s := range settings() {
		assert.False(t, seen[s.name], "%s appears twice", s.name)
		seen[s.name] = true
		assert.NotEmpty(t, s.usage, s.name)
		text := s.get(&defaults)
		read := app.Defaults()
		if text == "" && strings.HasPrefix(s.kind, "<url") {
			continue
		}
		require.NoError(t, s.set(&read, text), s.name)
		assert.Equal(t, text, s.get(&read), s.name)
	}
	// Other programs rely on these names.
	for _, name := range []string{
		"listen", "data-dir", "identity", "cluster", "heartbeat-timeout", "bus-url", "bus-prefix",
		"consul-addr", "consul-session-ttl", "log-level", "log-format", "read-only", "base-path", "trusted-proxies",
		"webhook-retry-schedule",
	} {
		assert.True(t, seen[name], name)
	}
}

func TestLoad_FlagsWinOverEnvironmentOverFileOverDefaults(t *testing.T) {
	file := "heartbeat_timeout: 20s\npeer_retention: 2h\nmax_drain: 1h\n"
	environ := []string{"COORDSVC_PEER_RETENTION=3h", "COORDSVC_MAX_DRAIN=2h", "HOME=/"}
	got, err := load(t, file, environ, map[string]string{"max-drain": "3h"})
	require.NoError(t, err)
	assert.Equal(t, 20*time.Second, *got.Options.HeartbeatTimeout)
	assert.Equal(t, 3*time.Hour, got.Options.PeerRetention)
	assert.Equal(t, 3*time.Hour, got.Options.MaxDrain)
	assert.Equal(t, 10_000, got.Options.JournalSize)
	assert.Equal(t, fromFlag, got.origins["max-drain"].from)
	assert.Equal(t, fromEnvironment, got.origins["peer-retention"].from)
	assert.True(t, strings.HasSuffix(got.origins["heartbeat-timeout"].from, "coordsvc.yaml:1"),
		got.origins["heartbeat-timeout"].from)
	assert.NotContains(t, got.origins, "journal-size")
}

func TestLoad_TheFileMayBeNamedByTheEnvironment(t *testing.T) {
	path := writeFile(t, "cluster: blue\n")
	got, err := load(t, "", []string{"COORDSVC_CONFIG=" + path}, nil)
	require.NoError(t, err)
	assert.Equal(t, "blue", got.Options.Cluster)
}

func TestLoad_AVariableThatIsNoTypoOnlyGetsAWarning(t *testing.T) {
	config, err := load(t, "", []string{"COORDSVC_VERSION=1.2"}, nil)
	require.NoError(t, err)
	assert.Equal(t, []string{"COORDSVC_VERSION is ignored: there is no such setting"}, config.Warnings)
}

func TestLoad_EveryKindOfValueIsRead(t *testing.T) {
	got, err := load(t, `
listen: 127.0.0.1:9090
trusted_proxies: [10.0.0.0/8, 192.168.1.7]
insecure_no_auth: true
read_only: on
max_body: 2MiB
max_metadata: 4096
max_peers: 5_000
journal_size: 500
webhook_retry_schedule: [1s, 1m]
webhook_proxy: http://user:hunter2@proxy:3128
webhook_deny_networks: "10.1.2.3/8, fd00::/8"
log_level: WARN
groups:
  orders: {heartbeat_timeout: 5s, shared_subscriptions: yes, auto_assign: off, stuck_after: "off"}
  slow: {stuck_after: 20m}
  empty:
`, nil, nil)
	require.NoError(t, err)
	o := got.Options
	assert.Equal(t, []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("192.168.1.7/32")},
		o.TrustedProxies)
	assert.True(t, o.InsecureNoAuth)
	assert.True(t, o.ReadOnly)
	assert.Equal(t, int64(2<<20), o.Limits.Body)
	assert.Equal(t, int64(4096), o.Limits.Metadata)
	assert.Equal(t, 5000, o.Limits.Peers)
	assert.Equal(t, 500, o.JournalSize)
	assert.Equal(t, []time.Duration{time.Second, time.Minute}, o.Webhooks.RetrySchedule)
	assert.Equal(t, "proxy:3128", o.Webhooks.Proxy.Host)
	assert.Equal(t, []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("fd00::/8")},
		o.Webhooks.DenyNetworks)
	assert.Equal(t, slog.LevelWarn, o.LogLevel)
	assert.Equal(t, map[string]app.GroupOptions{
		"orders": {
			Overrides: model.Overrides{
				HeartbeatTimeout: new(5 * time.Second), Shared: new(true), StuckAfter: new(time.Duration(0)),
			},
			AutoAssign: "off",
		},
		"slow": {Overrides: model.Overrides{StuckAfter: new(20 * time.Minute)}}, "empty": {},
	}, o.Groups)
}

func TestLoad_WhatIsWrongIsNamedWithItsPlaceAndWhatWouldBeRight(t *testing.T) {
	for name, c := range map[string]struct {
		file    string
		environ []string
		flags   map[string]string
		want    []string
	}{
		"unknown key, nearly right": {
			file: "hearbeat_timeout: 5s",
			want: []string{
				"coordsvc.yaml:1: hearbeat_timeout: there is no such setting; did you mean heartbeat_timeout?",
			},
		},
		"a flag's spelling": {
			file: "data-dir: /x", want: []string{
				"coordsvc.yaml:1: data-dir: there is no such setting; did you mean data_dir?",
			},
		},
		"unknown key": {
			file: "\nfoo_bar_baz_qux: 5s", want: []string{"coordsvc.yaml:2: foo_bar_baz_qux: there is no such setting"},
		},
		"unknown variable": {
			environ: []string{"COORDSVC_LISTN=x"},
			want:    []string{"COORDSVC_LISTN: there is no such setting; did you mean COORDSVC_LISTEN?"},
		},
		"variables that begin like a setting": {
			environ: []string{"COORDSVC_TLS_CERT=x", "COORDSVC_POSTGRES_DSN=x"},
			want:    []string{"did you mean COORDSVC_TLS_CERT_FILE?", "POSTGRES_DSN: there is no such setting"},
		},
		"duration without unit": {
			flags: map[string]string{"heartbeat-timeout": "15"},
			want:  []string{`--heartbeat-timeout: "15" is not a duration with a unit, such as`},
		},
		"duration out of range": {
			environ: []string{"COORDSVC_HEARTBEAT_TIMEOUT=1ms"},
			want:    []string{"COORDSVC_HEARTBEAT_TIMEOUT: 1ms is out of range, it may be 100ms to 24h"},
		},
		"size": {
			flags: map[string]string{"max-body": "1MB"},
			want:  []string{`--max-body: "1MB" is not a size such as 65536, 16KiB or 1MiB`},
		},
		"count": {
			file: "max_peers: many", want: []string{`coordsvc.yaml:1: max_peers: "many" is not a whole number`},
		},
		"count too small": {
			file: "max_peers: 0", want: []string{"coordsvc.yaml:1: max_peers: 0 is too small, it must be at least 1"},
		},
		"switch": {
			file: "insecure_no_auth: maybe", want: []string{`"maybe" is neither true nor false`},
		},
		"network": {
			file: "trusted_proxies: [10.0.0.0/40]", want: []string{`"10.0.0.0/40" is not a network such as`},
		},
		"level": {
			flags: map[string]string{"log-level": "loud"},
			want:  []string{`"loud" is not a level; use debug, info, warn or error`},
		},
		"format": {
			flags: map[string]string{"log-format": "xml"},
			want:  []string{`--log-format: "xml" is unknown, use text or json`},
		},
		"retry schedule": {
			flags: map[string]string{"webhook-retry-schedule": "1s,soon"},
			want:  []string{`--webhook-retry-schedule`, `"soon" is not a duration`},
		},
		"proxy": {flags: map[string]string{"webhook-proxy": "ftp://u:hunter2@x"}, want: []string{"--webhook-proxy: ftp://u:xxxxx@x is not a proxy's URL"}}, //nolint:gosec // a password that must not be shown
		"listen": {
			flags: map[string]string{"listen": "8080"}, want: []string{`--listen: "8080" is not HOST:PORT`},
		},
		"listen port": {
			flags: map[string]string{"listen": "127.0.0.1:99999"}, want: []string{"no port from 0 to 65535"},
		},
		"open to the world": {
			flags: map[string]string{"listen": ":8080"},
			want:  []string{"--listen: :8080 can be reached from other machines", "--insecure-no-auth"},
		},
		"a name may resolve outside": {
			file: "listen: myhost:8080", want: []string{"coordsvc.yaml:1: listen: myhost:8080 can be reached"},
		},
		"base path": {
			file: "base_path: coord/", want: []string{`"coord/" is not a path such as /coordination`},
		},
		"identity": {
			flags: map[string]string{"identity": "a\nb"}, want: []string{"--identity: must be 1 to 255 bytes"},
		},
		"rabbitmq": {
			environ: []string{"COORDSVC_BUS_URL=http://u:hunter2@h"},
			want:    []string{"COORDSVC_BUS_URL: must begin with amqp://, redis://"},
		},
		"the bus under RabbitMQ's name": {
			environ: []string{"COORDSVC_AMQP_URL=amqp://u:hunter2@h"},
			want:    []string{"COORDSVC_AMQP_URL: there is no such setting"},
		},
		"binding": {
			environ: []string{"COORDSVC_AMQP_BIND=events=orders, =x"},
			want:    []string{`COORDSVC_AMQP_BIND: "=x" is not SOURCE=GROUP`},
		},
		"consul": {
			file: "consul_lock_delay: 1s",
			want: []string{
				"consul_lock_delay: 1s must be longer than consul-trust-window 1s, or two replicas could lead at once",
			},
		},
		"group, unknown key": {
			file: "groups:\n  a:\n    heartbeat: 5s",
			want: []string{"coordsvc.yaml:3: groups.a.heartbeat: there is no such setting of a group"},
		},
		"group, bad value": {
			file: "groups: {a: {heartbeat_timeout: 5}}",
			want: []string{`groups.a.heartbeat_timeout: "5" is not a duration`},
		},
		"group, out of range": {
			file: "groups: {a: {heartbeat_timeout: 1ns}}",
			want: []string{"coordsvc.yaml:1: groups.a.heartbeat_timeout: 1ns is out of range"},
		},
		"group, unknown strategy": {
			file: "groups: {a: {auto_assign: on}}",
			want: []string{`groups.a.auto_assign: "on" is unknown, use off, least_loaded, rendezvous or sticky`},
		},
		"group, too early": {
			file: "groups: {a: {auto_assign: sticky, auto_assign_after: 1ms}}",
			want: []string{`groups.a.auto_assign_after: 1ms is out of range, it may be 1s to 24h`},
		},
		"group, stuck_after": {
			file: "groups: {a: {stuck_after: soon}}", want: []string{`"soon" is neither off nor a duration`},
		},
		"group, no mapping": {file: "groups: [a]", want: []string{"groups must be a mapping"}},
		"group name":        {file: `groups: {"": {}}`, want: []string{"a group's name must be 1 to 255 bytes"}},
		"no mapping": {
			file: "- a", want: []string{"coordsvc.yaml:1: the file must be a mapping of keys to values"},
		},
		"twice": {
			file: "listen: 127.0.0.1:1\nlisten: 127.0.0.1:2", want: []string{"coordsvc.yaml:2: listen appears twice"},
		},
		"no value":     {file: "listen:", want: []string{"listen has no value"}},
		"nested value": {file: "listen: {a: b}", want: []string{"listen must be a value, not a mapping"}},
		"two documents": {
			file: "listen: 127.0.0.1:1\n---\nlisten: 127.0.0.1:2", want: []string{"more than one document"},
		},
		"not YAML": {file: "listen: [", want: []string{"coordsvc.yaml"}},
		"missing file": {
			flags: map[string]string{"config": "/no/such/file"}, want: []string{"--config", "no such file"},
		},
		"everything at once": {
			file: "foo_bar_baz: 1\nmax_peers: x", environ: []string{"COORDSVC_LISTEN=:1"},
			flags: map[string]string{"log-format": "xml"},
			want:  []string{"foo_bar_baz", "max_peers", "COORDSVC_LISTEN", "--log-format"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := load(t, c.file, c.environ, c.flags)
			var wrong *InvalidError
			require.ErrorAs(t, err, &wrong)
			for _, want := range c.want {
				assert.ErrorContains(t, err, want)
			}
			assert.NotContains(t, err.Error(), "hunter2")
		})
	}
}

func TestLoad_OtherVariablesWithOurPrefixAreLeftAlone(t *testing.T) {
	_, err := load(t, "", []string{
		"COORDSVC_SERVER=http://x", "COORDSVC_SERVICE_HOST=10.0.0.1", "COORDSVC_SERVICE_PORT=8080",
		"COORDSVC_SERVICE_PORT_HTTP=8080", "COORDSVC_PORT=tcp://10.0.0.1:8080", "COORDSVC_PORT_8080_TCP_ADDR=10.0.0.1",
		"COORDSVC_HEADLESS_SERVICE_HOST=10.0.0.2", "COORDSVC_LISTEN=", "COORDSVCX=1", "COORDSVC_TOKEN=x",
		"COORDSVC_AGENT=http://127.0.0.1:1", "COORDSVC_AGENT_WATCH_PREEMPTION=aws",
		"COORDSVC_GROUP=g", "COORDSVC_INSTANCE_ID=w", "COORDSVC_WORKER_THREADS=2", "COORDSVC_TLS_CA_FILE=/none",
	}, nil)
	assert.NoError(t, err)
}

func TestShownSettings_TheDashboardShowsSettingsWithoutSecretsAndWithTheirOrigin(t *testing.T) {
	config, err := load(t, "groups:\n  my orders:\n    heartbeat_timeout: 2s\n",
		[]string{
			"COORDSVC_BUS_URL=amqp://u:hunter2@rabbit:5672/", "COORDSVC_WEBHOOK_PROXY=http://u:hunter2@proxy:3128",
			"COORDSVC_CONSUL_ADDR=http://u:hunter2@consul:8500",
		},
		map[string]string{"identity": "a"})
	require.NoError(t, err)
	all := settings()
	shown := config.Effective()
	assert.Len(t, shown, len(all)+2, "every setting, and those of the group")
	for _, s := range shown {
		assert.NotContains(t, s.Value, "hunter2", s.Name)
	}
	proxy := slices.IndexFunc(shown, func(s model.Setting) bool { return s.Name == "webhook-proxy" })
	assert.Equal(t, "environment COORDSVC_WEBHOOK_PROXY", shown[proxy].Origin)
	assert.Contains(t, shown[proxy].Value, "proxy:3128")
	assert.Contains(t, shown, model.Setting{Name: "identity", Value: "a", Origin: "flag --identity"})
	assert.Contains(t, shown, model.Setting{Name: "peer-retention", Value: "1h", Origin: "default"})
	last := shown[len(shown)-2]
	assert.Equal(t, "groups.my orders.heartbeat-timeout", last.Name)
	assert.Equal(t, "2s", last.Value)
	assert.Contains(t, last.Origin, "coordsvc.yaml:3")
}

func TestParseRetrySchedule(t *testing.T) {
	t.Parallel()
	got, err := parseRetrySchedule("1s, 5s 2m")
	require.NoError(t, err)
	assert.Equal(t, []time.Duration{time.Second, 5 * time.Second, 2 * time.Minute}, got)
	for _, bad := range []string{"", ",", "5", "0s", "-1s", "721h", "a"} {
		_, err := parseRetrySchedule(bad)
		assert.ErrorContains(t, err, "retry schedule", "%q", bad)
	}
}

func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "coordsvc.yaml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func TestDisconnectTimeoutAppliesToLifelinesOnlyIfItIsSet(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]time.Duration{
		"": time.Second, "disconnect_timeout: 3s": 3 * time.Second, "disconnect_timeout: off": 0,
	} {
		c, err := load(t, file, nil, nil)
		require.NoError(t, err)
		assert.Equal(t, want, c.Options.DefaultSettings().LifelineTimeout, file)
	}
}
