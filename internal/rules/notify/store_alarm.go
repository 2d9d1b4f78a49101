package notify

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// NoteFill raises or ends the alarm of a store that fills up.
func NoteFill(d *state.Draft, f model.Fill) {
	switch raised := d.StoreAlarms.Filling() != nil; {
	case !raised && f.Percent() >= model.FillingPercent:
		d.PutStoreAlarm(&state.StoreAlarm{Since: d.Now.UTC(), Reason: f.Warning()})
		d.Emit(model.EventStoreFilling, model.EventData{Reason: f.Warning()})
	case raised && !f.Unknown && f.Percent() < model.RoomyPercent:
		d.PutStoreAlarm(nil)
		d.Emit(model.EventStoreFillingEnded, model.EventData{})
	}
}

func storeAlarm() Alarm {
	return Alarm{
		Raised: model.EventStoreFilling, Ended: model.EventStoreFillingEnded,
		Resolved: "the store of coordsvc has room again",
		Open:     func(s *state.State, _ string) int { return s.StoreAlarms.Len() },
		lasts:    func(s *state.State, _ *model.Event, _ string) bool { return s.StoreAlarms.Filling() != nil },
	}
}
