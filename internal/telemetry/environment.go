package telemetry

import (
	"cmp"
	"log/slog"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"
)

type signal string

const (
	tracesSignal  signal = "traces"
	metricsSignal signal = "metrics"
	logsSignal    signal = "logs"
)

// variable returns the name of an environment variable, with the signal's name in place of the pattern's asterisk.
func (s signal) variable(pattern string) string {
	return strings.Replace(pattern, "*", strings.ToUpper(string(s)), 1)
}

const (
	overProtobuf = "http/protobuf"
	overJSON     = "http/json"
	overGRPC     = "grpc"
)

// destination says where traces, metrics or logs are exported to. The exporters read the endpoint and all other
// settings from the environment themselves.
type destination struct {
	signal             signal
	endpoint, protocol string
}

func (d destination) shownEndpoint() string {
	if u, err := url.Parse(d.endpoint); err == nil {
		return u.Redacted()
	}
	return d.endpoint
}

// environment reads the OTEL_* variables.
type environment struct {
	get    func(string) string
	log    *slog.Logger
	warned sync.Map
}

// ignore logs that an environment variable is ignored. It logs each variable once, although all three signals may read
// it.
func (e *environment) ignore(variable, reason string) {
	_, again := e.warned.LoadOrStore(variable, true)
	if !again {
		e.log.Warn("ignoring an unsupported setting", "variable", variable, "reason", reason)
	}
}

// values returns a variable's comma-separated values, in lower case.
func (e *environment) values(variable string) []string {
	return strings.FieldsFunc(strings.ToLower(e.get(variable)), func(r rune) bool { return r == ',' || r <= ' ' })
}

// destinations returns the destination of each signal that is enabled.
func (e *environment) destinations() (all []destination) {
	if slices.Contains(e.values("OTEL_SDK_DISABLED"), "true") {
		return nil
	}
	e.warnOfUnsupported()
	for _, s := range []signal{tracesSignal, metricsSignal, logsSignal} {
		exporter, ownEndpoint := s.variable("OTEL_*_EXPORTER"), s.variable("OTEL_EXPORTER_OTLP_*_ENDPOINT")
		endpoint := cmp.Or(e.get(ownEndpoint), e.get("OTEL_EXPORTER_OTLP_ENDPOINT"))
		named := slices.Contains(e.values(exporter), "otlp")
		switch {
		case slices.Contains(e.values(exporter), "none") && !named:
		case endpoint != "" && (named || s == tracesSignal): // for compatibility, an endpoint alone enables only traces
			all = append(all, destination{s, endpoint, e.protocol(s)})
		case named:
			e.ignore(exporter, "OTEL_EXPORTER_OTLP_ENDPOINT is not set")
		case e.get(ownEndpoint) != "":
			e.ignore(ownEndpoint, exporter+" does not name otlp")
		}
	}
	return all
}

func (e *environment) protocol(s signal) string {
	for _, variable := range []string{s.variable("OTEL_EXPORTER_OTLP_*_PROTOCOL"), "OTEL_EXPORTER_OTLP_PROTOCOL"} {
		switch value := strings.Join(e.values(variable), ","); {
		case value == "":
		case value == overProtobuf, value == overGRPC, value == overJSON && s == tracesSignal:
			return value
		default:
			e.ignore(variable, "use http/protobuf or grpc; only traces can also be sent as http/json")
		}
	}
	return overProtobuf
}

// support lists the values of an environment variable that coordsvc supports.
type support struct {
	values []string
	// otherwise describes what coordsvc does if the variable has another value.
	otherwise string
}

// partlySupported returns the variables of the OpenTelemetry specification that neither the SDK nor this package fully
// supports.
func partlySupported() map[string]support {
	const (
		onlyOTLP   = "coordsvc exports only by OTLP"
		scraped    = "/metrics is served on the address of --listen"
		configured = "coordsvc reads only the OTEL_* variables"
	)
	return map[string]support{
		"OTEL_TRACES_EXPORTER":  {[]string{"otlp", "none"}, onlyOTLP},
		"OTEL_METRICS_EXPORTER": {[]string{"otlp", "none", "prometheus"}, onlyOTLP},
		"OTEL_LOGS_EXPORTER":    {[]string{"otlp", "none", "console"}, onlyOTLP},
		"OTEL_PROPAGATORS": {
			[]string{"tracecontext", "baggage"}, "coordsvc always uses W3C Trace Context, and no other format",
		},
		"OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE": {
			[]string{"cumulative"}, "metrics are cumulative; a collector's cumulativetodelta processor converts them",
		},
		"OTEL_EXPORTER_OTLP_METRICS_DEFAULT_HISTOGRAM_AGGREGATION": {
			[]string{"explicit_bucket_histogram"}, "histograms have explicit buckets",
		},
		"OTEL_METRICS_EXEMPLAR_FILTER":  {[]string{"always_off"}, "metrics have no exemplars"},
		"OTEL_LOG_LEVEL":                {nil, "use --log-level"},
		"OTEL_CONFIG_FILE":              {nil, configured},
		"OTEL_EXPERIMENTAL_CONFIG_FILE": {nil, configured},
		"OTEL_ENTITIES":                 {nil, "use OTEL_RESOURCE_ATTRIBUTES"},
		"OTEL_EXPORTER_PROMETHEUS_HOST": {nil, scraped},
		"OTEL_EXPORTER_PROMETHEUS_PORT": {nil, scraped},
		"OTEL_EXPORTER_ZIPKIN_ENDPOINT": {nil, onlyOTLP},
		"OTEL_EXPORTER_ZIPKIN_TIMEOUT":  {nil, onlyOTLP},
		"OTEL_EXPORTER_JAEGER_ENDPOINT": {nil, onlyOTLP},
	}
}

func (e *environment) warnOfUnsupported() {
	all := partlySupported()
	for _, variable := range slices.Sorted(maps.Keys(all)) {
		for _, value := range e.values(variable) {
			if !slices.Contains(all[variable].values, value) {
				e.ignore(variable, all[variable].otherwise)
			}
		}
	}
}
