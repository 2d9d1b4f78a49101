package webhook

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

// fakeResolver knows a few names.
type fakeResolver map[string]string

func (f fakeResolver) LookupNetIP(_ context.Context, _, host string) ([]netip.Addr, error) {
	addr, ok := f[host]
	if !ok {
		return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	}
	return []netip.Addr{netip.MustParseAddr(addr)}, nil
}

func pointers(err error) []string {
	var invalid *model.InvalidError
	if !errors.As(err, &invalid) {
		return nil
	}
	var list []string
	for _, f := range invalid.Fields {
		list = append(list, f.Pointer)
	}
	return list
}

// nowhere is the network of tests that register addresses beyond this machine.
type nowhere struct{ t *testing.T }

func (n nowhere) RoundTrip(r *http.Request) (*http.Response, error) {
	n.t.Errorf("a request went to %s", r.URL)
	return nil, http.ErrNotSupported
}

func TestCreate_RefusesInvalidRegistrations(t *testing.T) {
	t.Parallel()
	r := newRig(t, func(o *Options) {
		o.Resolver = fakeResolver{"metadata.internal": "169.254.169.254", "good.internal": "10.0.0.1"}
		o.Transport = nowhere{t}
	})
	long := strings.Repeat("x", 5000)
	many := func(n int) []string { return strings.Split(strings.Repeat("peer.*,", n-1)+"peer.*", ",") }
	for name, c := range map[string]struct {
		req  Registration
		want []string
	}{
		"no url":            {Registration{}, []string{"/url"}},
		"a hidden path":     {Registration{URL: "http://good.internal/%5Bredacted%5D"}, []string{"/url"}},
		"a hidden query":    {Registration{URL: "http://good.internal/hook?[redacted]"}, []string{"/url"}},
		"a hidden password": {Registration{URL: "http://ann:xxxxx@good.internal"}, []string{"/url"}}, //nolint:gosec // none
		"a hidden header": {
			Registration{URL: "http://good.internal", Headers: map[string]string{"X-A": "[redacted]"}},
			[]string{"/headers/X-A"},
		},
		"relative url":        {Registration{URL: "/hook"}, []string{"/url"}},
		"another scheme":      {Registration{URL: "ftp://h/x"}, []string{"/url"}},
		"a file":              {Registration{URL: "file:///etc/passwd"}, []string{"/url"}},
		"opaque":              {Registration{URL: "http:h"}, []string{"/url"}},
		"no host":             {Registration{URL: "http:///x"}, []string{"/url"}},
		"port 0":              {Registration{URL: "http://h:0/"}, []string{"/url"}},
		"port too high":       {Registration{URL: "http://h:65536/"}, []string{"/url"}},
		"empty port":          {Registration{URL: "http://h:/"}, []string{"/url"}},
		"fragment":            {Registration{URL: "http://h/#x"}, []string{"/url"}},
		"space":               {Registration{URL: "http://h/a b"}, []string{"/url"}},
		"line break":          {Registration{URL: "http://h/a\r\nHost: x"}, []string{"/url"}},
		"too long":            {Registration{URL: "http://h/" + long}, []string{"/url"}},
		"link-local":          {Registration{URL: "http://169.254.169.254/latest"}, []string{"/url"}},
		"link-local, mapped":  {Registration{URL: "http://[::ffff:169.254.169.254]/"}, []string{"/url"}},
		"link-local, v6 zone": {Registration{URL: "http://[fe80::1%25eth0]/"}, []string{"/url"}},
		"unspecified":         {Registration{URL: "http://0.0.0.0:8080/"}, []string{"/url"}},
		"multicast":           {Registration{URL: "http://[ff02::1]/"}, []string{"/url"}},
		"resolves to refused": {Registration{URL: "https://metadata.internal/"}, []string{"/url"}},
		"unknown pattern": {
			Registration{
				URL:        "http://good.internal/",
				EventTypes: []string{"orphan.*", "orphan.lost", "orph*", "", "webhook.test", "**"},
			},
			[]string{"/event_types/1", "/event_types/2", "/event_types/3", "/event_types/4", "/event_types/5"},
		},
		"too many patterns": {
			Registration{URL: "http://good.internal/", EventTypes: many(65)}, []string{"/event_types"},
		},
		"groups": {
			Registration{URL: "http://good.internal/", Groups: []string{"a", "", "b\nc", "\xff", long}},
			[]string{"/groups/1", "/groups/2", "/groups/3", "/groups/4"},
		},
		"description": {
			Registration{URL: "http://good.internal/", Description: "a\x00"}, []string{"/description"},
		},
		"secret too short": {
			Registration{URL: "http://good.internal/", Secret: "whsec_AAAA"}, []string{"/secret"},
		},
		"secret, no prefix": {
			Registration{URL: "http://good.internal/", Secret: strings.TrimPrefix(publicSecret, secretPrefix)},
			[]string{"/secret"},
		},
		"headers": {
			Registration{URL: "http://good.internal/", Headers: map[string]string{
				"Host": "x", "content-length": "1", "Connection": "close", "Transfer-Encoding": "chunked", "TE": "x",
				"Webhook-Id": "x", "webhook-anything": "x", "Proxy-Authorization": "x", "X-Ok": "fine",
				"X-Bad": "a\r\nX-Injected: b", "X Bad": "x", "": "x", "A~b/c": "x",
			}},
			[]string{
				"/headers/", "/headers/A~0b~1c", "/headers/Connection", "/headers/Host", "/headers/Proxy-Authorization",
				"/headers/TE", "/headers/Transfer-Encoding", "/headers/Webhook-Id", "/headers/X Bad", "/headers/X-Bad",
				"/headers/content-length", "/headers/webhook-anything",
			},
		},
		"header twice": {
			Registration{URL: "http://good.internal/", Headers: map[string]string{"X-A": "1", "x-a": "2"}},
			[]string{"/headers/X-A"},
		},
		"several": {
			Registration{URL: "gopher://x", EventTypes: []string{"x"}, Secret: "x"},
			[]string{"/url", "/event_types/0", "/secret"},
		},
	} {
		_, err := r.w.Create(t.Context(), c.req)
		require.ErrorIs(t, err, model.ErrInvalid, name)
		got := pointers(err)
		if name == "header twice" {
			assert.Equal(t, strings.ToLower(c.want[0]), strings.ToLower(got[0]), name)
			continue
		}
		assert.ElementsMatch(t, c.want, got, name)
	}
	list, err := r.w.List(model.Page{})
	require.NoError(t, err)
	assert.Zero(t, list.Total, "nothing was registered")
}

