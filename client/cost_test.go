package client_test

import (
	"context"
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/client"
)

func idleHandlers() map[string]client.Handler {
	return map[string]client.Handler{"p-{0..999}": func(ctx context.Context, _ *client.Share) error {
		<-ctx.Done()
		return nil
	}}
}

func firstNames(n int) tokens {
	list := tokens{}
	for i := range n {
		list[fmt.Sprint("p-", i)] = 1
	}
	return list
}

func TestRun_TheEndOfAHandlerCostsTheSameBesideManyOthers(t *testing.T) {
	bytesForEach := func(n int) (bytes uint64) {
		synctest.Test(t, func(t *testing.T) {
			p := newPlacer()
			defer p.run(t, idleHandlers())()
			p.give(2, "continue", firstNames(n))
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			p.give(3, "continue", firstNames(n/2))
			runtime.ReadMemStats(&after)
			bytes = (after.TotalAlloc - before.TotalAlloc) / uint64(n)
		})
		return bytes
	}
	assert.Less(t, bytesForEach(1000), 3*bytesForEach(100)/2)
}
