package settings

import (
	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

func serverURL(name, usage string, field func(*app.Options) *string) *setting {
	url := text(name, "<url>", usage, field)
	url.redact = func(s string) string {
		u, err := endpoint.ParseURL(s)
		if err != nil {
			return "(redacted)"
		}
		return u.Redacted()
	}
	return url
}

func busSettings() []*setting {
	password := text("bus-password", "<text>", "Password for a URL that has none. It needs no percent-encoding.",
		func(o *app.Options) *string { return &o.Bus.Password })
	password.redact = func(string) string { return "(redacted)" }
	return []*setting{
		serverURL("bus-url", "amqp://, redis:// or kafka://. Unset: workers use only HTTP.",
			func(o *app.Options) *string { return &o.Bus.URL }),
		text("bus-url-file", "<file>", "File with that URL. Each new connection rereads its credentials.",
			func(o *app.Options) *string { return &o.Bus.URLFile }),
		password,
		text("bus-prefix", "<name>", "RabbitMQ's exchange, or the prefix of the three topics on Redis and Kafka.",
			func(o *app.Options) *string { return &o.Bus.Prefix }),
		typed("bus-bind", "<bindings>",
			"eventsource-py exchanges, streams or topics to read, as comma-separated SOURCE=GROUP.",
			func(o *app.Options) *[]bus.Binding { return &o.Bus.Bindings },
			parseBindings(true), commaSeparated(bus.Binding.String)),
		toggle("bus-publish-heartbeats", "Also publishes heartbeats that arrive over HTTP.",
			func(o *app.Options) *bool { return &o.Bus.PublishHeartbeats }),
		text("bus-ca-file", "<file>", "PEM CAs that verify the broker.",
			func(o *app.Options) *string { return &o.Bus.TLS.CAFile }),
		text("bus-cert-file", "<file>", "PEM client certificate.",
			func(o *app.Options) *string { return &o.Bus.TLS.CertFile }),
		text("bus-key-file", "<file>", "PEM key of that certificate.",
			func(o *app.Options) *string { return &o.Bus.TLS.KeyFile }),
		typed("amqp-bind", "<bindings>", "As --bus-bind, but coordsvc publishes nothing there.",
			func(o *app.Options) *[]bus.Binding { return &o.AMQPBindings },
			parseBindings(false), commaSeparated(bus.Binding.String)),
		toggle("amqp-require-user-id", "RabbitMQ: accept a message only if its user-id names a token for that worker.",
			func(o *app.Options) *bool { return &o.AMQPRequireUserID }),
	}
}

func parseBindings(replies bool) func(string) ([]bus.Binding, error) {
	return func(list string) (bindings []bus.Binding, err error) {
		for _, part := range parse.List(list) {
			b, err := bus.ParseBinding(part)
			if err != nil {
				return nil, err
			}
			b.Replies = replies
			bindings = append(bindings, b)
		}
		return bindings, nil
	}
}
