package teams

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// channel is a chat that keeps the body of each message.
type channel struct {
	mu     sync.Mutex
	bodies []string
}

// RoundTrip implements http.RoundTripper.
func (c *channel) RoundTrip(req *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(req.Body)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bodies = append(c.bodies, string(body))
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, err
}

// read returns the messages since the last call.
func (c *channel) read() (bodies []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	bodies, c.bodies = c.bodies, nil
	return bodies
}

func TestWhenANodeTakesManyGroupsTheChatHearsOfAll(t *testing.T) {
	t.Parallel()
	first := fromEnv("TEAM_START", 1)
	for seed := first; seed < first+max(fromEnv("TEAM_SEEDS", 0)/10, 4); seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { loseNode(t, dice{rand.New(rand.NewPCG(seed, 0))}) })
		})
	}
}

// loseNode plays a team with many groups. Each has a worker on the node that is lost, and some have a second one.
func loseNode(t *testing.T, dice dice) {
	t.Helper()
	chat := &channel{}
	s := &service{store: &store{records: map[string][]byte{}}, config: model.DefaultConfig(), receivers: chat}
	s.store.delay.Store(int64(oneOf(dice, 0, 5*time.Millisecond, 100*time.Millisecond)))
	t.Cleanup(s.running.Wait)
	s.start(t.Context(), 0)
	hook := oneOf(dice,
		webhook.Registration{Format: "teams"}, webhook.Registration{Format: "slack"},
		webhook.Registration{Template: chatTemplate})
	hook.URL = chatURL
	require.NoError(t, s.insist(t.Context(), false, func(ctx context.Context, r *replica) error {
		_, err := r.hooks.Create(ctx, hook)
		return err
	}))

	var isLost atomic.Bool
	work := func(group, node string, startsIn time.Duration) {
		hb := model.Heartbeat{
			Group: group, InstanceID: "on-" + node, Subscriptions: []string{"work-of-" + node}, HasSubscriptions: true,
			Labels: map[string]string{"node": node, "env": "prod"},
		}
		for time.Sleep(startsIn); t.Context().Err() == nil; time.Sleep(5 * time.Second) {
			if node != "n7" || !isLost.Load() {
				_ = s.request(t.Context(), false, func(ctx context.Context, r *replica) error { // it tries again
					_, err := r.Heartbeat(ctx, hb)
					return err
				})
			}
		}
	}
	groups := make([]string, oneOf(dice, 8, 20, 60, 120))
	for i := range groups {
		groups[i] = fmt.Sprintf("prod-eu-west-1-consumer-%03d", i)
		for _, node := range []string{"n7", "n8"}[:1+i%2] {
			startsIn := dice.seconds(0, 5)
			s.running.Go(func() { work(groups[i], node, startsIn) })
		}
	}
	time.Sleep(time.Minute)

	isLost.Store(true)
	time.Sleep(model.DefaultConfig().Default.HeartbeatTimeout + model.DefaultWorkload("").AlertAfter + onTime)
	alarms := chat.read()
	isLost.Store(false)
	time.Sleep(5*time.Second + onTime)
	ends := chat.read()

	for _, group := range groups {
		assert.Equal(t, 1, countWith(alarms, group), "the alarm of %s in %s", group, hook.Format)
		assert.Equal(t, 1, countWith(ends, group), "the end of %s in %s", group, hook.Format)
	}
	assert.Equal(t, len(ends), countWith(ends, "Resolved in"))
	assert.Equal(t, countWith(alarms, "groups need attention"), countWith(alarms, "node=n7."))
	time.Sleep(5 * time.Minute)
	assert.Empty(t, chat.read())
}

func countWith(bodies []string, text string) (n int) {
	for _, body := range bodies {
		if strings.Contains(body, text) {
			n++
		}
	}
	return n
}
