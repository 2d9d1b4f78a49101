package sim

import (
	"cmp"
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
	// hung is the tenant whose steps do not end, or "".
	hung string
	// faults are what the handlers have seen go wrong. crashedAt excuses a cut, and the repeat of the last results.
	faults    []string
	crashedAt time.Time
}

const (
	allTenants = "*"
	// smallDay is the number of tenants in the gate.
	smallDay = 12
)

type truth struct {
	every, takes time.Duration
	// errors counts those in a row, since failingSince. recoveredAt is the last success after one.
	errors                             int
	triedAt, failingSince, recoveredAt time.Time
	// hangsSince is zero unless the step hangs.
	hangsSince time.Time
	// beganAt and succeededAt are those of the last successful step.
	beganAt, succeededAt time.Time
	// pages is how many steps have succeeded.
	pages int
}

func newTenants(seed uint64, count int) *tenants {
	kinds := []truth{
		{every: 5 * time.Second, takes: 10 * time.Millisecond},
		{every: 5 * time.Second, takes: 2 * time.Second},
		{every: 30 * time.Second, takes: 5 * time.Second},
		{every: 0, takes: time.Second},
		{every: 5 * time.Minute, takes: 100 * time.Second},
		{every: 24 * time.Hour, takes: time.Second},
	}
	if count > smallDay {
		kinds = append(kinds, truth{every: time.Hour, takes: 20 * time.Minute})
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
	all.locked(func() { all.begin(share.Subscription, page) })
	for all.hangs(share.Subscription) && ctx.Err() == nil {
		time.Sleep(time.Second)
	}
	select {
	case <-time.After(tenant.takes):
	case <-ctx.Done():
		all.locked(func() {
			if time.Since(all.crashedAt) > time.Second && tenant.hangsSince.IsZero() {
				all.faults = append(all.faults, share.Subscription+" was cut")
			}
		})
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
	if tenant.errors > 0 || !tenant.hangsSince.IsZero() {
		tenant.recoveredAt = time.Now()
	}
	tenant.errors = 0
	tenant.hangsSince = time.Time{}
	tenant.beganAt = tenant.triedAt
	tenant.succeededAt = time.Now()
	tenant.pages = page + 1
	return page + 1, nil
}

func (all *tenants) begin(name string, page int) {
	tenant := all.truths[name]
	tenant.triedAt = time.Now()
	sinceStart := time.Since(tenant.beganAt)
	switch {
	case page > tenant.pages, page < tenant.pages && !all.mayHaveLost(tenant):
		all.faults = append(all.faults, fmt.Sprintf("%s begins at %d after %d pages", name, page, tenant.pages))
	case page == tenant.pages && sinceStart < tenant.every/2:
		all.faults = append(all.faults, fmt.Sprintf("%s runs again after %v", name, sinceStart))
	}
}

// mayHaveLost reports whether a tenant's last success came so shortly before a crash that it may not have been sent.
func (all *tenants) mayHaveLost(tenant *truth) bool {
	return all.crashedAt.Sub(tenant.succeededAt).Abs() < noticedWithin
}

func (all *tenants) hangs(name string) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.hung == name {
		all.truths[name].hangsSince = cmp.Or(all.truths[name].hangsSince, time.Now())
	}
	return all.hung == name
}

func (all *tenants) longestStep() (longest time.Duration) {
	for _, tenant := range all.truths {
		longest = max(longest, tenant.takes)
	}
	return longest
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
