package rest_test

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/test/loopback"
)

func TestNewClient_GivesUpAnHTTP2ConnectionThatHasGoneSilent(t *testing.T) {
	server, proxy := loopback.NewTLSServer(t, true, func(http.ResponseWriter, *http.Request) {})
	standard := http.DefaultTransport
	http.DefaultTransport = server.Client().Transport // it trusts the server
	t.Cleanup(func() { http.DefaultTransport = standard })
	client, err := rest.NewClient("https://" + proxy.Addr())
	require.NoError(t, err)
	answered := func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		response, err := client.GetLivez(ctx)
		return err == nil && response.Body.Close() == nil && response.ProtoMajor == 2
	}
	require.Eventually(t, answered, time.Minute, time.Millisecond)
	proxy.Silence()
	require.Eventually(t, answered, time.Minute, time.Millisecond)
}
