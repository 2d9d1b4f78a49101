package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// slowStore lets the test decide when an entry is stored.
type slowStore struct{ response func() error }

func (slowStore) Load(context.Context, string) (map[string][]byte, uint64, error) { return nil, 1, nil }

func (s slowStore) Append(context.Context, string, ledger.Entry) error {
	return s.response()
}

type onlyReplica struct{ ports.Elector }

func (onlyReplica) Identity() string { return "a" }
func (onlyReplica) IsLeader() bool   { return true }

func TestGetLivez_FailsWhileTheWriterIsStuckButNotWhileItWaitsForTheStore(t *testing.T) {
	t.Parallel()
	spec, err := readCalls()
	require.NoError(t, err)
	synctest.Test(t, func(t *testing.T) {
		store := slowStore{func() error { time.Sleep(time.Minute); return nil }}
		c := coordinator.New(coordinator.Options{Store: store, Elector: onlyReplica{}, StoreTimeout: time.Hour})
		a := New(Options{Service: c, Webhooks: webhook.New(c, webhook.Options{}), Spec: spec})
		probe := func(after time.Duration) (statuses []int) {
			time.Sleep(after)
			synctest.Wait()
			for _, path := range []string{"/livez", "/healthz"} {
				response := httptest.NewRecorder()
				a.ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
				statuses = append(statuses, response.Code)
			}
			return statuses
		}
		_, err := c.Begin(t.Context(), "term")
		require.NoError(t, err)
		go func() {
			_ = c.Change(t.Context(), func(*state.Draft) error { time.Sleep(20 * time.Second); return nil })
		}()
		synctest.Wait()
		go func() { _ = c.Turn(t.Context()) }()
		assert.Equal(t, []int{200, 200}, probe(10*time.Second))
		assert.Equal(t, []int{503, 503}, probe(1))
		assert.Equal(t, []int{200, 200}, probe(time.Minute), "it waits for the store")
		assert.Equal(t, []int{200, 200}, probe(time.Minute), "it waits for commands")
	})
}
