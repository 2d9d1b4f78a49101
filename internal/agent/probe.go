package agent

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
)

// serveProbe answers GET /readyz at Options.ProbeListen until stop is called. Pass setReady as the worker's OnReady.
func serveProbe(ctx context.Context, o *Options) (setReady func(bool), stop func(), err error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", o.ProbeListen)
	if err != nil {
		return nil, nil, fmt.Errorf("--probe-listen: %w", err)
	}
	o.Logger.Info("serving /readyz", "probe_listen", listener.Addr().String())
	var ready atomic.Bool
	mux := http.NewServeMux()
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if !ready.Load() {
			http.Error(w, "no heartbeat was answered yet, or this version is failing", http.StatusServiceUnavailable)
			return
		}
		_, _ = io.WriteString(w, "ready\n") // the prober may have gone
	})
	server := newServer(mux)
	go func() { _ = server.Serve(listener) }() // ends with stop
	return ready.Store, func() { _ = server.Close() }, nil
}
