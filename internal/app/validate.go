package app

import (
	"fmt"
	"math"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/telemetry"
)

// SettingError is one invalid setting.
type SettingError struct {
	// Setting is the flag's name without its dashes, or groups.NAME.KEY for a group's setting.
	Setting string
	// Detail says what is wrong and what would be right.
	Detail string
}

// InvalidOptionsError lists every setting that cannot be used.
type InvalidOptionsError struct{ Errors []SettingError }

func (e *InvalidOptionsError) Error() string {
	lines := make([]string, len(e.Errors))
	for i, f := range e.Errors {
		lines[i] = f.Setting + ": " + f.Detail
	}
	return "invalid options: " + strings.Join(lines, "; ")
}

// Validate returns an *InvalidOptionsError that names every invalid setting, or nil.
func (o *Options) Validate() error {
	v := &validator{}
	v.serving(o)
	v.names(o)
	v.liveness(o)
	v.limits(o)
	v.webhooks(o)
	v.groups(o)
	v.logs(o)
	v.engines(o)
	return v.result()
}

type validator struct{ problems []SettingError }

func (v *validator) result() error {
	if len(v.problems) > 0 {
		return &InvalidOptionsError{v.problems}
	}
	return nil
}

func (v *validator) addError(setting, format string, args ...any) {
	v.problems = append(v.problems, SettingError{setting, fmt.Sprintf(format, args...)})
}

func (v *validator) link(setting, value, example string) {
	u, err := url.Parse(value)
	if value != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https") {
		v.addError(setting, "%q is not a URL such as %s", value, example)
	}
}

func (v *validator) oidc(o *Options) {
	if o.OIDC.Issuer == "" {
		return
	}
	if err := auth.CheckIssuerURL(o.OIDC.Issuer); err != nil {
		v.addError("oidc-issuer", "%v", err)
	}
	if o.AuthFile == "" {
		v.addError("oidc-issuer", "needs --auth-file, whose identities say who may do what")
	}
	if o.OIDC.ClientID == "" {
		v.addError("oidc-client-id", "must name the client that is registered at the issuer")
	}
}

