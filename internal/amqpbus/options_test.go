package amqpbus

import (
	"bytes"
	"context"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
)

func TestWithDefaults_OptionsHaveDefaults(t *testing.T) {
	o, err := Options{Options: bus.Options{URL: "amqp://localhost", Identity: "a"}}.withDefaults()
	if err != nil {
		t.Fatal(err)
	}
	if o.Prefix != model.TopicPrefix || o.Cluster != "coordsvc" || o.HeartbeatTimeout != 15*time.Second ||
		o.Silence != 6*time.Second || o.Admit != nil {
		t.Errorf("the defaults are %+v", o)
	}
	for _, v := range []reflect.Value{reflect.ValueOf(o), reflect.ValueOf(o.Options)} {
		for field, value := range v.Fields() {
			if value.IsZero() && !slices.Contains([]string{"TLS", "Bindings", "Admit", "NewestURL"}, field.Name) {
				t.Errorf("%s has no default", field.Name)
			}
		}
	}
}

func TestNew_AWrongOptionIsNamed(t *testing.T) {
	long := strings.Repeat("x", bus.MaxName)
	for name, test := range map[string]struct {
		change func(*Options)
		names  string
	}{
		"no URL":                 {func(o *Options) { o.URL = "" }, "the form"},
		"another scheme":         {func(o *Options) { o.URL = "http://u:" + password + "@h/" }, "the form"},
		"no host":                {func(o *Options) { o.URL = "amqp:///vhost" }, "the form"},
		"several hosts":          {func(o *Options) { o.URL = "amqp://u:" + password + "@a,b:5672/" }, "several hosts"},
		"several ports":          {func(o *Options) { o.URL = "amqp://a:5672,b:5672/" }, "several hosts"},
		"white space":            {func(o *Options) { o.URL = "amqp://u:" + password + "@h/a b" }, "the form"},
		"not a URL":              {func(o *Options) { o.URL = "amqp://u:" + password + "/x@h:port/" }, "the form"},
		"a port beyond ports":    {func(o *Options) { o.URL = "amqp://u:" + password + "@h:99999999999/" }, "the form"},
		"a heartbeat of no time": {func(o *Options) { o.URL = "amqp://h/?heartbeat=soon" }, "the form"},
		"unknown mechanism": {
			func(o *Options) { o.URL = "amqp://u:" + password + "@h/?auth_mechanism=scram" }, "scram",
		},
		"half a key pair in URL": {func(o *Options) { o.URL = "amqps://h/?certfile=a.pem" }, "keyfile"},
		"no identity":            {func(o *Options) { o.Identity = "" }, "Identity"},
		"half a key pair":        {func(o *Options) { o.TLS.KeyFile = "key.pem" }, "CertFile"},
		"a long exchange":        {func(o *Options) { o.Prefix = long + "x" }, "Prefix"},
		"a long cluster":         {func(o *Options) { o.Cluster = long }, "Cluster"},
		"an empty binding":       {func(o *Options) { o.Bindings = []bus.Binding{{}} }, "SOURCE=GROUP"},
		"a binding of no group":  {func(o *Options) { o.Bindings = []bus.Binding{{Source: "events"}} }, "SOURCE=GROUP"},
		"the exchange bound": {
			func(o *Options) { o.Prefix, o.Bindings = "events", []bus.Binding{{Source: "events", Group: "orders"}} },
			"events=orders",
		},
		"an exchange twice": {
			func(o *Options) {
				o.Bindings = []bus.Binding{{Source: "events", Group: "a"}, {Source: "events", Group: "b"}}
			}, "events=b",
		},
		"no room to wait":       {func(o *Options) { o.MaxHeartbeats = -1 }, "MaxHeartbeats"},
		"no room in the queue":  {func(o *Options) { o.MaxWaiting = -1 }, "MaxWaiting"},
		"no room for shutdowns": {func(o *Options) { o.MaxShutdowns = -1 }, "MaxShutdowns"},
		"no room for poison":    {func(o *Options) { o.MaxPoison = -1 }, "MaxPoison"},
		"no timeout":            {func(o *Options) { o.HeartbeatTimeout = time.Microsecond }, "HeartbeatTimeout"},
		"pauses that shrink":    {func(o *Options) { o.RetryMin = time.Minute }, "RetryMin"},
		"a negative pause":      {func(o *Options) { o.RetryMin = -1 }, "RetryMin"},
		"impatience":            {func(o *Options) { o.Silence = time.Second }, "Silence"},
		"no confirmation":       {func(o *Options) { o.ConfirmTimeout = -1 }, "ConfirmTimeout"},
	} {
		t.Run(name, func(t *testing.T) {
			o := Options{Options: bus.Options{URL: "amqp://u:" + password + "@h/", Identity: "a"}}
			test.change(&o)
			_, err := New(o)
			if err == nil || !strings.Contains(err.Error(), test.names) {
				t.Errorf("the error is %v, it must name %s", err, test.names)
			}
			if err != nil && strings.Contains(err.Error(), password) {
				t.Errorf("the error shows the password: %v", err)
			}
		})
	}
}

