package issuers

import (
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth"
)

const accounts = `service_accounts:
  - {namespace: orders, name: worker, scope: worker, groups: [orders], bind_to_pod: true}
  - {namespace: orders, name: job, scope: operator}
`

func TestIdentifyMapsAnAccountToItsPrincipal(t *testing.T) {
	bubble(t, accounts, func(t *testing.T, r *rig) {
		p, _ := r.Identify(r.sign(r.key, nil))
		assert.Equal(t, auth.Principal{
			Name: "orders/worker", Scope: auth.Worker, Groups: []string{"orders"},
			Instances: []string{"worker-1", "worker-1-????????"},
		}, p)
		p, _ = r.Identify(r.sign(r.key, object{"kubernetes.io": subject("orders", "job", "job-1")}))
		assert.Equal(t, auth.Principal{Name: "orders/job", Scope: auth.Operator}, p)
	})
}

func TestIdentifyLogsWhyItRefusesButNotTheToken(t *testing.T) {
	bubble(t, accounts, func(t *testing.T, r *rig) {
		shared := jose.JSONWebKey{Key: make([]byte, 32), KeyID: "first", Algorithm: string(jose.HS256)}
		for reason, token := range map[string]string{
			"staging/worker is not among": r.sign(r.key, object{"kubernetes.io": subject("staging", "worker", "w")}),
			"orders/default is not among": r.sign(r.key, object{"kubernetes.io": subject("orders", "default", "w")}),
			"names no pod":                r.sign(r.key, object{"kubernetes.io": subject("orders", "worker", "")}),
			"has the audience":            r.sign(r.key, object{"aud": "https://ours"}),
			"its issuer is":               r.sign(r.key, object{"iss": "https://theirs"}),
			"has expired":                 r.sign(r.key, object{"exp": time.Now().Unix()}),
			"has no expiry":               r.sign(r.key, object{"exp": nil}),
			"not valid yet":               r.sign(r.key, object{"nbf": time.Now().Add(10 * time.Minute).Unix()}),
			"failed to verify signature":  r.sign(newKey(t, "first"), nil),
			"no known key of its issuer":  r.sign(newKey(t, "theirs"), nil),
			"has no public key":           r.sign(shared, nil),
			"it is not a JWT":             "eyJ.e30.",
			`algorithm \"none\"`:          "eyJhbGciOiJub25lIn0.e30.",
		} {
			pass(time.Second)
			r.log.Reset()
			assert.False(t, r.accepts(token), reason)
			assert.Contains(t, r.log.String(), reason)
			assert.NotContains(t, r.log.String(), "eyJ")
		}
		assert.Empty(t, r.verified)
	})
}

func TestIdentifyNeedsNoIssuerUntilTheTokenExpires(t *testing.T) {
	bubble(t, accounts, func(t *testing.T, r *rig) {
		r.with(func() { r.down = true })
		token := r.sign(r.key, nil)
		began := time.Now()
		assert.True(t, r.accepts(token))
		assert.Zero(t, time.Since(began))
		pass(time.Hour - 1)
		assert.True(t, r.accepts(token))
		assert.Empty(t, r.Problem())
		pass(1)
		assert.False(t, r.accepts(token))
		r.with(func() { r.down = false })
		pass(refreshEvery)
		assert.Empty(t, r.verified)
	})
}

func TestIdentifyFollowsARotationOfKeys(t *testing.T) {
	bubble(t, accounts, func(t *testing.T, r *rig) {
		first := r.sign(r.key, nil)
		require.True(t, r.accepts(first))
		r.with(func() { r.key = newKey(t, "second") })
		second := r.sign(r.key, nil)
		assert.True(t, r.accepts(second), "a new key is read at once")
		assert.False(t, r.accepts(first))
		r.with(func() { r.key = newKey(t, "third") })
		pass(refreshEvery + minFetchInterval)
		assert.False(t, r.accepts(second), "a withdrawn key ends its cached tokens")
	})
}

func TestIdentifyReadsTheKeysOnceForManyUnknownOnes(t *testing.T) {
	bubble(t, accounts, func(t *testing.T, r *rig) {
		token := r.sign(newKey(t, "theirs"), nil)
		var callers sync.WaitGroup
		for range 100 {
			callers.Go(func() { assert.False(t, r.accepts(token)) })
		}
		callers.Wait()
		r.with(func() { assert.Equal(t, 2, r.reads) })
	})
}

func TestIdentifyFollowsTheFile(t *testing.T) {
	const noAccounts = "tokens: [{id: ab12cd34, name: a, scope: admin, created_at: 2026-01-02T03:04:05Z, hash: 'sha256:" +
		"0000000000000000000000000000000000000000000000000000000000000000'}]"
	bubble(t, noAccounts, func(t *testing.T, r *rig) {
		token := r.sign(r.key, nil)
		assert.False(t, r.accepts(token))
		r.with(func() {
			assert.Zero(t, r.reads, "without accounts, the API server is not called")
			r.down = true
		})
		r.save(accounts)
		pass(3 * time.Second)
		assert.Contains(t, r.Problem(), "connection refused")
		r.with(func() { r.down = false })
		assert.True(t, r.accepts(token))
		assert.Empty(t, r.Problem())
		r.save("service_accounts: [{namespace: orders, name: job, scope: operator}]")
		pass(2 * time.Second)
		assert.False(t, r.accepts(token))
	})
}

func TestIdentifyAsksTheClustersIssuerForAKeyThatTheAPIServerLacks(t *testing.T) {
	bubble(t, accounts, func(t *testing.T, r *rig) {
		require.True(t, r.accepts(r.sign(r.key, nil)))
		pass(2 * refreshEvery)
		assert.Nil(t, r.clusterIssuer.keys.Load(), "it is not asked without need")
		token := r.sign(r.public, nil)
		assert.True(t, r.accepts(token))
		r.with(func() { r.public = newKey(t, "next week's") })
		pass(refreshEvery + minFetchInterval)
		assert.False(t, r.accepts(token))
	})
}