func TestCreate_RegistrationAccepts(t *testing.T) {
	t.Parallel()
	r := newRig(t, func(o *Options) {
		o.Resolver = fakeResolver{"good.internal": "10.0.0.1"}
		o.Transport = nowhere{t}
	})
	for _, url := range []string{
		"http://127.0.0.1:1/", "https://[::1]:8443/x?y=z", "http://192.168.1.1", "http://good.internal/",
		"HTTPS://good.internal/", "https://user:pass@good.internal/a", "https://not-resolvable.invalid/",
	} {
		_, err := r.w.Create(t.Context(), Registration{URL: url})
		assert.NoError(t, err, url)
	}
	v := r.create(Registration{
		URL: "http://10.0.0.1/", EventTypes: []string{"*", "peer.stale", "*", "leader.*"},
		Groups: []string{"a", "a", "b"}, Headers: map[string]string{"authorization": "Bearer x"}, Description: "pager",
		Disabled: true,
	})
	assert.Equal(t, []string{"*", "peer.stale", "leader.*"}, v.EventTypes)
	assert.Equal(t, []string{"a", "b"}, v.Groups)
	assert.Equal(t, map[string]string{"Authorization": redacted}, v.Headers)
	assert.False(t, v.Enabled)
	assert.NotEmpty(t, v.DisabledReason)
	_, err := secretKey(v.Secret)
	require.NoError(t, err)
	assert.Empty(t, r.webhook(v.ID).Secret, "shown once")
	assert.Equal(t, []string{"orphan.*"}, r.create(Registration{URL: "http://10.0.0.1/"}).EventTypes,
		"the default")
}

func TestCreate_RegistrationsAreLimited(t *testing.T) {
	t.Parallel()
	r := newRig(t, func(o *Options) { o.MaxWebhooks = 2 })
	for range 2 {
		r.create(Registration{URL: "http://10.0.0.1/"})
	}
	_, err := r.w.Create(t.Context(), Registration{URL: "http://10.0.0.1/"})
	require.ErrorIs(t, err, model.ErrLimit)
}
