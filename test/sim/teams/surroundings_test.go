package teams

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// surrounding is what happens to coordsvc and its receivers during an episode.
type surrounding struct {
	name string
	// routine surroundings must page nobody. In those that are well, a page must come on time.
	routine, well bool
	// lasts is true if play goes on until its context ends. The others end by themselves.
	lasts bool
	play  func(*day, context.Context, dice)
}

const fullDisk, fullMemory, failingChat = "a full disk", "a lack of memory", "a failing chat"

func surroundings() []surrounding {
	calm := surrounding{name: "calm", routine: true, well: true, play: func(*day, context.Context, dice) {}}
	return []surrounding{
		calm, calm, calm,
		{name: "a failover", routine: true, play: (*day).failOver},
		{name: "a restart", routine: true, play: (*day).restartAll},
		{name: "an upgrade", routine: true, play: (*day).upgrade},
		{name: "a busy neighbour", routine: true, well: true, lasts: true, play: (*day).busyNeighbour},
		{name: "leaders that keep changing", lasts: true, play: (*day).keepFailingOver},
		{name: "a slow store", lasts: true, play: (*day).slowStore},
		{name: "a limit of open files", lasts: true, play: (*day).refuseCallers},
		{name: "an outage of the bus", lasts: true, play: (*day).breakBus},
		{name: "restarts at any spacing", lasts: true, play: (*day).keepRestarting},
		{name: fullDisk, lasts: true, play: (*day).fillDisk},
		{name: "a step of the clock", routine: true, well: true, play: (*day).stepClock},
		{name: fullMemory, lasts: true, play: (*day).fillMemory},
		{name: failingChat, lasts: true, play: (*day).breakChat},
		{name: cutOfThePath, play: (*day).cutPath},
		{name: cutOfThePath, play: (*day).cutPath},
	}
}

func (d *day) restartReplica(i int, kill bool, after time.Duration) {
	d.logf("replica %d stops; killed: %t", i, kill)
	d.service.stop(i, kill)
	time.Sleep(after)
	d.service.start(d.t.Context(), i)
}

func (d *day) failOver(_ context.Context, dice dice) {
	_, leader := d.service.leader(false)
	d.restartReplica(leader, dice.chance(50), time.Second)
	time.Sleep(sessionEnds)
}

func (d *day) restartAll(_ context.Context, dice dice) {
	d.restartReplicas(dice.chance(50), dice.seconds(1, 100))
}

func (d *day) restartReplicas(kill bool, after time.Duration) {
	var all sync.WaitGroup
	for i := range d.service.replicas {
		all.Go(func() { d.restartReplica(i, kill, after) })
	}
	all.Wait()
	time.Sleep(sessionEnds)
}

func (d *day) upgrade(_ context.Context, dice dice) {
	for i := range d.service.replicas {
		d.restartReplica(i, false, dice.seconds(1, 5))
		time.Sleep(dice.seconds(1, 15))
	}
}

func (d *day) keepFailingOver(ctx context.Context, dice dice) {
	for every := dice.seconds(1, 25); ctx.Err() == nil; elector.Sleep(ctx, every) {
		d.failOver(ctx, dice)
	}
}

// spacing returns a time between interruptions, up to a little more than the heartbeat timeout.
func (d *day) spacing(dice dice) time.Duration {
	return oneOf(dice, dice.seconds(1, 20), dice.seconds(1, 20+int(d.Timeout.Seconds())))
}

func (d *day) keepRestarting(ctx context.Context, dice dice) {
	for every := d.spacing(dice); ctx.Err() == nil; elector.Sleep(ctx, every) {
		d.restartReplicas(dice.chance(30), time.Second)
	}
}

func (d *day) fillDisk(ctx context.Context, _ dice) {
	d.service.store.full.Store(true)
	<-ctx.Done()
	d.service.store.full.Store(false)
}

// fillMemory makes the service evict departed workers, and refuse new ones.
func (d *day) fillMemory(ctx context.Context, _ dice) {
	d.service.memoryIsFull.Store(true)
	<-ctx.Done()
	d.service.memoryIsFull.Store(false)
}

// slowDown delays the store until ctx ends.
func (d *day) slowDown(ctx context.Context, delay time.Duration) {
	d.logf("the store takes %v", delay)
	before := d.service.store.delay.Swap(int64(delay))
	<-ctx.Done()
	d.service.store.delay.Store(before)
}

func (d *day) slowStore(ctx context.Context, dice dice) {
	d.slowDown(ctx, time.Duration(200+dice.IntN(401))*time.Millisecond)
}

// busyNeighbour keeps a crowd of another group's heartbeats waiting for the store, because each changes a label.
func (d *day) busyNeighbour(ctx context.Context, _ dice) {
	var crowd sync.WaitGroup
	defer crowd.Wait()
	for i := range 20 {
		crowd.Go(func() {
			for round := 0; ctx.Err() == nil; round++ {
				_ = d.service.request(ctx, false, func(ctx context.Context, r *replica) error {
					_, err := r.Heartbeat(ctx, model.Heartbeat{
						Group: "busy", InstanceID: strconv.Itoa(i),
						Labels: map[string]string{"round": strconv.Itoa(round)},
					})
					return err
				})
			}
		})
	}
	d.slowDown(ctx, 200*time.Millisecond)
}

func (d *day) refuseCallers(ctx context.Context, dice dice) {
	for every := d.spacing(dice); ctx.Err() == nil; elector.Sleep(ctx, every) {
		if r, _ := d.service.leader(false); r != nil {
			r.CallerRefused()
		}
	}
}

// breakBus keeps the bus down, or lets it come back for moments.
func (d *day) breakBus(ctx context.Context, dice dice) {
	for down := oneOf(dice, time.Hour, dice.seconds(2, 40)); ctx.Err() == nil; elector.Sleep(ctx, dice.seconds(1, 5)) {
		d.service.setBusDown(true)
		elector.Sleep(ctx, down)
		d.service.setBusDown(false)
	}
}

// breakChat ends with a person who gives the webhook a new URL, and enables it.
func (d *day) breakChat(ctx context.Context, dice dice) {
	status := oneOf(dice, http.StatusGone, http.StatusNotFound, http.StatusInternalServerError,
		http.StatusServiceUnavailable, hangs)
	d.logf("the chat responds with %d", status)
	d.receivers.setChatStatus(status)
	<-ctx.Done()
	d.receivers.setChatStatus(0)
	d.repairWebhook(d.chatID, fmt.Sprint(chatURL, dice.Uint64()))
	needsPerson := status == http.StatusGone || status == http.StatusServiceUnavailable // the latter has a Retry-After
	if d.Neighbours.Groups > 0 && (needsPerson || dice.chance(50)) {
		d.repairWebhook(d.neighbours.roomID, fmt.Sprint(roomURL, dice.Uint64()))
	}
}

func (d *day) repairWebhook(id, url string) {
	d.operate(func(ctx context.Context, r *replica) error {
		_, err := r.hooks.Patch(ctx, id, webhook.Patch{URL: &url, Enabled: new(true)})
		return err
	})
}
