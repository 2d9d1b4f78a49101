package app

import (
	"context"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/api"
	"github.com/coordsvc/coordsvc/internal/model"
)

// term is how a replica answers for one tenure: live pages and requests that wait end with it.
type term struct {
	api *api.API
	// ending, once closed, ends live pages.
	ending chan struct{}
	// endStreams ends all that lasts.
	endStreams func()
}

func (p *parts) newTerm() (*term, error) {
	t := &term{ending: make(chan struct{})}
	if err := p.buildHTTP(t); err != nil {
		return nil, err
	}
	t.endStreams = sync.OnceFunc(func() {
		close(t.ending)
		t.api.EndStreams()
	})
	return t, nil
}

// serveTerms serves one term after the other.
func (r *running) serveTerms(ctx context.Context) error {
	for t := r.current.Load(); ; {
		r.serveTerm(ctx, t)
		if r.isStopping() {
			<-ctx.Done()
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		next, err := r.newTerm()
		if err != nil {
			return err
		}
		r.current.Store(next)
		t = next
	}
}

// doubt notes whether the term that answers is in doubt.
func (r *running) doubt(is bool) {
	switch since := r.doubted.Load(); {
	case is && since == nil:
		r.doubted.Store(new(time.Now()))
	case !is && since != nil:
		r.doubted.Store(nil)
	}
}

// termLook is how often a replica looks whether its term begins or ends.
const termLook = 20 * time.Millisecond

func (r *running) serveTerm(ctx context.Context, t *term) {
	var consuming *task
	look := time.NewTicker(termLook)
	defer look.Stop()
	var began model.Fence
	for ctx.Err() == nil && (consuming == nil || r.elector.Epoch() == began.Epoch) {
		if fence, leads := r.elector.Fence(); consuming == nil && leads && r.coordinator.Serves() {
			began = fence
			r.registry.Lead()
			consuming = r.launch(ctx, "bus", r.consume)
			r.leading.Store(t)
			r.log.Info("this replica answers", "epoch", fence.Epoch)
		}
		r.hasServed() // also if no probe asks before the leader is lost
		if consuming != nil {
			r.doubt(!r.elector.IsLeader())
		}
		select {
		case <-look.C:
		case <-ctx.Done():
		}
	}
	r.leading.Store(nil)
	r.doubt(false)
	t.endStreams()
	consuming.stop(busLimit, r.log)
}

func (p *parts) consume(ctx context.Context) error {
	if p.broker == nil {
		<-ctx.Done()
		return nil
	}
	return p.broker.Run(ctx, p.coordinator)
}