func (v *validator) serving(o *Options) {
	if o.BasePath != "" &&
		(!strings.HasPrefix(o.BasePath, "/") || strings.HasSuffix(o.BasePath, "/") || !cleanPath(o.BasePath)) {
		v.addError("base-path", "%q is not a path such as /coordination: it starts with a slash and does not end with one",
			o.BasePath)
	}
	v.oidc(o)
	v.link("advertise-url", o.AdvertiseURL, "https://replica-1.internal/")
	v.link("dashboard-url", o.DashboardURL, "https://coordsvc.example.com/")
	if u, err := url.Parse(bracketed(o.ReplicaURL)); o.ReplicaURL != "" &&
		(err != nil || u.Host == "" || u.Scheme != o.scheme() || u.Path != "") {
		v.addError(
			"replica-url",
			"%q is not a URL such as %s://10.0.0.7:8080, without a path",
			o.ReplicaURL,
			o.scheme(),
		)
	}
	switch {
	case (o.TLS.CertFile == "") != (o.TLS.KeyFile == ""):
		v.addError("tls-cert-file", "serving HTTPS needs both tls-cert-file and tls-key-file")
	case o.TLS.CAFile != "" && o.TLS.CertFile == "":
		v.addError("tls-ca-file",
			"verifies other replicas, and needs tls-cert-file and tls-key-file")
	}
	v.between("leader-wait", o.LeaderWait, 10*time.Millisecond, time.Minute)
	host, port, err := net.SplitHostPort(o.Listen)
	if err != nil {
		v.addError("listen", "%q is not HOST:PORT, for example 127.0.0.1:8080", o.Listen)
		return
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || strconv.FormatUint(n, 10) != port {
		v.addError("listen", "%q has no port from 0 to 65535 behind its last colon", o.Listen)
		return
	}
	switch {
	case o.AuthFile != "" && o.InsecureNoAuth:
		v.addError("insecure-no-auth", "contradicts --auth-file: set one of them")
	case !isLoopback(host) && o.AuthFile == "" && !o.InsecureNoAuth:
		v.addError("listen",
			"%s can be reached from other machines without authentication: anyone who connects could drain peers "+
				"and read webhooks. Name a file of tokens with --auth-file (`coordsvc token new` makes one), or add --insecure-no-auth if the "+
				"network is trusted", o.Listen)
	}
}

// isLoopback reports whether only this machine can reach the host; any name but localhost may resolve elsewhere.
func isLoopback(host string) bool {
	if host == "localhost" {
		return true
	}
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.Unmap().IsLoopback()
}

func cleanPath(path string) bool {
	for segment := range strings.SplitSeq(path[1:], "/") {
		if segment == "" || segment == "." || segment == ".." || strings.ContainsFunc(segment, needsEscape) {
			return false
		}
	}
	return true
}

func needsEscape(r rune) bool {
	return r >= utf8.RuneSelf ||
		r != '-' && r != '_' && r != '.' && r != '~' && !unicode.IsLetter(r) && !unicode.IsDigit(r)
}

func (v *validator) names(o *Options) {
	for _, name := range []struct{ setting, text string }{{"identity", o.Identity}, {"cluster", o.Cluster}} {
		if !validName(name.text) {
			v.addError(name.setting, "must be 1 to 255 bytes of UTF-8 without control characters")
		}
	}
	if o.Consul.Addr != "" && (o.Cluster == "." || o.Cluster == "..") {
		v.addError("cluster", "%q cannot be a part of a key in Consul; use letters, digits, - and _", o.Cluster)
	}
	if o.DataDir == "" {
		v.addError("data-dir", "must name a directory; it is created if absent")
	}
}

// validName reports whether s is valid as an ID, a group name or a subscription name.
func validName(s string) bool {
	return s != "" && len(s) <= 255 && utf8.ValidString(s) && !strings.ContainsFunc(s, unicode.IsControl)
}

func (v *validator) liveness(o *Options) {
	v.overrides("", o.Overrides)
	v.between("peer-retention", o.PeerRetention, time.Second, 10*365*24*time.Hour)
	v.between("max-drain", o.MaxDrain, time.Second, model.MaxDrainSetting)
	v.between("directive-ttl", o.DirectiveTTL, time.Second, 24*time.Hour)
}

func (v *validator) between(setting string, d, least, limit time.Duration) {
	if d < least || d > limit {
		v.addError(setting, "%s is out of range, it may be %s to %s", d, ShortDuration(least), ShortDuration(limit))
	}
}

// ShortDuration prints a duration without the zeros that Duration.String adds: 24h, not 24h0m0s.
func ShortDuration(d time.Duration) string {
	s := d.String()
	if strings.HasSuffix(s, "m0s") {
		s = s[:len(s)-2]
	}
	if strings.HasSuffix(s, "h0m") {
		s = s[:len(s)-2]
	}
	return s
}

func (v *validator) limits(o *Options) {
	if o.Limits.Memory != 0 && o.Limits.Memory < 64<<20 {
		v.addError("max-memory", "%d bytes is too small, it must be 0 or at least 64MiB", o.Limits.Memory)
	}
	for _, l := range []struct {
		setting      string
		value, least int64
	}{
		{"max-body", o.Limits.Body, 1024},
		{"max-batch-body", o.Limits.BatchBody, 1024},
		{"max-subscriptions", int64(o.Limits.Subscriptions), 1},
		{"max-labels", int64(o.Limits.Labels), 0},
		{"max-metadata", o.Limits.Metadata, 2},
		{"max-peers", int64(o.Limits.Peers), 1},
		{"max-peers-per-group", int64(o.Limits.PeersPerGroup), 0},
		{"max-sse-clients", int64(o.Limits.SSEClients), 0},
		{"max-long-polls", int64(o.Limits.LongPolls), 1},
		{"max-elections", int64(o.Limits.Elections), 1},
		{"rate-limit", int64(o.Limits.Rate), 0},
		{"journal-size", int64(o.JournalSize), 100},
		{"audit-size", int64(o.AuditSize), 1},
		{"webhook-queue-limit", int64(o.Webhooks.QueueLimit), 1},
	} {
		if l.value < l.least {
			v.addError(l.setting, "%d is too small, it must be at least %d", l.value, l.least)
		}
		if l.value > math.MaxInt32 {
			v.addError(l.setting, "%d is too large, it may be at most %d", l.value, math.MaxInt32)
		}
	}
}

func (v *validator) webhooks(o *Options) {
	v.between("webhook-timeout", o.Webhooks.Timeout, 100*time.Millisecond, 5*time.Minute)
	for i, wait := range o.Webhooks.RetrySchedule {
		if wait <= 0 || wait > 30*24*time.Hour {
			v.addError(
				"webhook-retry-schedule",
				"wait %d is %s, every wait must be above 0 and at most 720h",
				i+1,
				wait,
			)
		}
	}
	if p := o.Webhooks.Proxy; p != nil &&
		(!slices.Contains([]string{"http", "https", "socks5"}, p.Scheme) || p.Host == "") {
		v.addError("webhook-proxy", "%s is not a proxy's URL such as http://proxy:3128 (http, https or socks5)",
			p.Redacted())
	}
}

func (v *validator) groups(o *Options) {
	names := make([]string, 0, len(o.Groups))
	for name := range o.Groups {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		g := o.Groups[name]
		prefix := "groups." + name
		if !validName(name) {
			v.addError(prefix, "a group's name must be 1 to 255 bytes of UTF-8 without control characters")
		}
		v.overrides(prefix+".", g.Overrides)
		v.autoAssign(prefix, g)
	}
}

func (v *validator) overrides(prefix string, o model.Overrides) {
	for _, s := range model.ServiceSettings() {
		valid := s.ServiceRange()
		if d, is := s.DurationIn(&model.Workload{Overrides: o}); is && !valid.Allows(d) {
			v.between(prefix+s.FlagName(), d, valid.Least, valid.Most)
		}
	}
}

// minAutoAssignAfter and maxAutoAssignAfter bound how long peers may claim an orphan before it is assigned.
const minAutoAssignAfter, maxAutoAssignAfter = time.Second, 24 * time.Hour

func (v *validator) autoAssign(prefix string, g GroupOptions) {
	switch g.AutoAssign {
	case "", "off", string(model.StrategyLeastLoaded), string(model.StrategyRendezvous),
		string(model.StrategySticky):
	default:
		v.addError(prefix+".auto-assign", "%q is unknown, use off, least_loaded, rendezvous or sticky", g.AutoAssign)
	}
	if g.AutoAssignAfter != 0 {
		v.between(prefix+".auto-assign-after", g.AutoAssignAfter, minAutoAssignAfter, maxAutoAssignAfter)
	}
}

func (v *validator) logs(o *Options) {
	if o.LogFormat != telemetry.LogFormatText && o.LogFormat != telemetry.LogFormatJSON {
		v.addError("log-format", "%q is unknown, use %s or %s", o.LogFormat, telemetry.LogFormatText,
			telemetry.LogFormatJSON)
	}
}

func (v *validator) engines(o *Options) {
	v.bus(o)
	v.consul(&o.Consul)
	v.postgres(o)
	v.storeURL(o)
	v.kubernetes(o)
}

func (v *validator) consul(o *ConsulOptions) {
	v.between("consul-session-ttl", o.SessionTTL, 10*time.Second, 24*time.Hour)
	v.between("consul-renew-interval", o.RenewInterval, 10*time.Millisecond, time.Minute)
	v.between("consul-lock-delay", o.LockDelay, 10*time.Millisecond, time.Minute)
	if o.TrustWindow <= o.RenewInterval {
		v.addError("consul-trust-window",
			"%s must be longer than consul-renew-interval %s, or the leader stops answering between two renewals",
			o.TrustWindow, o.RenewInterval)
	}
	if o.LockDelay <= o.TrustWindow {
		v.addError("consul-lock-delay",
			"%s must be longer than consul-trust-window %s, or two replicas could lead at once", o.LockDelay,
			o.TrustWindow)
	}
	for _, a := range []struct{ setting, address string }{
		{"consul-check-listen", o.CheckListen}, {"consul-check-address", bracketed(o.CheckAddress)},
	} {
		if _, _, err := net.SplitHostPort(a.address); a.address != "" && err != nil {
			v.addError(a.setting, "%q is not HOST:PORT, for example 127.0.0.1:8089", a.address)
		}
	}
	if (o.CertFile == "") != (o.KeyFile == "") {
		v.addError("consul-cert-file", "a client certificate needs both consul-cert-file and consul-key-file")
	}
}
