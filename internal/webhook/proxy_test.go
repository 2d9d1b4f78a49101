package webhook

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/state"
)

func TestDirect_MatchesAsNoProxyDoes(t *testing.T) {
	t.Parallel()
	direct, err := ParseNoProxy("Corp.example, .svc *.internal,10.0.0.0/8,pager:8443,[fd00::1], 0.1")
	require.NoError(t, err)
	for to, want := range map[string]bool{
		"https://corp.example": true, "https://a.CORP.example.": true, "https://evilcorp.example": false,
		"http://x.svc:81": true, "http://a.internal": true, "http://10.1.2.3": true, "http://11.1.2.3": false,
		"https://pager:8443": true, "https://pager": false, "http://[fd00::1]": true, "http://127.0.0.1": false,
	} {
		assert.Equal(t, want, direct.has(mustURL(t, to)), to)
	}
	for _, bad := range []string{"https://corp.example", "10.0.0.0/33", "a*b"} {
		_, err = ParseNoProxy(bad)
		assert.ErrorContains(t, err, "is neither a domain", bad)
	}
}

func TestNoProxy_CallsDirectlyButNotARefusedAddress(t *testing.T) {
	t.Parallel()
	proxy, target := newReceiver(t, nil), newReceiver(t, nil)
	for deny, want := range map[string]string{"192.0.2.0/24": OutcomeSuccess, "127.0.0.0/8": OutcomeRefused} {
		o := Options{Proxy: mustURL(t, proxy.URL), NoProxy: NoProxyList{"127.0.0.1"}}.withDefaults()
		c := newClient(&o, newGuard(nil, parsePrefixes(deny)))
		w := &state.Webhook{URL: target.URL, Secret: newSecret()}
		_, v, err := c.send(t.Context(), w, &state.Delivery{ID: "msg_1"}, []byte("{}"))
		require.NoError(t, err)
		assert.Equal(t, want, v.outcome)
		c.close()
	}
	assert.Len(t, target.requests, 1)
	assert.Empty(t, proxy.requests)
}

func TestTeamsBehindProxy_UsesAnInternalProxyOnlyForPublicAddresses(t *testing.T) {
	t.Parallel()
	proxy, target := newReceiver(t, nil), newReceiver(t, nil)
	o := Options{Proxy: mustURL(t, proxy.URL), NoProxy: NoProxyList{"127.0.0.1"}}.withDefaults()
	c := newClient(&o, newGuard(nil, nil))
	defer c.close()
	for address, want := range map[string]string{
		"http://192.0.2.1/": OutcomeSuccess, "http://10.0.0.1/": OutcomeRefused, target.URL: OutcomeRefused,
	} {
		w := &state.Webhook{URL: address, Secret: newSecret(), OfTeam: true}
		_, v, err := c.send(t.Context(), w, &state.Delivery{ID: "msg_1"}, []byte("{}"))
		require.NoError(t, err)
		assert.Equal(t, want, v.outcome, address)
	}
	assert.Len(t, proxy.requests, 1)
	assert.Empty(t, target.requests)
}
