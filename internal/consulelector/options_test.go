package consulelector

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/coordsvc/coordsvc/internal/model"
)

func usable(t *testing.T) Options {
	t.Helper()
	client, err := api.NewClient(&api.Config{Address: "127.0.0.1:1"})
	if err != nil {
		t.Fatal(err)
	}
	return Options{
		Client: client, Key: "leader", Identity: "a",
		Epoch: func(context.Context, string) (uint64, error) { return 1, nil },
	}
}

func TestNew_OptionsThatCannotKeepTwoLeadersApartAreRefused(t *testing.T) {
	for _, test := range []struct {
		name string
		set  func(*Options)
		want string // "" accepts
	}{
		{"defaults", func(*Options) {}, ""},
		{"no client", func(o *Options) { o.Client = nil }, "Client is nil"},
		{"no key", func(o *Options) { o.Key = "" }, "Key"},
		{"no identity", func(o *Options) { o.Identity = "" }, "Identity"},
		{"no epoch", func(o *Options) { o.Epoch = nil }, "Epoch is nil"},
		{"a TTL below Consul's minimum", func(o *Options) { o.SessionTTL = 9 * time.Second }, "SessionTTL is 9s"},
		{"a TTL above Consul's maximum", func(o *Options) { o.SessionTTL = 25 * time.Hour }, "SessionTTL is 25h"},
		{
			"renewal as long as the window", func(o *Options) { o.RenewEvery = time.Second },
			"RenewEvery 1s must be below",
		},
		{
			"window as long as the lock-delay", func(o *Options) { o.TrustWindow = 1200 * time.Millisecond },
			"TrustWindow 1.2s",
		},
		{"window just below the lock-delay", func(o *Options) { o.TrustWindow = 1199 * time.Millisecond }, ""},
		{"a lock-delay above Consul's maximum", func(o *Options) { o.LockDelay = 61 * time.Second }, "at most 1m"},
		{"a negative renewal", func(o *Options) { o.RenewEvery = -1 }, "RenewEvery"},
		{"a negative abstention", func(o *Options) { o.Abstain = -1 }, "Abstain"},
	} {
		t.Run(test.name, func(t *testing.T) {
			options := usable(t)
			test.set(&options)
			_, err := New(options)
			if test.want == "" && err != nil ||
				test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
				t.Errorf("got %v, want %q", err, test.want)
			}
		})
	}
}

func TestExplain_WhatConsulAnswersIsExplained(t *testing.T) {
	e, err := New(usable(t))
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		err  error
		want string
	}{
		{api.StatusError{Code: 403, Body: "Permission denied"}, "access control denies"},
		{errors.New("Unexpected response code: 403 (Permission denied)"), "access control denies"},
		{api.StatusError{Code: 500, Body: "No cluster leader"}, "has no leader at the moment"},
		{errors.New("Unexpected response code: 500"), "Consul failed"},
		{errors.New("dial tcp 127.0.0.1:8500: connect: connection refused"), "Consul cannot be reached"},
	} {
		t.Run(fmt.Sprint(test.err), func(t *testing.T) {
			got := e.lock.explain(t.Context(), test.err)
			if !errors.Is(got, model.ErrUnavailable) || !strings.Contains(got.Error(), test.want) {
				t.Errorf("%v, want one that says %q and can be retried", got, test.want)
			}
		})
	}
}
