package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// maxReason limits the length of one failure's reason, and maxRefusals the size of all failures in a heartbeat. The
// others are sent once the service has handled those.
const maxReason, maxRefusals = 200, 16 << 10

// cutOffMargin is how long the service waits for a worker that stops by itself.
const cutOffMargin = 2 * time.Second

// shareSet starts and stops handlers to match the service's subscription list. It is guarded by the worker's mutex.
type shareSet struct {
	*handlerTable
	// configs has each subscription's config and token. The service stops sending the config once the subscription
	// runs.
	configs map[string]grantedConfig
	// listed has the fencing token of each subscription in the newest list, and follows is that list's revision.
	listed  map[string]int64
	follows int64
	// prepare has the config of each subscription that the list asks the worker to preload. Such a subscription has the
	// token 0.
	prepare map[string]string
	// stops has the list's orders to stop subscriptions.
	stops   map[string]rest.Stop
	running map[string]*runningHandler
	outbox  outbox
	// slots limits the steps that run at a time. It is nil for no limit.
	slots  *stepSemaphore
	firsts firstStepLimiter
	// failed has the subscriptions whose handlers have failed, until the service takes them off the list.
	failed map[string]failure
	// stopWhenCutOff is true if all handlers must stop when the service is unreachable. The timer cutOff stops them.
	stopWhenCutOff bool
	cutOff         *time.Timer
	// closed is true once the worker is leaving, and no longer follows the service's list.
	closed bool
	// changed wakes the drain.
	changed chan struct{}
}

type grantedConfig struct {
	token int64
	json  string
}

type runningHandler struct {
	*Share
	ask, cancel context.CancelFunc
	stopping    bool
	graceTimer  *time.Timer
}

type failure struct {
	token  int64
	reason string
}

func newShareSet(o *Options) (*shareSet, error) {
	offer, err := newHandlerTable(o.Handlers)
	return &shareSet{
		handlerTable: offer,
		running:      map[string]*runningHandler{},
		failed:       map[string]failure{},
		changed:      make(chan struct{}, 1),
		outbox:       newOutbox(),
		slots:        newStepSemaphore(o.AtOnce),
	}, err
}

func (s *shareSet) keepConfigs(grants []rest.Grant) {
	before := s.configs
	s.configs = map[string]grantedConfig{}
	for _, g := range grants {
		if g.Config != nil {
			s.configs[g.Subscription] = grantedConfig{g.FencingToken, string(*g.Config)}
		} else if kept := before[g.Subscription]; kept.token == g.FencingToken {
			s.configs[g.Subscription] = kept
		}
	}
}

// addToHeartbeat fills in the heartbeat's fields for placed work.
func (s *shareSet) addToHeartbeat(m *rest.HeartbeatRequest, o *Options) {
	pending := append([]string{}, s.outbox.unsavedStopped(s)...)
	var unproved []string
	prepared := []string{}
	work := map[string]rest.Work{}
	cannot := map[string]string{}
	room := maxRefusals
	for _, name := range slices.Sorted(maps.Keys(s.running)) {
		switch r := s.running[name]; {
		case r.granted == 0: // not listed as pending, where it would count as a second owner
			if r.awaited && !r.stopping {
				prepared = append(prepared, name)
			}
		case r.stopping || r.starting:
			pending = append(pending, name)
		default:
			if entry := r.describeWork(); entry != (rest.Work{}) {
				work[name] = entry
			}
			if r.unproved {
				unproved = append(unproved, name)
			}
		}
	}
	if unproved != nil {
		m.Unproved = &unproved
	}
	s.outbox.addToHeartbeat(m, s)
	if o.Staged {
		m.Prepared = &prepared
	}
	for _, name := range slices.Sorted(maps.Keys(s.failed)) {
		room -= len(name) + len(s.failed[name].reason)
		if room >= 0 {
			cannot[name] = s.failed[name].reason
		}
	}
	m.CanServe = &s.canServe
	m.Capacity = new(int64(o.Capacity))
	m.Follows = new(s.follows)
	m.Pending = &pending
	m.Work = &work
	m.Cannot = &cannot
	m.CrashCause = nilIfZero(clipReason(o.CrashCause))
}

