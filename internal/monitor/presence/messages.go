package presence

import (
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

const (
	// MessageWindow is how far back the messages of a subscription are added up.
	MessageWindow = 5 * time.Minute
	// batchEvery limits the batches of a worker that sends heartbeats very often.
	batchEvery = 2 * time.Second
	// sendersKept limits the processes of a group whose counts are kept after they have gone silent.
	sendersKept = 1000
)

// Batch has the messages that a process has finished between two heartbeats.
type Batch struct {
	model.MessageCounts

	At time.Time
}

// Sender is a process that counts its messages. Its slices are replaced and never changed, so a copy stays valid.
type Sender struct {
	model.Process

	Version string
	// Subscriptions is the last list in its heartbeats that was not empty.
	Subscriptions []string
	// Batches has those of the MessageWindow, and older ones up to model.EnoughMessages, the oldest first.
	Batches []Batch

	totals  model.MessageCounts
	heardAt time.Time
}

// Messages keeps the recent messages of each process that counts them. It is safe for concurrent use.
type Messages struct {
	mu      sync.Mutex
	byGroup map[string]map[model.Process]*Sender
}

// Reset drops all counts. Call it when this replica becomes the leader.
func (m *Messages) Reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.byGroup = nil
}

// Record adds the messages since a process's last heartbeat. If this is its first, isNew says whether the process has
// only just started. Otherwise its totals are of unknown age, as after a failover, and only serve as the baseline.
func (m *Messages) Record(now time.Time, hb *model.Heartbeat, isNew bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s, isKnown := m.senderOf(hb)
	added := model.MessageCounts{
		Succeeded: hb.Messages.Succeeded - s.totals.Succeeded, Failed: hb.Messages.Failed - s.totals.Failed,
	}
	if added.Succeeded < 0 || added.Failed < 0 { // the program has restarted under the same incarnation
		added = *hb.Messages
	}
	s.totals, s.heardAt = *hb.Messages, now
	if version := hb.Labels[model.VersionLabel]; version != s.Version {
		s.Version, s.Batches = version, nil
	}
	if len(hb.Subscriptions) > 0 {
		s.Subscriptions = hb.Subscriptions
	}
	if added.Total() > 0 && (isKnown || isNew) {
		s.add(Batch{added, now})
	}
}

func (m *Messages) senderOf(hb *model.Heartbeat) (_ *Sender, isKnown bool) {
	process := model.Process{ID: hb.InstanceID, Incarnation: hb.Incarnation}
	if s := m.byGroup[hb.Group][process]; s != nil {
		return s, true
	}
	if m.byGroup == nil {
		m.byGroup = map[string]map[model.Process]*Sender{}
	}
	if m.byGroup[hb.Group] == nil {
		m.byGroup[hb.Group] = map[model.Process]*Sender{}
	}
	s := &Sender{Process: process}
	m.byGroup[hb.Group][process] = s
	return s, false
}

func (s *Sender) add(b Batch) {
	kept := s.Batches
	if n := len(kept); n > 0 && b.At.Sub(kept[n-1].At) < batchEvery {
		kept, b = kept[:n-1], Batch{b.Plus(kept[n-1].MessageCounts), kept[n-1].At}
	}
	first, total := len(kept), b.Total()
	for first > 0 && (total < model.EnoughMessages || b.At.Sub(kept[first-1].At) < MessageWindow) {
		first--
		total += kept[first].Total()
	}
	s.Batches = append(slices.Clone(kept[first:]), b)
}

// Senders returns a copy of each group's processes. It forgets those that have been silent for the MessageWindow.
func (m *Messages) Senders(now time.Time) map[string][]Sender {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := make(map[string][]Sender, len(m.byGroup))
	for group, senders := range m.byGroup {
		keptFor := MessageWindow
		if len(senders) > sendersKept { // its workers come and go
			keptFor = time.Minute
		}
		maps.DeleteFunc(senders, func(_ model.Process, s *Sender) bool { return now.Sub(s.heardAt) > keptFor })
		if len(senders) == 0 {
			delete(m.byGroup, group)
			continue
		}
		copies := make([]Sender, 0, len(senders))
		for _, s := range senders {
			copies = append(copies, *s)
		}
		all[group] = copies
	}
	return all
}

// Recent adds up the messages of some processes since a time, or their last model.EnoughMessages if that is more. It
// ignores those up to notBefore.
func Recent(senders []*Sender, since, notBefore time.Time) (sum model.MessageCounts) {
	var older []Batch
	for _, s := range senders {
		for _, b := range s.Batches {
			switch {
			case !b.At.After(notBefore):
			case b.At.After(since):
				sum = sum.Plus(b.MessageCounts)
			default:
				older = append(older, b)
			}
		}
	}
	if sum.Total() >= model.EnoughMessages {
		return sum
	}
	slices.SortFunc(older, newestFirst)
	for _, b := range older {
		missing := model.EnoughMessages - sum.Total()
		if b.Total() >= missing { // a large batch must not outweigh the newer messages
			failed := int64(math.Round(b.FailedShare() * float64(missing)))
			return sum.Plus(model.MessageCounts{Succeeded: missing - failed, Failed: failed})
		}
		sum = sum.Plus(b.MessageCounts)
	}
	return sum
}

// FailSince returns when the messages of some processes began to fail, or now if they don't.
func FailSince(senders []*Sender, now time.Time) time.Time {
	return turnedAt(senders, now, func(b *Batch) int64 { return b.Failed - b.Succeeded })
}

// SucceedSince returns when the messages of some processes began to succeed again, or now if they don't.
func SucceedSince(senders []*Sender, now time.Time) time.Time {
	return turnedAt(senders, now, func(b *Batch) int64 { return b.Succeeded - b.Failed })
}

// turnedAt returns the time since which one result has its largest lead over the other. Single messages with the other
// result don't move that time.
func turnedAt(senders []*Sender, now time.Time, leadIn func(*Batch) int64) time.Time {
	var batches []Batch
	for _, s := range senders {
		batches = append(batches, s.Batches...)
	}
	slices.SortFunc(batches, newestFirst)
	turn := now
	var lead, largest int64
	for i := range batches {
		lead += leadIn(&batches[i])
		if lead > largest {
			turn, largest = batches[i].At, lead
		}
	}
	return turn
}

func newestFirst(a, b Batch) int { return b.At.Compare(a.At) }
