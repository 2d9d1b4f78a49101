package demo

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"
)

// plan describes a simulated group: its number of workers, and each one's subscriptions.
type plan struct {
	group, version string
	workers        int
	// topics are spread over the workers in turn.
	topics []string
}

func plans() []plan {
	return []plan{
		{"orders", "5.2.0", 5, []string{
			"orders.eu", "orders.us", "orders.apac", "returns.eu", "returns.us",
			"returns.apac", "stock.eu", "stock.us", "stock.apac", "carts",
		}},
		{"billing", "1.8.4", 4, []string{
			"invoices.eu", "invoices.us", "payments.card", "payments.sepa",
			"refunds", "dunning", "ledger", "tax",
		}},
		{"search", "3.0.1", 4, []string{
			"catalogue.en", "catalogue.de", "catalogue.fr", "prices",
			"reviews", "suggestions", "synonyms", "rankings",
		}},
	}
}

// fleet has all simulated workers, and the output that narrates their story.
type fleet struct {
	options Options
	client  Caller
	start   time.Time
	workers map[string]*worker
	order   []string

	mu   sync.Mutex
	away bool
}

func newFleet(o Options) *fleet {
	f := &fleet{
		options: o, client: o.Call, start: time.Now(),
		workers: map[string]*worker{},
	}
	for i, p := range plans() {
		for n := range p.workers {
			w := f.newWorker(p.group, fmt.Sprintf("%s-%d", p.group, n+1), uint64(i*100+n))
			w.version = p.version
			w.claims = true
			for at := n; at < len(p.topics); at += p.workers {
				w.home = append(w.home, p.topics[at])
			}
			f.workers[w.id] = w
			f.order = append(f.order, w.id)
		}
	}
	return f
}

func (f *fleet) newWorker(group, id string, stream uint64) *worker {
	return &worker{
		fleet: f, group: group, id: id, wake: make(chan struct{}, 1),
		random: rand.New(rand.NewPCG(f.options.Seed, stream)), //nolint:gosec // a simulation wants repeatable chance
	}
}

// printf prints one line of the narration, with the seconds since the start.
func (f *fleet) printf(format string, args ...any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.write(fmt.Sprintf("%5.1fs  %s\n", time.Since(f.start).Seconds(), fmt.Sprintf(format, args...)))
}

func (f *fleet) write(text string) {
	_, _ = io.WriteString(f.options.Out, text) // a closed output is not an error
}

// reportOutage prints one message when the service becomes unreachable, and one when it is back.
func (f *fleet) reportOutage(ctx context.Context, err error) {
	if ctx.Err() != nil {
		return
	}
	f.mu.Lock()
	was := f.away
	f.away = err != nil
	f.mu.Unlock()
	switch {
	case err != nil && !was:
		f.printf("the service failed: %v", err)
	case err == nil && was:
		f.printf("the service answers again")
	}
}

// giveBack makes the group's other workers drop the subscriptions of w, which is about to start and run them itself.
func (f *fleet) giveBack(w *worker) {
	for _, id := range f.order {
		other := f.workers[id]
		if other.group == w.group && other != w {
			other.drop(w.home)
		}
	}
}

func list(names []string) string {
	sorted := slices.Sorted(slices.Values(names))
	if len(sorted) == 0 {
		return "nothing"
	}
	return strings.Join(sorted, ", ")
}

// pause sleeps, and returns false if the context has ended first.
func pause(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
		return true
	}
}