// applyList applies the subscription list of a response. The caller must hold the worker's mutex, and must have stored
// the response.
func (w *Worker) applyList(reply *rest.HeartbeatReply) {
	s := w.shares
	// Responses may arrive out of order.
	if reply.Serve != nil && reply.Revision != nil && *reply.Revision >= s.follows {
		s.follows = *reply.Revision
		s.listed = map[string]int64{}
		s.stopWhenCutOff = reply.WhenCutOff != nil && *reply.WhenCutOff == rest.CutOffStop
		for _, g := range *reply.Serve {
			s.listed[g.Subscription] = g.FencingToken
		}
		s.stops = map[string]rest.Stop{}
		for _, order := range *cmp.Or(reply.Stop, new([]rest.Stop)) {
			s.stops[order.Subscription] = order
		}
		s.keepConfigs(*reply.Serve)
		s.outbox.recordLostGrants(s)
		s.outbox.adopt(*reply.Serve)
		s.outbox.forget(s)
		s.prepare = configsOf(reply.Prepare)
		maps.DeleteFunc(s.failed, func(name string, f failure) bool { return !s.isListed(name, f.token) })
	} else if reply.Revision != nil { // the list is unchanged
		s.follows = max(s.follows, *reply.Revision)
	}
	w.checkCutOff()
}

func configsOf(list *[]rest.Member) map[string]string {
	configs := map[string]string{}
	for _, m := range *cmp.Or(list, new([]rest.Member)) {
		configs[m.Subscription] = string(*cmp.Or(m.Config, new(json.RawMessage)))
	}
	return configs
}

// isListed reports whether the list has a subscription under a token.
func (s *shareSet) isListed(name string, token int64) bool {
	if token != 0 {
		return s.listed[name] == token
	}
	_, listed := s.prepare[name]
	return listed
}

func (s *shareSet) configOf(name string) string {
	if config, preparing := s.prepare[name]; preparing {
		return config
	}
	return s.configs[name].json
}

// applyListTo gives a preloading handler its token once the list grants it. It returns false if the handler must stop.
func (s *shareSet) applyListTo(r *runningHandler) (goesOn bool) {
	name := r.Subscription
	if r.granted == 0 && r.Config != s.configOf(name) {
		return false
	}
	if r.granted == 0 && s.listed[name] != 0 {
		r.granted = s.listed[name]
		close(r.ownable)
		r.w.requestHeartbeat()
	}
	if r.checkpoint == nil {
		r.checkpoint = s.outbox.lookup(name, r.granted)
	}
	return s.isListed(name, r.granted)
}

// checkCutOff discards the subscription list if the worker has been cut off for too long, and then starts and stops
// handlers to match. The caller must hold the worker's mutex.
func (w *Worker) checkCutOff() {
	s := w.shares
	left := time.Until(w.state.seen.AnsweredAt.Add(w.state.timeout))
	if s.cutOff != nil {
		s.cutOff.Stop()
	}
	switch {
	case !s.stopWhenCutOff:
	case left > 0:
		s.cutOff = time.AfterFunc(left, func() { w.withLock(func(*state) { w.checkCutOff() }) })
	case len(s.listed)+len(s.running) > 0:
		w.opts.Logger.Warn("no heartbeat was answered for a timeout; stopping all subscriptions")
		s.listed = nil
		s.prepare = nil
		s.stops = nil
		for _, r := range s.running {
			r.deadline = cmp.Or(r.deadline, time.Now().Add(left+cutOffMargin))
		}
	}
	w.reconcileHandlers()
}

