package teams

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// Some teams share coordsvc with many other groups. Each of those has a worker on one node, which is lost whenever the
// team itself has an outage. The team's chat is then limited to its own group, and a second channel, the room, hears of
// all groups. Both are in the same chat service, so they fail together.

const lostNode, otherNode = "n7", "n8"

// neighbourHabits describes the other groups, and the room's format.
type neighbourHabits struct {
	Groups int
	Room   string
}

func drawNeighbours(d dice, t *team) {
	if !t.hasLongTimeout() && d.chance(20) {
		t.Neighbours = neighbourHabits{Groups: oneOf(d, 8, 20, 60, 120), Room: oneOf(d, "teams", "slack", "template")}
	}
}

// neighbours are the other groups' workers.
type neighbours struct {
	groups []string
	roomID string
	losses int
	isLost atomic.Bool
	checks sync.WaitGroup
}

// room keeps the body of each message.
type room struct {
	mu     sync.Mutex
	bodies []string
}

func (r *room) post(body string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.bodies = append(r.bodies, body)
}

// about returns the messages that name a group.
func (r *room) about(group string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.bodies), func(body string) bool { return !strings.Contains(body, group) })
}

func (r *room) clear() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.bodies = nil
}

func isEnd(body string) bool { return strings.Contains(body, "Resolved in") }

func (d *day) startNeighbours() {
	for i := range d.Neighbours.Groups {
		name := fmt.Sprintf("prod-eu-west-1-consumer-%03d", i)
		d.neighbours.groups = append(d.neighbours.groups, name)
		for _, node := range []string{lostNode, otherNode}[:1+i%2] {
			startsIn := d.dice.seconds(0, 5)
			d.running.Go(func() {
				time.Sleep(startsIn)
				d.runNeighbour(d.t.Context(), name, node)
			})
		}
	}
}

func (d *day) neighboursTimeout() time.Duration { return d.service.config.Default.HeartbeatTimeout }

func (d *day) runNeighbour(ctx context.Context, name, node string) {
	hb := model.Heartbeat{
		Group: name, InstanceID: "on-" + node, Subscriptions: []string{"work-of-" + node}, HasSubscriptions: true,
		Labels: map[string]string{"node": node, "env": "prod"},
	}
	for ; ctx.Err() == nil; time.Sleep(d.neighboursTimeout() / 3) {
		if node != lostNode || !d.neighbours.isLost.Load() {
			_ = d.service.request(ctx, false, func(ctx context.Context, r *replica) error { // it tries again
				_, err := r.Heartbeat(ctx, hb)
				return err
			})
		}
	}
}

func (d *day) setUpRoom() {
	hook := webhook.Registration{URL: roomURL, Format: d.Neighbours.Room}
	if hook.Format == "template" {
		hook.Template = chatTemplate
	}
	d.operate(func(ctx context.Context, r *replica) error {
		created, err := r.hooks.Create(ctx, hook)
		d.neighbours.roomID = created.ID
		return err
	})
}

// neighboursDelay is the sum of the documented delays of a neighbour's alarm.
func (d *day) neighboursDelay() time.Duration {
	return d.neighboursTimeout() + model.DefaultWorkload("").AlertAfter
}

// loseNeighboursNode also demands that the room hears of all groups on time, if the surroundings are well.
func (d *day) loseNeighboursNode(s surrounding) {
	if d.Neighbours.Groups == 0 || d.neighbours.losses == 2 { // a third would be a crash loop, whose alarm ends later
		return
	}
	d.neighbours.losses++
	d.logf("the neighbours lose their node")
	d.neighbours.isLost.Store(true)
	if s.well {
		d.neighbours.checks.Go(func() {
			time.Sleep(d.neighboursDelay() + onTime)
			d.checkRoom("one alarm, on time", func(bodies []string) bool {
				return len(bodies) == 1 && !isEnd(bodies[0]) && namesTheNodeIfCombined(bodies[0])
			})
		})
	}
}

// namesTheNodeIfCombined accepts any message that includes the team's own group, whose outage has another cause.
func namesTheNodeIfCombined(body string) bool {
	return !strings.Contains(body, "groups need attention") || strings.Contains(body, group) ||
		strings.Contains(body, "All of them have lost a worker with node="+lostNode+".")
}

// endNeighboursEpisode checks what the room knows after a disturbance, and brings a lost node back.
func (d *day) endNeighboursEpisode(e *episode) {
	defer d.receivers.room.clear()
	if !d.neighbours.isLost.Load() {
		d.checkRoom("no message, or the end of a long cut", func(bodies []string) bool {
			return len(bodies) == 0 || e.surrounding.name == cutOfThePath && isEnd(bodies[len(bodies)-1])
		})
		return
	}
	d.neighbours.checks.Wait()
	time.Sleep(time.Until(e.disturbed.to.Add(d.neighboursDelay() + catchUp)))
	d.checkRoom("an open alarm", func(bodies []string) bool {
		if e.surrounding.name == cutOfThePath && len(bodies) > 0 { // the cut's own alarm may have ended before
			bodies = bodies[len(bodies)-1:]
		}
		return len(bodies) > 0 && !slices.ContainsFunc(bodies, isEnd)
	})
	d.receivers.room.clear()
	d.logf("the neighbours' node is back")
	d.neighbours.isLost.Store(false)
	time.Sleep(d.neighboursTimeout()/3 + onTime)
	d.checkRoom("one end, on time", func(bodies []string) bool { return len(bodies) == 1 && isEnd(bodies[0]) })
}

// checkRoom demands that the messages about each of the other groups are as wanted.
func (d *day) checkRoom(wanted string, isRight func(bodies []string) bool) {
	wrong := slices.DeleteFunc(slices.Clone(d.neighbours.groups), func(name string) bool {
		return isRight(d.receivers.room.about(name))
	})
	if len(wrong) > 0 {
		d.t.Errorf("at %s, the room should have %s for each group, but not so for %d; about %s it has %.600q",
			d.clock(time.Now()), wanted, len(wrong), wrong[0], d.receivers.room.about(wrong[0]))
	}
}

func TestWhenANodeTakesManyGroupsTheChatHearsOfAll(t *testing.T) {
	t.Parallel()
	for _, habits := range []neighbourHabits{{60, "teams"}, {20, "slack"}, {120, "template"}} {
		t.Run(habits.Room, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := newDay(t, 1)
				d.team = team{
					Naming: fixedNames, Size: 1, Timeout: 15 * time.Second, AlertAfter: 30 * time.Second,
					Neighbours: habits,
				}
				d.begin()
				d.play(action{name: "a lost node", play: (*day).loseNode}, surroundings()[0])
				time.Sleep(5 * time.Minute)
				assert.Len(t, d.receivers.all(), 2, d.story())
				d.checkRoom("no further message", func(bodies []string) bool { return len(bodies) == 0 })
			})
		})
	}
}
