package client_test

import (
	"context"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

func TestRun_KeepsAConfigWithItsTokenAndChoosesTheLongestPrefix(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPlacer()
		var started calls
		handler := func(kind string) client.Handler {
			return func(ctx context.Context, share *client.Share) error {
				started.add(kind, share.Config)
				<-ctx.Done()
				return nil
			}
		}
		stop := p.run(t, map[string]client.Handler{"t-{..}": handler("any"), "t-eu-{..}": handler("eu")})
		list := func(revision int, serve ...object) {
			p.mu.Lock()
			p.list = object{
				"serve":        append([]object{}, serve...),
				"revision":     revision,
				"when_cut_off": "stop",
				"etag":         "e",
			}
			p.mu.Unlock()
			p.after(2500 * time.Millisecond)
		}
		list(1, object{"subscription": "t-eu-1", "fencing_token": 1, "config": 7})
		list(1, object{"subscription": "t-eu-1", "fencing_token": 1})
		p.hang("a", true)
		p.after(time.Minute)
		p.hang("a", false)
		p.after(time.Minute)
		list(2, object{"subscription": "t-eu-1", "fencing_token": 2})
		assert.Equal(t, []string{"eu 7", "eu 7", "eu "}, started.all())
		list(3)
		stop()
	})
}

func TestShare_OwnWaitsForTheGrantAndACancelledPreparationStops(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPlacer()
		var steps calls
		o := p.options()
		o.Staged = true
		o.InstanceID = "w"
		o.Handlers = map[string]client.Handler{"s": func(ctx context.Context, share *client.Share) error {
			steps.add("load", share.Config)
			token, _ := share.Own(ctx)
			steps.add("own", strconv.FormatInt(token, 10))
			<-ctx.Done()
			return nil
		}}
		w, err := client.Start(t.Context(), o)
		require.NoError(t, err)
		defer func() { w.Abandon(); <-w.Done() }()
		list := func(key string, entry object) {
			p.mu.Lock()
			p.list = object{"serve": []object{}, "revision": 1, "etag": "e"}
			p.list[key] = []object{entry}
			p.mu.Unlock()
			p.after(3500 * time.Millisecond)
		}
		list("prepare", object{"subscription": "s", "config": 1})
		assert.Equal(t, []string{"s"}, names(p.newest()["prepared"]))
		assert.Empty(t, p.newest()["pending"])
		list("prepare", object{"subscription": "s", "config": 2})
		list("serve", object{"subscription": "s", "config": 2, "fencing_token": 7})
		assert.Equal(t, []string{"load 1", "own 0", "load 2", "own 7"}, steps.all())
		assert.Equal(t, []string{"s"}, names(p.newest()["pending"]))
	})
}
