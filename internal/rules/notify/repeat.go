package notify

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Repeat sends an event again, without adding it to the journal. Call it after the ledger entry's last event, because
// the repeat is sorted behind those.
//
// A webhook gets nothing while an earlier call about the same work is waiting, or while its queue is full. Slack and
// Teams get nothing either, because they start no work, and have reminders of their own.
func (r Rules) Repeat(d *state.Draft, t model.EventType, data model.EventData) {
	e, eventKey := d.TransientEvent(t, data)
	for id, w := range d.Webhooks.All() {
		if w.Format == state.FormatSlack || w.Format == state.FormatTeams || !wantsEvent(&d.State, w, e) {
			continue
		}
		call := NewDelivery(d.Now, id, e, encode(e), eventKey)
		earlier, _ := Predecessors(&d.State, call)
		if len(earlier) == 0 && r.makeRoomInQueue(d, id, state.RankRoutine) {
			d.PutDelivery(call)
		}
	}
}
