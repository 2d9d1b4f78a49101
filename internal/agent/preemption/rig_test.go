package preemption

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/coordsvc/coordsvc/test/metadata"
	"github.com/coordsvc/coordsvc/test/pipes"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// watched is a Watch in a bubble, of a service that stands in.
type watched struct {
	began time.Time
	log   lockedBuffer
	mu    sync.Mutex
	heard []Notice
	at    time.Duration // when the notice came
	end   func()        // of the watch; it returns when nothing is left
}

type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *lockedBuffer) lines() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.FieldsFunc(b.b.String(), func(r rune) bool { return r == '\n' })
}

func watch(t *testing.T, service http.Handler, o Options) *watched {
	t.Helper()
	network := pipes.Listen()
	server := &http.Server{Handler: service, ReadHeaderTimeout: time.Minute}
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = server.Serve(network)
	}()
	w := &watched{began: time.Now()}
	o.Logger, o.dial = slog.New(slog.NewTextHandler(&w.log, nil)), network.Dial
	require.NoError(t, o.Validate())
	ctx, cancel := context.WithCancel(t.Context())
	over := make(chan struct{})
	go func() {
		defer close(over)
		Watch(ctx, o, func(n Notice) {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.heard, w.at = append(w.heard, n), time.Since(w.began)
		})
	}()
	w.end = func() {
		cancel()
		<-over
		assert.NoError(t, server.Close())
		<-served
	}
	return w
}

// pass lets time pass.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (w *watched) notices() []Notice {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.heard
}

// count is how many requests with that path came after some time.
func count(asked []metadata.Request, path string, after time.Time) (n int) {
	for _, r := range asked {
		if strings.HasSuffix(r.Path, path) && r.At.After(after) {
			n++
		}
	}
	return n
}
