package sim

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// fault is what a receiver does instead of answering with 200.
type fault int

const (
	noFault fault = iota
	refusesConnections
	answers503
	answers500
	// hangs acts on a call, but never answers.
	hangs
	faultKinds
)

// receivers are the endpoints of all formats. The host of a URL is its format's name.
type receivers struct {
	*watchedFleet

	mu     sync.Mutex
	faulty map[string]fault
	// open has, for each host, whether its last word on each orphan, alarm or incident was that it is open.
	open map[string]map[string]bool
	// rejects makes the program refuse a quarter of the beginnings for good. rejected has their orphans and alarms.
	rejects  bool
	rejected map[string]bool
	silences []string
}

const program = "program"

func hosts() []string { return []string{program, "slack", "pagerduty", "template"} }

func TestAfterAnyFaultsEachReceiversLastWordIsTrue(t *testing.T) {
	skipIfShort(t)
	eachSeed(t, 8, func(t *testing.T, seed uint64) uint64 {
		t.Helper()
		r := &receivers{
			faulty: map[string]fault{}, open: map[string]map[string]bool{}, rejected: map[string]bool{},
			rejects: seed%2 == 0,
		}
		on := platform{newIDs: seed%4 < 2, interval: 5 * time.Second, timeout: 15 * time.Second, receivers: r}
		r.watchedFleet = newWatchedFleet(t, seed, on, 3)
		r.register()
		for range 3 {
			for range 10 {
				r.misfortune()
				r.live(r.someSeconds(40))
			}
			r.endFaults()
			r.live(2 * time.Minute)
			r.checkLastWords()
		}
		r.end()
		return unrepeatable
	})
}

func (r *receivers) register() {
	for _, host := range hosts() {
		r.open[host] = map[string]bool{}
		req := webhook.Registration{URL: "http://127.0.0.1/" + host, Format: host}
		switch host {
		case program:
			req.Format = ""
			req.EventTypes = []string{"*"}
		case "pagerduty":
			req.RoutingKey = strings.Repeat("k", 32)
		case "template":
			req.Template = `{"type": "{{type}}", "status": "{{status}}", "key": "{{key}}"}`
			req.RemindEvery = time.Minute
		}
		r.send(func(ctx context.Context, leader *replica) error {
			_, err := leader.hooks.Create(ctx, req)
			assert.NoError(r.t, err)
			return err
		})
	}
	r.live(time.Minute)
}

func (r *receivers) misfortune() {
	slot := r.rnd.IntN(len(r.slots))
	switch p, chance := r.slots[slot], r.rnd.IntN(100); {
	case chance < 45 && p.ended:
		next := r.launch(slot, "v1")
		all := next.names
		next.names = all[:1] // it takes over one by one
		r.live(r.someSeconds(60))
		next.names = all
	case chance < 35:
		r.kill(p)
	case chance < 45:
		r.stop(p)
	case chance < 75:
		r.mu.Lock()
		r.faulty[hosts()[r.rnd.IntN(len(hosts()))]] = fault(r.rnd.IntN(int(faultKinds)))
		r.mu.Unlock()
	case chance < 88:
		req := webhook.SilenceCreate{Group: watchedGroup, Duration: new(r.someSeconds(200)), Reason: "maintenance"}
		if r.chance(50) {
			req.Subscription = fmt.Sprint("?-", slot)
		}
		r.send(func(ctx context.Context, leader *replica) error {
			s, err := leader.hooks.CreateSilence(ctx, req)
			r.mu.Lock()
			defer r.mu.Unlock()
			r.silences = append(r.silences, s.ID)
			return err
		})
	default:
		r.failOver()
	}
}

func (r *receivers) endFaults() {
	r.live(time.Minute) // so that each crash has its alarm
	r.mu.Lock()
	clear(r.faulty)
	silences := slices.Clone(r.silences)
	r.mu.Unlock()
	for _, id := range silences {
		r.send(func(ctx context.Context, leader *replica) error { return leader.hooks.EndSilence(ctx, id) })
	}
}