// reconcileHandlers stops and starts handlers to match the subscription list. The caller must hold the worker's mutex.
func (w *Worker) reconcileHandlers() {
	s := w.shares
	serves := []string{}
	loading := 0
	for _, r := range s.running {
		if r.stopping || s.closed || !s.applyListTo(r) {
			w.askToStop(r, s.stopOrderFor(r))
		} else if r.starting && (r.granted != 0 || !r.awaited) {
			loading++
		}
	}
	start := func(name string, token int64) {
		queued := w.limitsConcurrentLoads() && loading >= w.opts.AtOnce
		if !queued && w.mayStart(name) {
			w.startHandler(name, token)
			loading++
		}
	}
	for name, token := range s.listed {
		start(name, token)
		if s.serves(name) {
			serves = append(serves, name)
		}
	}
	for name := range s.prepare {
		start(name, 0)
	}
	slices.Sort(serves)
	if !slices.Equal(serves, w.state.subscriptions) {
		w.state.subscriptions = serves
		w.requestHeartbeat()
	}
	trySignal(s.changed)
}

// reconcileHandler is like reconcileHandlers, but looks at only one subscription, because a thousand handlers may end
// together. The caller must hold the worker's mutex.
func (w *Worker) reconcileHandler(name string) {
	w.requestHeartbeat()
	if w.limitsConcurrentLoads() { // this may have freed a slot for another handler to load
		w.reconcileHandlers()
		return
	}
	s := w.shares
	if token := s.listed[name]; s.isListed(name, token) && w.mayStart(name) {
		w.startHandler(name, token)
	}
	switch at, reported := slices.BinarySearch(w.state.subscriptions, name); {
	case reported && !s.serves(name):
		w.state.subscriptions = slices.Delete(w.state.subscriptions, at, at+1)
	case !reported && s.serves(name):
		w.state.subscriptions = slices.Insert(w.state.subscriptions, at, name)
	}
	trySignal(s.changed)
}

func (w *Worker) limitsConcurrentLoads() bool { return w.opts.Staged && w.opts.AtOnce > 0 }

func (w *Worker) mayStart(name string) bool {
	_, failed := w.shares.failed[name]
	return w.shares.running[name] == nil && !failed && w.staying.Err() == nil
}

func (s *shareSet) serves(name string) bool {
	r := s.running[name]
	return s.listed[name] != 0 && r != nil && !r.stopping && !r.starting
}

func (w *Worker) startHandler(name string, token int64) {
	s := w.shares
	handler, index := s.handlerOf(name)
	if handler == nil {
		s.failed[name] = failure{token, "the worker has no handler for it"}
		return
	}
	ctx, cancel := context.WithCancel(w.beating)
	asked, ask := context.WithCancel(ctx)
	r := &runningHandler{
		Share:  &Share{Subscription: name, Index: index, granted: token, w: w},
		ask:    ask,
		cancel: cancel,
	}
	r.asked = asked.Done()
	r.cancelled = ctx.Done()
	r.checkpoint = s.outbox.lookup(name, token)
	r.Config = s.configOf(name)
	r.ownable = make(chan struct{})
	if token != 0 {
		close(r.ownable)
	}
	r.starting = w.opts.Staged
	if !r.starting {
		r.Token = token
	}
	s.running[name] = r
	w.requestHeartbeat()
	w.running.Go(func() {
		err := w.callWithRecover(name, func() error { return handler(ctx, r.Share) })
		w.withLock(func(*state) {
			delete(s.running, name)
			r.cancelAt(time.Time{})
			if !r.stopping && w.staying.Err() == nil {
				reason := cmp.Or(err, errReturned).Error()
				w.opts.Logger.Warn("handler failed", "subscription", name, "error", reason)
				s.failed[name] = failure{r.granted, clipReason(reason)}
			} else if err != nil && !errors.Is(err, context.Canceled) {
				w.opts.Logger.Warn("handler stopped with an error", "subscription", name, "error", err)
			}
			w.reconcileHandler(name)
		})
	})
}

func clipReason(text string) string { return strings.ToValidUTF8(text[:min(len(text), maxReason)], "") }

var errReturned = errors.New("the handler returned before its context ended")