func TestRedacted_TheAddressShowsNoSecret(t *testing.T) {
	for url, want := range map[string]string{
		"amqp://user:" + password + "@broker:5672/":                          "amqp://broker:5672",
		"amqps://user:" + password + "@broker/orders":                        "amqps://broker/orders",
		"amqps://broker/orders?auth_mechanism=plain&password=" + password:    "amqps://broker/orders",
		"amqp://" + password + "@broker":                                     "amqp://broker",
		"amqp://user:" + password + "%zz@broker":                             "the broker",
		"amqp:user:" + password + "@broker":                                  "the broker",
		"amqp://us%40er:" + password + "@[::1]:5672/%2Fvhost":                "amqp://[::1]:5672//vhost",
		"amqp://user:" + password + "@broker:5672/vhost#fragment" + password: "amqp://broker:5672/vhost",
	} {
		if got := redacted(url); got != want {
			t.Errorf("%s is shown as %s, want %s", url, got, want)
		}
	}
}

func TestDial_SilenceRulesWhateverTheURLSays(t *testing.T) {
	const login = "user:" + password + "%40@"
	for url, want := range map[string]string{
		"amqp://" + login + "h:1/v":                            "amqp://" + login + "h:1/v",
		"amqps://" + login + "h/v":                             "amqp://" + login + "h:5671/v",
		"amqp://" + login + "h:1/v?heartbeat=0":                "amqp://" + login + "h:1/v",
		"amqp://" + login + "h/%2F?heartbeat=60&channel_max=9": "amqp://" + login + "h:5672/%2F?channel_max=9",
	} {
		if got := (&Options{Options: bus.Options{URL: url}}).libraryURL(); got != want {
			t.Errorf("%s is dialled as %s, want %s", url, got, want)
		}
	}
}

// Nobody listens on port 1: the error of each attempt goes to the log, to the receiver and to health.
func TestRun_NoLogNorErrorShowsThePassword(t *testing.T) {
	for name, url := range map[string]string{
		"refused":        "amqp://user:" + password + "@127.0.0.1:1/vhost",
		"unknown host":   "amqp://user:" + password + "@broker.invalid/vhost",
		"no certificate": "amqps://user:" + password + "@127.0.0.1:1/?cacertfile=testdata/none.pem",
	} {
		t.Run(name, func(t *testing.T) {
			var log bytes.Buffer
			b := offline(t, func(o *Options) {
				o.URL, o.RetryMin = url, time.Millisecond
				o.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
			})
			ctx, cancel := context.WithCancel(t.Context())
			down := make(chan error, 1)
			done := make(chan error, 1)
			go func() { done <- b.Run(ctx, &recorder{down: down}) }()
			reason := <-down
			err := b.PublishShutdown(ctx, fullShutdown())
			health := b.Health()
			cancel()
			if err := <-done; err != nil {
				t.Error(err)
			}
			for what, text := range map[string]string{
				"the reason": reason.Error(), "the error": err.Error(), "health": health.Reason,
				"the log": log.String(),
			} {
				if strings.Contains(text, password) {
					t.Errorf("%s shows the password: %s", what, text)
				}
			}
			if health.Ready || health.Reason == "" {
				t.Errorf("health is %+v", health)
			}
		})
	}
}

func TestRun_ABusRunsOnceAtATime(t *testing.T) {
	b := offline(t, func(o *Options) { o.URL = "amqp://127.0.0.1:1" })
	for range 2 {
		ctx, cancel := context.WithCancel(t.Context())
		r := newRecorder()
		done := make(chan error, 1)
		go func() { done <- b.Run(ctx, r) }()
		reason := <-r.down
		if err := b.Run(ctx, r); err == nil {
			t.Error("it runs twice")
		}
		cancel()
		if err := <-done; err != nil {
			t.Errorf("run, without a broker (%v): %v", reason, err)
		}
		if h := b.Health(); h.Ready || h.Reason != "stopped" || h.Name != "bus" || h.Kind != "rabbitmq" {
			t.Errorf("health is %+v", h)
		}
	}
}