// RoundTrip implements http.RoundTripper.
func (r *receivers) RoundTrip(req *http.Request) (*http.Response, error) {
	host := strings.TrimPrefix(req.URL.Path, "/")
	body, err := io.ReadAll(req.Body)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	broken := r.faulty[host]
	status := map[fault]int{
		answers503: http.StatusServiceUnavailable, answers500: http.StatusInternalServerError,
	}[broken]
	if broken == noFault || broken == hangs {
		status = r.take(host, body)
	}
	r.mu.Unlock()
	if broken == refusesConnections {
		return nil, errors.New("connection refused")
	}
	if broken == hangs {
		<-req.Context().Done()
		return nil, req.Context().Err()
	}
	return &http.Response{StatusCode: status, Body: http.NoBody, Request: req}, nil
}

func (r *receivers) take(host string, body []byte) (status int) {
	var m struct {
		model.Event

		Text, Status string
		Action       string `json:"event_action"`
	}
	assert.NoError(r.t, json.Unmarshal(body, &m))
	if host == program {
		return r.takeEvent(&m.Event)
	}
	if strings.Contains(string(body), "webhook") { // the alarm about another receiver
		return http.StatusOK
	}
	incident := regexp.MustCompile(`inc_\w+`).Find(body) // in the key or in the link
	assert.NotEmpty(r.t, incident, "%s", body)
	r.open[host][string(incident)] = m.Action == "trigger" || m.Status == "firing" ||
		m.Text != "" && !strings.HasPrefix(m.Text, "Resolved") && !strings.HasPrefix(m.Text, "Ended")
	return http.StatusOK
}

func (r *receivers) takeEvent(e *model.Event) (status int) {
	about := e.Data.OrphanIDs
	if notify.AlarmOf(e.Type) != nil {
		about = []string{e.Data.InstanceID}
	}
	begins := e.Type == model.EventOrphanDetected || e.Type == model.EventSubscriptionOrphaned
	if !begins && e.Type != model.EventOrphanResolved && e.Type != model.EventSubscriptionOrphanedEnded {
		return http.StatusOK
	}
	luck := fnv.New32a()
	luck.Write([]byte(e.ID))
	rejected := r.rejects && begins && luck.Sum32()%4 == 0
	for i, name := range about {
		if e.Type == model.EventOrphanDetected && !slices.Contains(e.Data.Uncovered, e.Data.Subscriptions[i]) {
			continue // another worker has it already
		}
		_, known := r.open[program][name]
		if !begins && !known && !r.rejected[name] && len(r.silences) == 0 {
			r.t.Errorf("seed %d: the end of %s has arrived before its beginning", r.seed, name)
		}
		if begins {
			r.rejected[name] = rejected
		}
		if !rejected {
			r.open[program][name] = begins
		}
	}
	if rejected {
		return http.StatusUnprocessableEntity
	}
	return http.StatusOK
}

func (r *receivers) checkLastWords() {
	v := r.leader().View()
	truth := map[string]bool{}
	for name, p := range v.Peers.All(watchedGroup) {
		for o := range p.Episode.Open() {
			truth[o.ID] = true
		}
		truth[p.ID] = v.Outages.OrphanedBy(state.GroupOf(name), p.ID).Len > 0
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range slices.Concat(slices.Collect(maps.Keys(truth)), slices.Collect(maps.Keys(r.open[program]))) {
		if !truth[name] || !r.rejected[name] {
			assert.Equal(r.t, truth[name], r.open[program][name], "seed %d: the program on %s", r.seed, name)
		}
	}
	alarmed := notify.AlarmOf(model.EventSubscriptionOrphaned).Open(v, watchedGroup) > 0
	for _, host := range hosts()[1:] {
		told := slices.Contains(slices.Collect(maps.Values(r.open[host])), true)
		assert.Equal(r.t, alarmed, told, "seed %d: %s has %v", r.seed, host, r.open[host])
	}
}
