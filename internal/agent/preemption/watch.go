package preemption

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v7"
)

const (
	// maxRetryDelay is the longest wait before a failing metadata service is polled again. It leaves most of the
	// shortest notice period, which is 30 s.
	maxRetryDelay = 10 * time.Second
	// logInterval is the minimum time between two log lines about the same problem.
	logInterval = 10 * time.Minute
)

// source is a cloud's metadata service.
type source interface {
	// poll asks the metadata service once, which may be a long poll. It returns nil while there is no notice.
	poll(ctx context.Context) (*Notice, error)
	// pause returns the time between two polls.
	pause() time.Duration
}

// Watch reports each cloud's first notice. It returns when there is nothing left to watch, or when ctx ends.
func Watch(ctx context.Context, o Options, notify func(Notice)) {
	var all sync.WaitGroup
	for _, cloud := range o.Clouds {
		transport := newTransport(&o)
		ask := &metadataClient{base: o.base(), http: &http.Client{Transport: transport, CheckRedirect: noRedirect}}
		all.Go(func() {
			defer transport.CloseIdleConnections()
			w := &watcher{opts: &o, cloud: cloud, source: sourceOf(cloud, &o, ask)}
			if notice := w.watch(ctx); notice != nil {
				notify(*notice)
			}
		})
	}
	all.Wait()
}

func sourceOf(cloud string, o *Options, ask *metadataClient) source {
	switch cloud {
	case AWS:
		return &aws{ask: ask, drainOnRebalance: o.Rebalance, logger: o.Logger}
	case GCP:
		return &gcp{ask: ask}
	default:
		return &azure{ask: ask}
	}
}

// watcher watches one cloud.
type watcher struct {
	opts   *Options
	cloud  string
	source source
	// lastLogged is when an error was last logged, so that a flapping metadata service does not flood the log.
	lastLogged time.Time
}

// watch polls until there is a notice. It returns nil if ctx ends first.
func (w *watcher) watch(ctx context.Context) *Notice {
	timer := time.NewTimer(0)
	defer timer.Stop()
	retry := &backoff.ExponentialBackOff{
		InitialInterval: min(w.source.pause(), maxRetryDelay), RandomizationFactor: 0.2, Multiplier: 2,
		MaxInterval: maxRetryDelay,
	}
	retry.Reset()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-timer.C:
		}
		notice, err := w.source.poll(ctx)
		switch {
		case ctx.Err() != nil:
			return nil
		case notice != nil:
			return notice
		case err != nil:
			wait := min(retry.NextBackOff(), maxRetryDelay)
			w.logError(err)
			timer.Reset(wait)
		default:
			retry.Reset()
			timer.Reset(w.source.pause())
		}
	}
}

func (w *watcher) logError(err error) {
	if now := time.Now(); w.lastLogged.IsZero() || now.Sub(w.lastLogged) >= logInterval {
		w.lastLogged = now
		w.opts.Logger.Warn("cannot poll the cloud's metadata service for preemption notices; the program keeps running",
			"cloud", w.cloud, "error", err)
	}
}
