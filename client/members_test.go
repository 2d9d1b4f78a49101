package client_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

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
