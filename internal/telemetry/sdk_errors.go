package telemetry

import (
	"errors"
	"regexp"
	"strings"

	"github.com/go-logr/logr/funcr"
	"go.opentelemetry.io/otel"
)

var errSend = errors.New("send")

// logSDKErrors routes the errors of OpenTelemetry's SDK to a logger. That logger must not export, or each failure to
// send a log would cause the next one.
func (e *environment) logSDKErrors() {
	otel.SetLogger(funcr.New(func(_, text string) { e.reportSDK(text) }, funcr.Options{}))
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) {
		if errors.Is(err, errSend) {
			e.log.Warn("telemetry not sent", "error", err)
		} else {
			e.reportSDK(err.Error())
		}
	}))
}

var variableName = regexp.MustCompile(`OTEL_\w+`)

// reportSDK turns the SDK's complaints about a variable into one warning. The SDK has only texts for them, and repeats
// them for each exporter.
func (e *environment) reportSDK(text string) {
	switch lower := strings.ToLower(text); {
	case strings.Contains(lower, "header"): // the text quotes the value, which usually has a token
		e.ignore("OTEL_EXPORTER_OTLP_HEADERS", "a header is not of the form name=value, with a percent-encoded value")
	case variableName.MatchString(text):
		e.ignore(variableName.FindString(text), text)
	case strings.Contains(lower, "sampler"):
		e.ignore("OTEL_TRACES_SAMPLER", text)
	case strings.Contains(lower, "partial resource"):
		e.ignore("OTEL_RESOURCE_ATTRIBUTES", text)
	default:
		e.log.Warn("OpenTelemetry reports an error", "error", text)
	}
}
