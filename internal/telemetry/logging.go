package telemetry

import (
	"context"
	"fmt"
	"io"
	"log/slog"

	"go.opentelemetry.io/otel/trace"
)

// The log formats.
const (
	LogFormatText = "text"
	LogFormatJSON = "json"
)

// NewLogger writes records of at least level to w. Times are UTC, so that the logs of several machines sort. Records of
// a traced request or message name its trace.
func NewLogger(w io.Writer, format string, level slog.Leveler) (*slog.Logger, error) {
	options := &slog.HandlerOptions{Level: level}
	switch format {
	case LogFormatText:
		return slog.New(traceHandler{slog.NewTextHandler(w, options)}), nil
	case LogFormatJSON:
		return slog.New(traceHandler{slog.NewJSONHandler(w, options)}), nil
	}
	return nil, fmt.Errorf("log format %q is unknown, use %q or %q", format, LogFormatText, LogFormatJSON)
}

// traceHandler adds trace_id and span_id, and converts the time to UTC.
type traceHandler struct{ slog.Handler }

// Handle implements slog.Handler.
func (h traceHandler) Handle(ctx context.Context, r slog.Record) error {
	r.Time = r.Time.UTC()
	if sc := trace.SpanContextFromContext(ctx); sc.IsValid() {
		r.AddAttrs(slog.String("trace_id", sc.TraceID().String()), slog.String("span_id", sc.SpanID().String()))
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (h traceHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return traceHandler{h.Handler.WithAttrs(attrs)}
}

// WithGroup implements slog.Handler.
func (h traceHandler) WithGroup(name string) slog.Handler {
	return traceHandler{h.Handler.WithGroup(name)}
}

// sharedLevelHandler is a handler that uses the level of another handler, which can change while the process runs.
type sharedLevelHandler struct {
	slog.Handler

	other slog.Handler
}

// Enabled implements slog.Handler.
func (h sharedLevelHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.other.Enabled(ctx, level)
}

// WithAttrs implements slog.Handler.
func (h sharedLevelHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return sharedLevelHandler{h.Handler.WithAttrs(attrs), h.other}
}

// WithGroup implements slog.Handler.
func (h sharedLevelHandler) WithGroup(name string) slog.Handler {
	return sharedLevelHandler{h.Handler.WithGroup(name), h.other}
}
