package client_test

import (
	"context"
	"maps"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

const resultsPath = "/v1/results"

// saver is a placer that stores checkpoints.
type saver struct {
	*placer

	// values are the stored values, the oldest first.
	values  []string
	refusal string
	// step is the report in the newest save.
	step object
	// inFlight runs once, after a save has arrived and before its receipt leaves.
	inFlight func()
}

// runSaver starts a worker, and grants it some of the subscriptions p-0 to p-3, each with the same checkpoint.
func runSaver(t *testing.T, handler client.Handler, checkpoint object, granted ...string) *saver {
	t.Helper()
	s := &saver{placer: newPlacer()}
	place := s.answers["a"]
	s.set("a", func(r request) (int, any) {
		saves, _ := r.body["checkpoints"].([]any)
		if len(saves) == 0 {
			return place(r)
		}
		receipts := s.store(saves)
		if r.path == resultsPath {
			return http.StatusOK, object{"saved": receipts}
		}
		r.path = "/v1/heartbeats" // the service does not hold a receipt back
		status, reply := place(r)
		reply.(object)["saved"] = receipts
		return status, reply
	})
	stop := s.run(t, map[string]client.Handler{"p-{0..3}": handler})
	t.Cleanup(func() { stop() })
	var serve []object
	for _, name := range granted {
		serve = append(serve, object{"subscription": name, "fencing_token": 5, "checkpoint": checkpoint})
	}
	s.locked(func() { s.list = object{"serve": serve, "revision": 5, "when_cut_off": "continue", "etag": "e"} })
	return s
}

func (s *saver) locked(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

func (s *saver) store(saves []any) (receipts []object) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, save := range saves {
		receipt := maps.Clone(save.(object))
		s.step, _ = receipt["step"].(object)
		if s.refusal != "" {
			receipt["refused"] = s.refusal
		} else if value, has := receipt["json"].(string); has {
			s.values = append(s.values, value)
		}
		receipts = append(receipts, receipt)
	}
	if s.inFlight != nil {
		s.inFlight()
		s.inFlight = nil
	}
	return receipts
}

func (s *saver) newestValue() (value string) {
	s.locked(func() {
		if len(s.values) > 0 {
			value = s.values[len(s.values)-1]
		}
	})
	return value
}

// withShare runs a test with the share of a running handler.
func withShare(t *testing.T, checkpoint object, test func(*testing.T, *saver, *client.Share)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		shares := make(chan *client.Share)
		s := runSaver(t, func(ctx context.Context, share *client.Share) error {
			shares <- share
			<-ctx.Done()
			return nil
		}, checkpoint, "p-0")
		test(t, s, <-shares)
	})
}

func TestSave_DuringAHeartbeatIsNotConfirmedByThatHeartbeatsReceipt(t *testing.T) {
	withShare(t, object{}, func(t *testing.T, s *saver, share *client.Share) {
		s.locked(func() { s.inFlight = func() { assert.NoError(t, share.Save(2)) } })
		require.NoError(t, share.Save(1))
		pass(time.Minute)
		assert.Equal(t, "2", s.newestValue())
	})
}

func TestSave_KeepsTheLastValueIfTheNextIsTooLarge(t *testing.T) {
	withShare(t, object{}, func(t *testing.T, _ *saver, share *client.Share) {
		largest := strings.Repeat("<", client.MaxCheckpoint-len(`""`))
		require.NoError(t, share.Save(largest))
		require.ErrorContains(t, share.Save(largest+"<"), "has 1025 bytes")
		var kept string
		_, err := share.Checkpoint(&kept)
		require.NoError(t, err)
		assert.Equal(t, largest, kept)
	})
}

func TestFlush_WaitsThroughAnOutageUntilTheValueIsStored(t *testing.T) {
	withShare(t, object{}, func(t *testing.T, s *saver, share *client.Share) {
		s.hang("a", true)
		time.AfterFunc(time.Minute, func() { s.hang("a", false) })
		require.NoError(t, share.Save(7))
		impatient, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		require.ErrorIs(t, share.Flush(impatient), context.DeadlineExceeded)
		require.NoError(t, share.Flush(t.Context()))
		assert.Equal(t, "7", s.newestValue())
	})
}

func TestFlush_ReturnsTheRefusalOfItsOwnSave(t *testing.T) {
	withShare(t, object{}, func(t *testing.T, s *saver, share *client.Share) {
		s.locked(func() { s.refusal = "no room" })
		require.NoError(t, share.Save(7))
		err := share.Flush(t.Context())
		require.ErrorIs(t, err, client.ErrLost)
		require.ErrorContains(t, err, "no room")

		s.locked(func() { s.refusal = "" })
		require.NoError(t, share.Save(8))
		assert.NoError(t, share.Flush(t.Context()))
	})
}

func TestFlush_FailsIfTheGrantHasNoCheckpoint(t *testing.T) {
	withShare(t, nil, func(t *testing.T, _ *saver, share *client.Share) {
		assert.ErrorContains(t, share.Flush(t.Context()), "without its checkpoint")
	})
}

func TestDrain_WaitsForTheLastCheckpointsWhileTheServiceStoresSome(t *testing.T) {
	for name, c := range map[string]struct {
		drain, eachSave time.Duration
		stored          int
	}{
		"slow":                       {30 * time.Second, 5 * time.Second, 4},
		"silent":                     {30 * time.Second, 20 * time.Second, 0},
		"silent, with a long drain":  {2 * time.Minute, 20 * time.Second, 4},
		"away, with a long drain":    {2 * time.Minute, 40 * time.Second, 0},
		"slow, until the drain ends": {13 * time.Second, 5 * time.Second, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &saver{placer: newPlacer()}
			place := s.answers["a"]
			next := time.Now().Add(time.Minute + c.eachSave)
			s.set("a", func(r request) (int, any) {
				saves, _ := r.body["checkpoints"].([]any)
				if len(saves) == 0 {
					return place(r)
				}
				r.path = "/v1/heartbeats"
				status, reply := place(r)
				reply.(object)["saved"] = []object{}
				if time.Now().After(next) {
					next = next.Add(c.eachSave)
					reply.(object)["saved"] = s.store(saves[:1])
				}
				return status, reply
			})
			var serve []object
			for _, name := range []string{"p-0", "p-1", "p-2", "p-3"} {
				serve = append(serve, object{"subscription": name, "fencing_token": 5, "checkpoint": object{}})
			}
			s.list = object{"serve": serve, "revision": 5, "etag": "e"}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			empty := object{"serve": []object{}, "revision": 6, "etag": "f"}
			context.AfterFunc(ctx, func() { s.locked(func() { s.list = empty }) })
			options := s.options()
			options.DrainTimeout = c.drain
			saveAtStop := func(ctx context.Context, share *client.Share) error {
				<-ctx.Done()
				return share.Save(1)
			}
			require.NoError(t, client.Run(ctx, options, map[string]client.Handler{"p-{0..3}": saveAtStop}))
			s.locked(func() { assert.Len(t, s.values, c.stored, name) })
		})
	}
}
