package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/client"
)

// tenants are the steps of a day, and the record of what they have done.
type tenants struct {
	mu     sync.Mutex
	rnd    *rand.Rand
	truths map[string]*truth
	// broken is the tenant whose steps all fail, allTenants or "".
	broken string
}

const allTenants = "*"

type truth struct {
	every, takes time.Duration
	// errors counts those in a row, since failingSince. recoveredAt is the last success after one.
	errors                             int
	triedAt, failingSince, recoveredAt time.Time
}

func newTenants(seed uint64, count int) *tenants {
	kinds := []truth{
		{every: 5 * time.Second, takes: 10 * time.Millisecond},
		{every: 5 * time.Second, takes: 2 * time.Second},
		{every: 30 * time.Second, takes: 5 * time.Second},
		{every: 0, takes: time.Second},
		{every: 5 * time.Minute, takes: 8 * time.Second},
		{every: 24 * time.Hour, takes: time.Second},
	}
	all := &tenants{rnd: rand.New(rand.NewPCG(seed, 1)), truths: map[string]*truth{}}
	for i := range count {
		all.truths[fmt.Sprint("s", i+1)] = new(kinds[i%len(kinds)])
	}
	return all
}

func (all *tenants) handlers() map[string]client.Handler {
	handlers := map[string]client.Handler{}
	for name, tenant := range all.truths {
		handlers[name] = client.Step(client.StepOptions{Every: tenant.every}, all.poll)
	}
	return handlers
}

var errPoll = errors.New("connection refused")

// poll fails twice in a hundred times.
func (all *tenants) poll(ctx context.Context, share *client.Share, page int) (int, error) {
	tenant := all.truths[share.Subscription]
	all.locked(func() { tenant.triedAt = time.Now() })
	select {
	case <-time.After(tenant.takes):
	case <-ctx.Done():
		return page, ctx.Err()
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.broken == allTenants || all.broken == share.Subscription || all.rnd.IntN(100) < 2 {
		if tenant.errors == 0 {
			tenant.failingSince = time.Now()
		}
		tenant.errors++
		return page, errPoll
	}
	if tenant.errors > 0 {
		tenant.recoveredAt = time.Now()
	}
	tenant.errors = 0
	return page + 1, nil
}

func (all *tenants) locked(do func()) {
	all.mu.Lock()
	defer all.mu.Unlock()
	do()
}

func (all *tenants) breakOnly(name string) { all.locked(func() { all.broken = name }) }

func (all *tenants) truthOf(name string) (now truth) {
	all.locked(func() { now = *all.truths[name] })
	return now
}
