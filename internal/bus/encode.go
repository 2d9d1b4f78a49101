package bus

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

// EncodeHeartbeat encodes a validated heartbeat. It omits the keys that the sender omitted.
func EncodeHeartbeat(h model.Heartbeat) []byte {
	return encodeJSON(&wire.Heartbeat{
		InstanceID:    &h.InstanceID,
		Timestamp:     new(wire.FormatTimestamp(h.Timestamp)),
		Group:         groupUnlessDefault(h.Group),
		IsLeader:      h.IsLeader,
		LoadFactor:    h.LoadFactor,
		Incarnation:   h.Incarnation,
		Labels:        h.Labels,
		Subscriptions: listIf(h.HasSubscriptions, h.Subscriptions),
		Pending:       listIf(h.HasPending, h.Pending),
		InFlightCount: valueIf(h.HasInFlight || h.InFlightCount != 0, h.InFlightCount),
		Progress:      valueIf(h.HasProgress, h.Progress),
		Messages:      h.Messages,
		Transient:     h.Transient,
		NextRunWithin: h.NextRunWithin.Seconds(),
		Replacement:   h.Replacement,
	})
}

// EncodeShutdown encodes a validated shutdown notification. The bus format has only a deadline, so a timeout is
// converted to one.
func EncodeShutdown(n model.Shutdown) []byte {
	if n.HasDrainTimeout {
		n.ExpectedCompletionAt = n.InitiatedAt.Add(n.DrainTimeout)
	}
	if len(n.Metadata) == 0 {
		n.Metadata = []byte("{}")
	}
	return encodeJSON(&shutdownJSON{
		InstanceID: &n.InstanceID, Intent: &n.Intent, InitiatedAt: new(wire.FormatTimestamp(n.InitiatedAt)),
		ExpectedCompletionAt: new(wire.FormatTimestamp(n.ExpectedCompletionAt)), InFlightCount: &n.InFlightCount,
		Subscriptions: listIf(n.HasSubscriptions, n.Subscriptions), Metadata: n.Metadata,
		Group: groupUnlessDefault(n.Group), Incarnation: n.Incarnation, Finished: n.Finished, Transient: n.Transient,
		NextRunWithin: n.NextRunWithin.Seconds(),
	})
}

// EncodeAssignment encodes a validated work assignment.
func EncodeAssignment(a model.Assignment) []byte {
	form := assignmentJSON{
		TargetInstanceID: &a.TargetInstanceID,
		Subscriptions:    a.Subscriptions,
		SourceInstanceID: &a.SourceInstanceID,
		AssignedAt:       new(wire.FormatTimestamp(a.AssignedAt)),
		Priority:         a.Priority,
		ID:               a.ID,
		Group:            groupUnlessDefault(a.Group),
	}
	if a.List == nil {
		return encodeJSON(&form)
	}
	list := workListJSON{
		assignmentJSON: form, TargetIncarnation: a.TargetIncarnation, Revision: a.List.Revision,
		WhenCutOff: model.WhenCutOff(a.List.StopWhenCutOff),
	}
	list.Serve = grantsJSON(a.List.Grants)
	list.Prepare = grantsJSON(a.List.Prepare)
	return encodeJSON(&list)
}

func grantsJSON(grants []model.Grant) (forms []grantJSON) {
	for _, g := range grants {
		form := grantJSON{Subscription: g.Subscription, FencingToken: g.Token}
		if g.Config != "" {
			form.Config = jsontext.Value(g.Config)
		}
		forms = append(forms, form)
	}
	return forms
}

var encoding = json.JoinOptions( //nolint:gochecknoglobals // constant; it caches lookups
	json.Deterministic(true), json.WithMarshalers(json.MarshalFunc(pythonFloat)),
	jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true), jsontext.PreserveRawStrings(true),
)

func encodeJSON(form any) []byte {
	text, err := json.Marshal(form, encoding)
	if err != nil {
		panic(err) // cannot happen: a validated message has finite numbers and valid metadata
	}
	return text
}

// pythonFloat writes 1.0 and not 1, which Python would read as an int.
func pythonFloat(f float64) ([]byte, error) {
	text, err := json.Marshal(f)
	if !bytes.ContainsAny(text, ".e") {
		text = append(text, ".0"...)
	}
	return text, err
}

// groupUnlessDefault returns nil for the default group, so that the message has exactly the keys that eventsource-py
// knows.
func groupUnlessDefault(group string) *string {
	return valueIf(group != "" && group != model.DefaultGroup, group)
}

func valueIf[T any](present bool, value T) *T {
	if present {
		return &value
	}
	return nil
}

func listIf(present bool, list []string) []string {
	if present || len(list) > 0 {
		return append([]string{}, list...)
	}
	return nil
}
