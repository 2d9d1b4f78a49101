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

// maxSaveBytes is how much of a heartbeat its checkpoints may take. The rest follows at once.
const maxSaveBytes = 256 << 10

// outbox sends the checkpoints of a worker's grants, until the service has answered them. The worker's lock guards it.
type outbox struct {
	byName map[string]*checkpoint
	// notBefore is the end of the wait that the service has asked for.
	notBefore time.Time
	timer     *time.Timer
	// ignored is true if the service has been rolled back to a version without checkpoints.
	ignored    bool
	heartbeats int64
}

// of returns the checkpoint of a grant, or nil.
func (o *outbox) of(name string, token int64) *checkpoint {
	if c := o.byName[name]; c != nil && c.token == token {
		return c
	}
	return nil
}

// adopt takes the checkpoints of new grants. Under a known token, this process has the newest value itself.
func (o *outbox) adopt(grants []rest.Grant) {
	for _, g := range grants {
		if g.Checkpoint == nil || o.of(g.Subscription, g.FencingToken) != nil {
			continue
		}
		c := &checkpoint{token: g.FencingToken, answered: make(chan struct{})}
		c.value = *cmp.Or(g.Checkpoint.JSON, new(""))
		if age := g.Checkpoint.StepAgeSeconds; age != nil {
			c.steppedAt = time.Now().Add(-seconds(*age))
		}
		o.byName[g.Subscription] = c
	}
}

// forget drops the checkpoints that neither a handler nor the service needs.
func (o *outbox) forget(s *shares) {
	maps.DeleteFunc(o.byName, func(name string, c *checkpoint) bool {
		return s.running[name] == nil && s.listed[name] != c.token && (!c.unsettled() || o.ignored)
	})
}

// holding names the stopped subscriptions whose next owners must wait for their last checkpoints.
func (o *outbox) holding(s *shares) (names []string) {
	for name, c := range o.byName {
		if c.unsettled() && !o.ignored && s.running[name] == nil {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// describe adds the unsettled checkpoints: those of stopped handlers first, then those that have waited longest.
func (o *outbox) describe(m *rest.HeartbeatRequest, s *shares) {
	var names []string
	if !time.Now().Before(o.notBefore) {
		for name, c := range o.byName {
			if c.unsettled() && s.running[name] != nil {
				names = append(names, name)
			}
		}
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Compare(o.byName[a].sentIn, o.byName[b].sentIn) })
	o.heartbeats++
	var saves []rest.CheckpointSave
	room := maxSaveBytes
	for _, name := range append(o.holding(s), names...) {
		c := o.byName[name]
		save := c.message(name)
		text, _ := json.Marshal(save) // it has only texts and finite numbers
		room -= len(text) + 1
		if room < 0 || s.running[name] == nil {
			c.flushed = c.sequence
		}
		if c.flushed > c.settled {
			m.Flush = new(true)
		}
		if room >= 0 {
			c.sentIn = o.heartbeats
			saves = append(saves, save)
			m.Checkpoints = &saves
		}
	}
}

func (c *checkpoint) message(name string) rest.CheckpointSave {
	save := rest.CheckpointSave{Subscription: name, FencingToken: c.token, Sequence: c.sequence}
	if c.hasSaved {
		save.JSON = new(cmp.Or(c.value, "null"))
	}
	if c.hasStepped {
		save.StepAgeSeconds = new(time.Since(c.steppedAt).Seconds())
	}
	return save
}

// settle applies the answer to a heartbeat that had checkpoints.
func (o *outbox) settle(w *Worker, reply *rest.HeartbeatReply) {
	if reply.Saved == nil && !o.ignored {
		w.opts.Logger.Warn("this version of coordsvc keeps no checkpoints; upgrade the service")
	}
	o.ignored = reply.Saved == nil
	for _, receipt := range *cmp.Or(reply.Saved, new([]rest.CheckpointReceipt)) {
		if c := o.of(receipt.Subscription, receipt.FencingToken); c != nil && receipt.Sequence > c.settled {
			c.settle(receipt, w.opts.Logger)
		}
	}
	if reply.CheckpointWaitSeconds == nil {
		return
	}
	o.notBefore = time.Now().Add(seconds(*reply.CheckpointWaitSeconds))
	for _, c := range o.byName {
		if c.flushed > c.settled {
			o.hurry(w)
			return
		}
	}
}

func (c *checkpoint) settle(receipt rest.CheckpointReceipt, log *slog.Logger) {
	refusal := *cmp.Or(receipt.Refused, new(""))
	if refusal != "" && refusal != c.refusal {
		log.Warn("checkpoint not stored", "subscription", receipt.Subscription, "reason", refusal)
	}
	c.refusal = refusal
	c.settled = receipt.Sequence
	close(c.answered)
	c.answered = make(chan struct{})
}

// hurry asks for a heartbeat as soon as it may have checkpoints.
func (o *outbox) hurry(w *Worker) {
	if o.timer != nil {
		o.timer.Stop()
	}
	o.timer = time.AfterFunc(time.Until(o.notBefore), w.hurry)
}
