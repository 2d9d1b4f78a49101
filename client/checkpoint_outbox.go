package client

import (
	"cmp"
	"encoding/json"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// maxSaveBytes limits the size of the checkpoints in one request. The others follow in the next request.
const maxSaveBytes = 256 << 10

// outbox keeps sending a worker's checkpoints until the service has confirmed them. It is guarded by the worker's
// mutex.
type outbox struct {
	byName map[string]*checkpoint
	// changed has the subscriptions that may have unconfirmed saves, so that a request need not check all of them.
	changed map[string]bool
	// lost has the last values of the grants that ended without an order to stop. They are sent again, because a
	// restored store may lack them.
	lost map[string]rest.CheckpointSave
	sender
	// receiptAt is when the newest receipt arrived.
	receiptAt time.Time
}

func newOutbox() outbox {
	return outbox{byName: map[string]*checkpoint{}, changed: map[string]bool{}, lost: map[string]rest.CheckpointSave{}}
}

func (o *outbox) unsettled(yield func(string, *checkpoint) bool) {
	for name := range o.changed {
		if c := o.byName[name]; c == nil || !c.unsettled() {
			delete(o.changed, name)
		} else if !yield(name, c) {
			return
		}
	}
}

// lookup returns the checkpoint of a grant, or nil.
func (o *outbox) lookup(name string, token int64) *checkpoint {
	if c := o.byName[name]; c != nil && c.token == token {
		return c
	}
	return nil
}

// recordLostGrants handles the checkpoints of the grants that the newest subscription list no longer has.
func (o *outbox) recordLostGrants(s *shareSet) {
	for name, c := range o.byName {
		if c.unlisted || s.listed[name] == c.token {
			continue
		}
		c.markUnlisted()
		if s.stops[name].FencingToken != c.token && c.value != "" {
			o.lost[name] = rest.CheckpointSave{Subscription: name, FencingToken: c.token, JSON: new(c.value)}
		}
	}
}

// adopt takes over the checkpoints that come with new grants. For a token that it knows already, this process has the
// newest value itself.
func (o *outbox) adopt(grants []rest.Grant) {
	for _, g := range grants {
		c := o.lookup(g.Subscription, g.FencingToken)
		if c == nil && g.Checkpoint != nil {
			c = o.inherit(&g)
			o.byName[g.Subscription] = c
		}
		if c != nil {
			c.step.askForExtra(g.ExtraStep)
		}
	}
}

func (o *outbox) inherit(g *rest.Grant) *checkpoint {
	c := &checkpoint{token: g.FencingToken, answered: make(chan struct{}), step: inheritStep(g.Checkpoint.Step)}
	name := g.Subscription
	c.onChange = func() { o.changed[name] = true }
	c.value = *cmp.Or(g.Checkpoint.JSON, new(""))
	if age := g.Checkpoint.StepAgeSeconds; age != nil {
		c.steppedAt = time.Now().Add(-seconds(*age))
	}
	if own := o.lookup(name, *cmp.Or(g.Checkpoint.Continues, new(int64(0)))); own != nil && own.value != c.value {
		c.continueFrom(own)
	}
	if lost := o.lost[name].JSON; lost != nil && *lost == c.value {
		delete(o.lost, name)
	}
	return c
}

// forget drops the checkpoints that neither a handler nor the service needs.
func (o *outbox) forget(s *shareSet) {
	maps.DeleteFunc(o.byName, func(name string, c *checkpoint) bool {
		return s.running[name] == nil && s.listed[name] != c.token && !c.unsettled()
	})
}

// unsavedStopped names the stopped subscriptions whose last checkpoints are unconfirmed, so that their next owners must
// wait.
func (o *outbox) unsavedStopped(s *shareSet) (names []string) {
	for name := range o.unsettled {
		if s.running[name] == nil {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// addToHeartbeat adds checkpoints to a heartbeat: those of stopped handlers, and those that will not be sent in a
// separate request.
func (o *outbox) addToHeartbeat(m *rest.HeartbeatRequest, s *shareSet) {
	names := o.unsavedStopped(s)
	for _, name := range names {
		o.byName[name].flushed = o.byName[name].sequence
	}
	if !time.Now().Before(o.notBefore) {
		calls := o.usesCall()
		names = append(names, o.unsavedRunning(s, func(c *checkpoint) bool { return !calls || !c.urgent() })...)
	}
	if saves := o.selectForRequest(names); saves != nil {
		m.Checkpoints = &saves
		m.Flush = nilIfZero(slices.ContainsFunc(names, func(name string) bool { return o.byName[name].urgent() }))
	}
}

// unsavedRunning names the running subscriptions with unconfirmed checkpoints, starting with those that have waited
// longest.
func (o *outbox) unsavedRunning(s *shareSet, wanted func(*checkpoint) bool) (names []string) {
	for name, c := range o.unsettled {
		if s.running[name] != nil && wanted(c) {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, func(a, b string) int { return o.byName[a].sentAt.Compare(o.byName[b].sentAt) })
	return names
}

// selectForRequest returns the saves that fit into one request, and makes the others urgent.
func (o *outbox) selectForRequest(names []string) (saves []rest.CheckpointSave) {
	room := maxSaveBytes
	for _, name := range names {
		c := o.byName[name]
		save := c.toSave(name)
		if c.step.begun {
			save.Step = c.step.report()
		}
		room -= encodedSize(&save)
		if room < 0 {
			c.flushed = c.sequence
			continue
		}
		c.sentAt = time.Now()
		saves = append(saves, save)
	}
	for _, save := range o.lost {
		room -= encodedSize(&save)
		if room < 0 {
			break
		}
		saves = append(saves, save)
	}
	return saves
}

func encodedSize(save *rest.CheckpointSave) int {
	text, _ := json.Marshal(save) // cannot fail: it has only strings and finite numbers
	return len(text) + 1
}

func (c *checkpoint) toSave(name string) rest.CheckpointSave {
	save := rest.CheckpointSave{Subscription: name, FencingToken: c.token, Sequence: c.sequence}
	if c.hasSaved {
		save.JSON = new(cmp.Or(c.value, "null"))
	}
	if c.hasStepped {
		save.StepAgeSeconds = new(time.Since(c.steppedAt).Seconds())
	}
	return save
}

// applyResponse applies the response to a heartbeat that had checkpoints.
func (o *outbox) applyResponse(w *Worker, reply *rest.HeartbeatReply) {
	if time.Since(o.failedAt) >= callPause {
		o.failedAt = time.Time{}
	}
	o.applyReceipts(w, *cmp.Or(reply.Saved, new([]rest.CheckpointReceipt)), reply.CheckpointWaitSeconds)
}

func (o *outbox) applyReceipts(w *Worker, receipts []rest.CheckpointReceipt, waitSeconds *float64) {
	for _, receipt := range receipts {
		o.receiptAt = time.Now()
		if receipt.Sequence == 0 {
			delete(o.lost, receipt.Subscription)
		}
		if c := o.lookup(receipt.Subscription, receipt.FencingToken); c != nil && receipt.Sequence > c.settled {
			c.applyReceipt(receipt, w.opts.Logger)
		}
	}
	if waitSeconds != nil {
		o.notBefore = time.Now().Add(seconds(*waitSeconds))
	}
	// If urgent checkpoints remain and no request is scheduled, they did not fit or the store did not take them. Send
	// them again.
	if o.pace == 0 && !o.calling && (waitSeconds != nil || o.usesCall()) &&
		len(o.unsavedRunning(w.shares, (*checkpoint).urgent)) > 0 {
		o.pace = atOnce
	}
	o.schedule(w)
}

func (c *checkpoint) applyReceipt(receipt rest.CheckpointReceipt, log *slog.Logger) {
	refusal := *cmp.Or(receipt.Refused, new(""))
	if refusal != "" && refusal != c.refusal {
		log.Warn("checkpoint not stored", "subscription", receipt.Subscription, "reason", refusal)
	}
	c.refusal = refusal
	c.settled = receipt.Sequence
	close(c.answered)
	c.answered = make(chan struct{})
}
