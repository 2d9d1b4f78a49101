package coordinator

import (
	"context"
	"fmt"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ledger/file"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// beat is a heartbeat of worker i, which runs three subscriptions of its own.
func beat(i int) model.Heartbeat {
	h := model.Heartbeat{
		Group: fmt.Sprint("group-", i%100), InstanceID: fmt.Sprintf("worker-%06d", i), Incarnation: "1",
	}
	for j := range 3 {
		h.Subscriptions = append(h.Subscriptions, fmt.Sprintf("subscription-%06d", i*3+j))
	}
	return h
}

// competing is a heartbeat of worker i, which runs what all the others run as well.
func competing(i int) model.Heartbeat {
	h := beat(i)
	h.Group, h.Subscriptions = "shared", []string{"a", "b", "c"}
	return h
}

// alone is an elector that always leads.
type alone struct{ ports.Elector }

func (alone) Identity() string      { return "alone" }
func (alone) IsLeader() bool        { return true }
func (alone) CurrentLeader() string { return "alone" }
func (alone) Epoch() uint64         { return 1 }

// roomy is a store that fails the test for an entry that another store would not take.
type roomy struct {
	*file.Store

	t testing.TB
}

// EntrySize implements ledger.Sizer.
func (roomy) EntrySize() ledger.EntrySize { return state.UsualEntries }

// Append implements ledger.Store.
func (s roomy) Append(ctx context.Context, term string, e ledger.Entry) error {
	size := 0
	for key, value := range e.Writes {
		size += len(key) + len(value)
	}
	if len(e.Writes) > ledger.MaxRecords || size > ledger.MaxBytes {
		s.t.Errorf("entry %d has %d records of %d bytes", e.Number, len(e.Writes), size)
	}
	return s.Store.Append(ctx, term, e)
}

// leader returns a coordinator that leads on the embedded store.
func leader(b testing.TB) (c *Coordinator, now *time.Time) {
	b.Helper()
	store, err := file.Open(b.Context(), file.Options{Dir: b.TempDir()})
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, store.Close()) })
	now = new(time.Now())
	config := model.DefaultConfig()
	config.MaxPeersPerGroup = config.MaxPeers
	c = New(Options{
		Store: roomy{store, b}, Elector: alone{}, Rules: rules.Rules{Config: config},
		Limits: model.DefaultLimits(), Now: func() time.Time { return *now },
		StoreTimeout: time.Minute, // only a broken store takes that long
	})
	_, err = c.Begin(b.Context(), "first")
	require.NoError(b, err)
	return c, now
}

// fleet returns a leader with a number of peers, which have each sent beat(i).
func fleet(b testing.TB, peers int, beat func(int) model.Heartbeat) (c *Coordinator, now *time.Time) {
	b.Helper()
	c, now = leader(b)
	// The heartbeats are concurrent, as in production, so that each entry takes many.
	for first := 0; first < peers; first += 1000 {
		done := make(chan error, 1000)
		for i := first; i < min(first+1000, peers); i++ {
			go func() {
				_, err := c.Heartbeat(b.Context(), beat(i))
				done <- err
			}()
		}
		for answered := first; answered < min(first+1000, peers); {
			select {
			case err := <-done:
				require.NoError(b, err)
				answered++
			default:
				require.NoError(b, c.Turn(b.Context()))
			}
		}
	}
	return c, now
}

func heap() uint64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// BenchmarkKnownHeartbeat measures an unchanged heartbeat among 100,000 peers. B/peer is the memory for each peer.
func BenchmarkKnownHeartbeat(b *testing.B) {
	before := heap()
	const peers = 100_000
	c, _ := fleet(b, peers, beat)
	after := heap()
	beats := make([]model.Heartbeat, 1000)
	for i := range beats {
		beats[i] = beat(i * peers / len(beats))
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		if _, err := c.Heartbeat(b.Context(), beats[i%len(beats)]); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(after-before)/peers, "B/peer")
}

// BenchmarkMassEvent measures the time until 10,000 peers that vanish at once are stored as stale. Shared subscriptions
// must not raise the cost for each peer.
func BenchmarkMassEvent(b *testing.B) {
	b.Run("own", func(b *testing.B) { vanish(b, beat) })
	b.Run("competing", func(b *testing.B) { vanish(b, competing) })
}

func vanish(b *testing.B, beat func(int) model.Heartbeat) {
	b.Helper()
	const peers = 10_000
	for b.Loop() {
		b.StopTimer()
		c, now := fleet(b, peers, beat)
		for range 200 {
			*now = now.Add(100 * time.Millisecond)
			c.Tick()
		}
		b.StartTimer()
		for c.View().Peers.Count(model.StatusStale) < peers {
			if err := c.Turn(b.Context()); err != nil {
				b.Fatal(err)
			}
		}
	}
}

// BenchmarkBegin is the start of a term with 100,000 known peers.
func BenchmarkBegin(b *testing.B) {
	const peers = 100_000
	c, _ := fleet(b, peers, beat)
	for term := 0; b.Loop(); term++ {
		if _, err := c.Begin(b.Context(), strconv.Itoa(term)); err != nil {
			b.Fatal(err)
		}
		if err := c.Turn(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
	if n := c.View().Peers.Len(); n != peers {
		b.Fatalf("%d peers", n)
	}
}
