package monitor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestPeerCache_KeepsAListUntilItMayHaveChanged(t *testing.T) {
	t.Parallel()
	p := &state.Peer{Group: "g", ID: "a", Incarnation: "one", Status: model.StatusHealthy}
	d := state.Draft{State: state.New()}
	d.Open(time.Now())
	d.PutPeer(p)
	first := d.View()
	d.Open(time.Now())
	list := &model.ServeList{Revision: 1}
	for name, c := range map[string]struct {
		then     func(*peerCache)
		revision uint64
	}{
		"nothing changes":       {func(*peerCache) {}, 1},
		"others change":         {func(c *peerCache) { c.invalidate(&d.State, []string{"g\x00b"}, []string{"h"}) }, 2},
		"its reply changes":     {func(c *peerCache) { c.invalidate(&d.State, []string{p.Name()}, nil) }, 0},
		"its group changes":     {func(c *peerCache) { c.invalidate(&d.State, nil, []string{"g"}) }, 0},
		"its record is written": {func(c *peerCache) { c.put(p.Name(), p) }, 0},
		"a slow reader is too late": {func(c *peerCache) {
			c.invalidate(&d.State, []string{p.Name()}, nil)
			c.storeList(first, p.Name(), "one", list)
		}, 0},
		"a replaced process asks": {func(c *peerCache) {
			c.storeList(first, p.Name(), "old", &model.ServeList{Revision: 9})
		}, 1},
	} {
		cache := &peerCache{byName: map[string]cachedPeer{}}
		cache.invalidate(first, nil, nil)
		cache.put(p.Name(), p)
		cache.storeList(first, p.Name(), "one", list)
		c.then(cache)
		assert.Nil(t, cache.listOf(p.Name(), "old"), name)
		if got := cache.listOf(p.Name(), "one"); c.revision == 0 {
			assert.Nil(t, got, name)
		} else {
			assert.Equal(t, &model.ServeList{Revision: c.revision}, got, name)
		}
	}
}
