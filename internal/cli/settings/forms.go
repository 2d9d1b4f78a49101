package settings

import (
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// typed builds a setting from a field of the options, and the functions that parse and format its value.
func typed[T any](
	name, kind, usage string, field func(*app.Options) *T, read func(string) (T, error), format func(T) string,
) *setting {
	return &setting{
		name: name, kind: kind, usage: usage,
		set: func(o *app.Options, s string) error {
			value, err := read(s)
			if err == nil {
				*field(o) = value
			}
			return err
		},
		get: func(o *app.Options) string { return format(*field(o)) },
	}
}

func commaSeparated[T any](format func(T) string) func([]T) string {
	return func(list []T) string {
		parts := make([]string, len(list))
		for i := range list {
			parts[i] = format(list[i])
		}
		return strings.Join(parts, ",")
	}
}

func text(name, kind, usage string, field func(*app.Options) *string) *setting {
	return typed(name, kind, usage, field, func(s string) (string, error) { return s, nil }, strings.Clone)
}

func secretURL(name, usage string, field func(*app.Options) *string) *setting {
	s := text(name, "<url>", usage, field)
	s.redact = redactURL
	return s
}

func duration(name, usage string, field func(*app.Options) *time.Duration) *setting {
	return typed(name, "<duration>", usage, field, spelling.Duration, app.ShortDuration)
}

// parseDurationOrOff reads a duration that can be switched off: then it is 0.
func parseDurationOrOff(s string) (time.Duration, error) {
	if offWord(s) == "off" {
		return 0, nil
	}
	d, err := spelling.Duration(s)
	if err != nil || d == 0 {
		return 0, fmt.Errorf("%q is neither off nor a duration with a unit, such as 90s, 5m or 2h", s)
	}
	return d, nil
}

func durationOrOffText(d time.Duration) string {
	if d == 0 {
		return "off"
	}
	return app.ShortDuration(d)
}

func count(name, usage string, field func(*app.Options) *int) *setting {
	return typed(name, "<count>", usage, field, parseCount, strconv.Itoa)
}

func parseCount(s string) (int, error) {
	n, err := strconv.Atoi(strings.ReplaceAll(s, "_", ""))
	if err != nil {
		return 0, fmt.Errorf("%q is not a whole number such as 1000", s)
	}
	return n, nil
}

func parseRateLimit(s string) (int, error) {
	n, err := auth.ParseRateLimit(s)
	if err != nil {
		return 0, fmt.Errorf("%q %w", s, err)
	}
	return max(n, 0), nil
}

func size(name, usage string, field func(*app.Options) *int64) *setting {
	return typed(name, "<size>", usage, field, parse.Size, parse.FormatSize)
}

func toggle(name, usage string, field func(*app.Options) *bool) *setting {
	return typed(name, "", usage, field, parseSwitch, strconv.FormatBool)
}

func parseSwitch(s string) (bool, error) {
	switch strings.ToLower(s) {
	case "true", "yes", "on", "1":
		return true, nil
	case "false", "no", "off", "0":
		return false, nil
	}
	return false, fmt.Errorf("%q is neither true nor false", s)
}

func networks(name, usage string, field func(*app.Options) *[]netip.Prefix) *setting {
	return typed(name, "<networks>", usage+" Comma-separated CIDRs.", field, parseNetworks,
		commaSeparated(netip.Prefix.String))
}

func parseNetworks(s string) ([]netip.Prefix, error) {
	var list []netip.Prefix
	for _, part := range parse.List(s) {
		prefix, err := netip.ParsePrefix(part)
		if addr, addrErr := netip.ParseAddr(part); addrErr == nil {
			prefix = netip.PrefixFrom(addr, addr.BitLen())
			err = nil
		}
		if err != nil {
			return nil, fmt.Errorf("%q is not a network such as 10.0.0.0/8 or fd00::/8", part)
		}
		list = append(list, prefix.Masked())
	}
	return list, nil
}

// parseHosts also takes the host from a URL or from an address with a port.
func parseHosts(s string) (hosts []string, _ error) {
	for _, part := range parse.List(s) {
		host := app.HostName(part)
		if host == "" || strings.ContainsAny(host, " /") {
			return nil, fmt.Errorf("%q is not a host name such as coordsvc.example.com", part)
		}
		hosts = append(hosts, host)
	}
	return hosts, nil
}

func setLogLevel(o *app.Options, s string) error {
	switch strings.ToLower(s) {
	case "debug", "info", "warn", "error":
		return o.LogLevel.UnmarshalText([]byte(s))
	case "warning":
		o.LogLevel = slog.LevelWarn
		return nil
	}
	return fmt.Errorf("%q is not a level; use debug, info, warn or error", s)
}

func setWebhookProxy(o *app.Options, s string) error {
	if s == "" {
		o.Webhooks.Proxy = nil
		return nil
	}
	proxy, err := url.Parse(s)
	if err != nil {
		return errors.New("this is not a URL such as http://proxy:3128") // the parser's error would repeat a password
	}
	o.Webhooks.Proxy = proxy
	return nil
}

func webhookProxy(o *app.Options) string {
	if o.Webhooks.Proxy == nil {
		return ""
	}
	return o.Webhooks.Proxy.String()
}

// redactURL hides a URL's password, or the whole URL if it cannot be parsed.
func redactURL(s string) string {
	u, err := url.Parse(s)
	if err != nil {
		return "(redacted)"
	}
	return u.Redacted()
}

func parseRetrySchedule(s string) (schedule []time.Duration, _ error) {
	for _, part := range parse.List(strings.ReplaceAll(s, " ", ",")) { // or "1s 5s" would be one wait of 6 s
		d, err := spelling.Duration(part)
		if err != nil {
			return nil, fmt.Errorf("retry schedule: %w", err)
		}
		if d <= 0 || d > 30*24*time.Hour {
			return nil, fmt.Errorf("retry schedule: %s is not above 0 and at most 720h", d)
		}
		schedule = append(schedule, d)
	}
	if schedule == nil {
		return nil, errors.New("retry schedule: give at least one duration, such as 30s or 5m")
	}
	return schedule, nil
}
