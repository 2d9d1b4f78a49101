package coordinator

import (
	"context"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	// maxHold stays below the minute after which proxies usually give up.
	maxHold = 50 * time.Second
	// maxHoldsOfPeer bounds the processes that wait under one id.
	maxHoldsOfPeer = 4
)

// hold is a heartbeat that waits for news.
type hold struct {
	incarnation string
	news        chan struct{}
}

// holds has the newest held heartbeat of each process, by the name of its peer.
type holds struct {
	mu    sync.Mutex
	of    map[string][]*hold
	count int
}

// enter ends the wait of the process's previous heartbeat.
func (hs *holds) enter(name, incarnation string) *hold {
	h := &hold{incarnation, make(chan struct{}, 1)}
	hs.mu.Lock()
	defer hs.mu.Unlock()
	if hs.of == nil {
		hs.of = map[string][]*hold{}
	}
	waiting := hs.of[name]
	at := slices.IndexFunc(waiting, func(other *hold) bool { return other.incarnation == incarnation })
	if at >= 0 || len(waiting) == maxHoldsOfPeer {
		close(waiting[max(at, 0)].news)
		waiting[max(at, 0)] = h
	} else {
		hs.of[name] = append(waiting, h)
		hs.count++
	}
	return h
}

// leave returns false if a newer heartbeat has taken the place.
func (hs *holds) leave(name string, h *hold) bool {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	at := slices.Index(hs.of[name], h)
	if at < 0 {
		return false
	}
	if hs.of[name] = slices.Delete(hs.of[name], at, at+1); len(hs.of[name]) == 0 {
		delete(hs.of, name)
	}
	hs.count--
	return true
}

func (hs *holds) wake(names ...string) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	for _, name := range names {
		for _, h := range hs.of[name] {
			select {
			case h.news <- struct{}{}:
			default:
			}
		}
	}
}

// in lists the peers of a group that wait.
func (hs *holds) in(group string) (names []string) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	prefix := state.Name(group, "")
	for name := range hs.of {
		if strings.HasPrefix(name, prefix) {
			names = append(names, name)
		}
	}
	return names
}

// HeldHeartbeats counts those that wait.
func (c *Coordinator) HeldHeartbeats() int {
	c.holds.mu.Lock()
	defer c.holds.mu.Unlock()
	return c.holds.count
}

// HeldHeartbeat is Heartbeat, answered when the reply's ETag differs from seen, when the next heartbeat is due, or
// when release is closed. ctx must end with the sender's connection.
func (c *Coordinator) HeldHeartbeat(
	ctx context.Context, release <-chan struct{}, hb model.Heartbeat, seen string,
) (HeartbeatReply, error) {
	reply, err := c.receiveOverHTTP(ctx, &hb)
	if err != nil {
		return reply, err
	}
	// Thousands wait at once, so they keep only what their answers need.
	hb = model.Heartbeat{
		Group: groupOf(&hb), InstanceID: hb.InstanceID, Incarnation: hb.Incarnation, Subscriptions: hb.Subscriptions,
		CanServe: slices.Clone(hb.CanServe[:0]),
	}
	name := state.Name(hb.Group, hb.InstanceID)
	h := c.holds.enter(name, hb.Incarnation)
	defer c.holds.leave(name, h)
	c.breaks.reconnected(name, c.opts.Now())
	due := time.NewTimer(min(reply.NextHeartbeat, maxHold))
	defer due.Stop()
	for waits := true; ; {
		v := c.View()
		if p := v.Peers.Get(name); p != nil {
			reply.Status, reply.Lost = p.Status, c.rules.Lost(v, p, &hb)
		}
		c.addOrders(&reply, &hb)
		if reply.ETag = etag(&reply); reply.ETag != seen || !waits {
			return reply, nil
		}
		select {
		case _, waits = <-h.news:
		case <-due.C:
			waits = false
		case <-release:
			return reply, nil
		case <-ctx.Done():
			if c.holds.leave(name, h) {
				c.noteBreak(name, hb.Incarnation, reply.ReceivedAt)
			}
			return reply, ctx.Err()
		}
	}
}

// etag stands for what a worker must act on. It leaves out times and the revision, which change by themselves.
func etag(r *HeartbeatReply) string {
	h := fnv.New64a()
	add := func(parts ...any) { _, _ = fmt.Fprintln(h, parts...) }
	add(r.Status, r.Lost)
	for i := range r.Claims {
		add(r.Claims[i].ID, r.Claims[i].Ready)
	}
	for i := range r.Assignments {
		add(r.Assignments[i].ID)
	}
	for i := range r.Directives {
		add(r.Directives[i].Type, r.Directives[i].RequestedAt.UnixNano())
	}
	if r.List != nil {
		add(r.List.Grants, r.List.StopWhenCutOff, r.List.Changed)
	}
	return strconv.FormatUint(h.Sum64(), 36)
}
