package web

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestSharing_WhoAsksAtOnceSharesOneRendering(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := coalescer{turns: map[string]*renderSlot{}}
		var rendered atomic.Int64
		var state atomic.Value
		state.Store("old")
		render := func(context.Context) renderedPage {
			rendered.Add(1)
			tag, _ := state.Load().(string)
			return renderedPage{tag: tag}
		}
		began := time.Now()
		assert.Equal(t, "old", s.get(t.Context(), "a", render).tag)
		assert.Zero(t, time.Since(began), "the first one waits for nobody")

		state.Store("new")
		var all sync.WaitGroup
		for range 100 {
			all.Go(func() {
				assert.Equal(t, "new", s.get(t.Context(), "a", render).tag, "rendered before it was asked for")
			})
		}
		all.Wait()
		assert.EqualValues(t, 2, rendered.Load())
		assert.Equal(t, coalesceFor, time.Since(began))

		s.get(t.Context(), "b", render)
		assert.Equal(t, coalesceFor, time.Since(began), "another page has its own turns")
	})
}

func TestSharing_WhoAsksWhileOneIsRenderedGetsTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := coalescer{turns: map[string]*renderSlot{}}
		hold := make(chan struct{})
		var all sync.WaitGroup
		all.Go(func() {
			s.get(t.Context(), "a", func(context.Context) renderedPage { <-hold; return renderedPage{tag: "first"} })
		})
		synctest.Wait()
		all.Go(func() {
			assert.Equal(t, "second", s.get(t.Context(), "a",
				func(context.Context) renderedPage { return renderedPage{tag: "second"} }).tag)
		})
		synctest.Wait()
		close(hold)
		all.Wait()
	})
}

func TestSharing_AReaderWhoLeavesDoesNotEndTheRenderingOfOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := coalescer{turns: map[string]*renderSlot{}}
		render := func(ctx context.Context) renderedPage { return renderedPage{tag: "there", err: ctx.Err()} }
		s.get(t.Context(), "a", render)
		leaving, leave := context.WithCancel(t.Context())
		var all sync.WaitGroup
		all.Go(func() { s.get(leaving, "a", render) })
		synctest.Wait()
		all.Go(func() { assert.Equal(t, renderedPage{tag: "there"}, s.get(t.Context(), "a", render)) })
		waiting, leaveToo := context.WithCancel(t.Context())
		all.Go(func() { assert.ErrorIs(t, s.get(waiting, "a", render).err, context.Canceled) })
		synctest.Wait()
		leave()
		leaveToo()
		all.Wait()
	})
}

func TestSharing_PagesThatNobodyAsksForAreForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := coalescer{turns: map[string]*renderSlot{}}
		for i := range 3 * maxSlots {
			s.get(t.Context(), decimal(uint64(i)), func(context.Context) renderedPage { return renderedPage{} })
			if i%100 == 99 {
				time.Sleep(2 * coalesceFor) // virtual time
			}
		}
		assert.LessOrEqual(t, len(s.turns), maxSlots)
	})
}

func TestSharing_APageIsSharedBetweenEqualAddressesOnly(t *testing.T) {
	h := site1(t, newStage().settle())
	get := func(host string) string {
		r := request(t, http.MethodGet, "/")
		r.Header.Set("X-Live", "1")
		r.Host = host
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		return w.Body.String()
	}
	assert.Contains(t, get("one.example"), "http://one.example/")
	assert.Contains(t, get("two.example"), "http://two.example/", "the command names the host that was asked")
}

func TestSharingReportsAPanicToAllWhoWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := coalescer{turns: map[string]*renderSlot{"a": {began: time.Now()}}}
		go func() {
			assert.Panics(t, func() { s.get(t.Context(), "a", func(context.Context) renderedPage { panic("fault") }) })
		}()
		synctest.Wait()
		assert.ErrorIs(t, s.get(t.Context(), "a", nil).err, errRenderPanic)
	})
}
