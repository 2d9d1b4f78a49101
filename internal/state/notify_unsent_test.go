package state

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestRemoveUnsent_DoesNotReindexTheWholeRecord(t *testing.T) {
	var endpoints []string
	for i := range 100 {
		endpoints = append(endpoints, fmt.Sprint("wh_", i))
	}
	d := &Draft{State: New()}
	d.Recipients = func(*Draft, *model.Event, json.RawMessage, string) []string { return endpoints }
	d.Open(time.Time{})
	for range 30 {
		d.Emit(model.EventPeerJoined, model.EventData{})
	}
	d.Close()
	d.Open(time.Time{})
	sent := 0
	assert.Less(t, testing.AllocsPerRun(49, func() { d.RemoveUnsent(EventKey(1, 0), endpoints[sent]); sent++ }), 100.0)
	_ = d.Try(func(*Draft) error { d.RemoveUnsent(EventKey(1, 1), "wh_0"); return assert.AnError })
	loaded := New()
	require.NoError(t, loaded.Load(d.Close()))
	assert.Equal(t, 2950, d.Unsent.Count(""))
	byWebhook := d.Unsent.byWebhook
	assert.Equal(t, slices.Collect(loaded.Unsent.KeysUnder(byWebhook)), slices.Collect(d.Unsent.KeysUnder(byWebhook)))
}
