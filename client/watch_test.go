package client_test

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

func watchOn(t *testing.T, n *network, work func(context.Context, *client.Worker) error) error {
	t.Helper()
	return client.Watch(t.Context(), client.Options{
		Servers: []string{"http://a"}, HTTPClient: &http.Client{Transport: n}, Subscriptions: []string{"invoices"},
	}, work)
}

func TestWatch_ReportsAPanicAndPassesItOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		assert.PanicsWithValue(t, "no\nroom", func() {
			_ = watchOn(t, n, func(context.Context, *client.Worker) error { panic("no\nroom") })
		})
		last := n.last(t, "/v1/shutdowns").body
		assert.Equal(t, []any{"health_failure", true, object{"stderr": "panic: no room"}},
			[]any{last["intent"], last["finished"], last["metadata"]})
	})
}

func TestWatch_StopsInOrderIfItsSubscriptionIsTakenOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork("a")
		require.NoError(t, watchOn(t, n, func(ctx context.Context, _ *client.Worker) error {
			lost := object{"lost": []object{{"subscription": "invoices", "holder": "w2"}}}
			n.set("a", serving(func() object { return lost }))
			<-ctx.Done()
			return ctx.Err()
		}))
		assert.Equal(t, "graceful", n.last(t, "/v1/shutdowns").body["intent"])
	})
}
