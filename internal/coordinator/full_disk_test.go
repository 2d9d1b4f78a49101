package coordinator

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth/author"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestCoordinator_AnswersReadsAtOnceWhileTheStoreRefusesWrites(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		hb := model.Heartbeat{InstanceID: "a", Incarnation: "1", CanServe: []string{"s", "t"}}
		hb.Subscriptions = hb.CanServe
		_, err := c.Heartbeat(t.Context(), hb)
		require.NoError(t, err)
		full := c.opts.Store.(*memory).full
		full.Store(true)
		go func() { _, _ = c.Heartbeat(t.Context(), model.Heartbeat{InstanceID: "b"}) }()
		synctest.Wait()
		began := time.Now()

		var file bytes.Buffer
		request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/backup", nil)
		require.NoError(t, c.Backup(author.WithAuthor(request, model.ViaAPI, "store.backup").Context(), &file))
		backup, err := ledger.ReadBackup(&file)
		require.NoError(t, err)
		assert.NotZero(t, backup.Len())

		hb.Subscriptions, hb.Cannot = []string{"s"}, map[string]string{"t": "it has failed"}
		reply, err := c.Heartbeat(t.Context(), hb)
		require.NoError(t, err)
		assert.Len(t, reply.List.Grants, 2, "the last stored list")
		assert.Zero(t, time.Since(began))

		full.Store(false)
		time.Sleep(time.Second)
		assert.Equal(t, hb.Cannot, c.View().Peers.Get(state.Name(model.DefaultGroup, "a")).Placement.Refusals)
		assert.Equal(t, 1, c.View().Audit.Len())
	})
}
