package coordinator

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

type budgeted struct{ ledger.Store }

func (budgeted) CostOf(int) time.Duration { return time.Second }

func TestPaceSaves_WorkersShareOneBudget(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &Coordinator{opts: Options{Now: time.Now}}
		saves := make([]model.Save, 1)
		assert.Zero(t, c.paceSaves(saves, false), "a store without a budget")
		assert.Equal(t, flushCost+flushedSaveCost, c.paceSaves(saves, true))
		for range 1000 {
			assert.LessOrEqual(t, c.paceSaves(saves, true), longestFlushWait)
		}
		time.Sleep(longestFlushWait)
		c.opts.Store = budgeted{}
		assert.Equal(t, 2*time.Second, c.paceSaves(saves, false))
		assert.Equal(t, 4*time.Second, c.paceSaves(saves, false))
		assert.Zero(t, c.paceSaves(nil, true), "nothing was stored")
		time.Sleep(time.Minute)
		assert.Equal(t, 2*time.Second, c.paceSaves(saves, false))
	})
}

func TestHeldHeartbeat_AFlushThatASlowStoreHasNotTakenIsSoonSentAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, hb := inMemory(t, Options{}), model.Heartbeat{InstanceID: "a", Incarnation: "1"}
		first, err := hold(t.Context(), c, hb, "")
		require.NoError(t, err)
		go func() {
			assert.NoError(t, c.changeIn(t.Context(), "other", func(*state.Draft) error {
				time.Sleep(time.Second)
				return nil
			}))
		}()
		synctest.Wait()
		began := time.Now()
		hb.Saves, hb.Flush = make([]model.Save, 1), true
		reply, err := hold(t.Context(), c, hb, first.ETag)
		require.NoError(t, err)
		assert.Empty(t, reply.Receipts)
		assert.Equal(t, saveTimeout+flushRetry, time.Since(began))
	})
}

// behindWriter returns a coordinator in which a owns s. Its writer stands still until resume is called.
func behindWriter(t *testing.T) (c *Coordinator, hb model.Heartbeat, token int64, resume func()) {
	t.Helper()
	c = inMemory(t, Options{})
	hb = model.Heartbeat{Group: "g", InstanceID: "a", Incarnation: "1", CanServe: []string{"s"}}
	hb.Subscriptions = hb.CanServe
	reply, err := c.Heartbeat(t.Context(), hb)
	require.NoError(t, err)
	return c, hb, int64(reply.List.Grants[0].Token), holdWriter(t, c)
}

func holdWriter(t *testing.T, c *Coordinator) (resume func()) {
	t.Helper()
	held := make(chan struct{})
	go func() { _ = c.Change(t.Context(), func(*state.Draft) error { <-held; return nil }) }() // it may time out
	synctest.Wait()
	return func() { close(held); synctest.Wait() }
}

func TestSaveResults_RepeatsDoNotPileUpBehindTheWriterAndGetTheirReceiptsWithoutIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, hb, token, resume := behindWriter(t)
		send := func(sequence int64, value *string) SaveReply {
			save := model.Save{SaveID: model.SaveID{Subscription: "s", Token: token, Sequence: sequence}, JSON: value}
			got, err := c.SaveResults(t.Context(), model.Saver{PeerKey: hb.Key()}, []model.Save{save})
			require.NoError(t, err)
			return got
		}
		assert.Empty(t, send(1, new("1")).Receipts)
		assert.Equal(t, flushRetry, send(2, new("2")).Wait)
		assert.Empty(t, send(3, nil).Receipts)
		resume()
		stored := c.View().Checkpoints.LookUp("g", "s")
		assert.Equal(t, "2", stored.Value)
		assert.EqualValues(t, 2, stored.Sequence, "the third lacks the value, so it had to wait")
		assert.Empty(t, c.saves.waiting)

		defer holdWriter(t, c)()
		assert.Len(t, send(2, nil).Receipts, 1)
		assert.Empty(t, send(3, nil).Receipts)
	})
}

func TestHeartbeat_OnlyTheNewestOfAPlacedWorkerWaitsForTheWriter(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, hb, _, resume := behindWriter(t)
		var applied []string
		for _, zone := range []string{"1", "2", "3"} {
			next := hb
			next.Labels = map[string]string{"zone": zone}
			go func() { _, err := c.Heartbeat(t.Context(), next); assert.NoError(t, err) }()
			time.Sleep(time.Millisecond)
			go func() {
				assert.NoError(t, c.changeIn(t.Context(), "g", func(d *state.Draft) error {
					applied = append(applied, d.Peers.LookUp("g", "a").Labels["zone"])
					return nil
				}))
			}()
			synctest.Wait()
		}
		resume()
		assert.Equal(t, []string{"3", "3", "3"}, applied)
	})
}

func TestGatherUntil_OnlyBusyWorkersWaitAndMeetAtWholeSeconds(t *testing.T) {
	t.Parallel()
	second := time.Unix(100, 0)
	assert.Equal(t, second, gatherUntil(second, make([]model.Save, busyFrom-1)))
	assert.Equal(t, second, gatherUntil(second, make([]model.Save, 1000)))
	for _, off := range []time.Duration{-time.Millisecond, 0, 900 * time.Millisecond} {
		assert.Equal(t, second.Add(longestGather), gatherUntil(second.Add(off), make([]model.Save, busyFrom)))
	}
}
