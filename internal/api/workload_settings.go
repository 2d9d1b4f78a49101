package api

import (
	"encoding/json"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

// The generated types have a field for each setting. These functions reach those fields by their JSON keys, so that a
// new setting needs no code here.

// readSettings copies the settings that a request has to a workload.
func readSettings(request apigen.WorkloadRequest, w *model.Workload, wrong *wire.Fields) {
	request.Subscriptions = nil
	var given map[string]any
	text, _ := json.Marshal(request) // it was decoded from JSON
	_ = json.Unmarshal(text, &given)
	for _, s := range model.WorkloadSettings() {
		value := given[s.APIKey()]
		if number, is := value.(float64); is && s.IsDuration() {
			value = wire.Duration(number)
		} else if is {
			value = int(number)
		}
		// For a switch that the service's configuration has too, false is the same as no value.
		if on, isSwitch := value.(bool); value == nil || isSwitch && !on && s.Service != nil {
			continue
		}
		if problem := s.Set(w, value); problem != "" {
			wrong.Add("/"+s.APIKey(), problem)
		}
	}
}

// withSettings returns a body with the settings of a workload. It leaves out an empty text, and what is not set.
func withSettings[T apigen.Workload | apigen.WorkloadRequest](body T, w *model.Workload) T {
	values := map[string]any{}
	for _, s := range model.WorkloadSettings() {
		if d, is := s.DurationIn(w); is {
			values[s.APIKey()] = d.Seconds()
		} else if value := s.Value(w); !s.IsUnset(w) && value != "" {
			values[s.APIKey()] = value
		}
	}
	text, _ := json.Marshal(values) // it has only booleans, strings and finite numbers
	_ = json.Unmarshal(text, &body) // the contract has the same types
	return body
}
