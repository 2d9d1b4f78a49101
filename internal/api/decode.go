package api

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model"
)

// decode reads data into one of the generated request bodies. Heartbeats have functions of their own.
func (r *reader) decode(data []byte, into any) error {
	r.reset(data)
	switch b := into.(type) {
	case *apigen.ShutdownRequest:
		r.shutdown(b)
	case *apigen.NodeTermination:
		r.nodeTermination(b)
	case *apigen.ClaimRequest:
		r.claim(b)
	case *apigen.AssignmentRequest:
		r.assignment(b)
	case *apigen.PlanRequest:
		r.plan(b)
	case *apigen.AcquireRequest:
		r.acquire(b)
	case *apigen.TermRequest:
		r.term(b)
	case *apigen.DismissRequest:
		r.dismissal(b)
	case *apigen.DirectiveRequest:
		r.directive(b)
	case *apigen.SilenceRequest:
		r.silence(b)
	case *apigen.WebhookRequest:
		r.webhook(b)
	case *apigen.WebhookPatch:
		r.webhookPatch(b)
	case *apigen.RotateSecretRequest:
		r.rotation(b)
	default:
		return fmt.Errorf("no decoder for a body of type %T", into)
	}
	return r.end()
}

func (r *reader) shutdown(b *apigen.ShutdownRequest) {
	r.fields(func(name []byte) {
		switch string(name) {
		case "instance_id":
			b.InstanceID, _ = r.text()
		case "intent":
			text, _ := r.text()
			b.Intent = apigen.Intent(text)
		case "expected_completion_at":
			set(&b.ExpectedCompletionAt, r.text)
		case "drain_timeout_seconds":
			set(&b.DrainTimeoutSeconds, r.float)
		case "initiated_at":
			set(&b.InitiatedAt, r.text)
		case "subscriptions":
			set(&b.Subscriptions, r.texts)
		case "in_flight_count":
			set(&b.InFlightCount, r.integer)
		case "finished":
			set(&b.Finished, r.boolean)
		case "metadata":
			set(&b.Metadata, r.compact)
		case "group":
			set(&b.Group, r.text)
		case "incarnation":
			set(&b.Incarnation, r.text)
		default:
			r.skip()
		}
	})
}

func (r *reader) nodeTermination(b *apigen.NodeTermination) {
	r.fields(func(name []byte) {
		switch string(name) {
		case "kind":
			text, _ := r.text()
			b.Kind = apigen.NodeTerminationKind(text)
		case "node_name":
			b.NodeName, _ = r.text()
		case "event_id":
			set(&b.EventID, r.text)
		case "ec2_instance_id":
			set(&b.Ec2InstanceID, r.text)
		case "start_time":
			set(&b.StartTime, r.text)
		case "group":
			set(&b.Group, r.text)
		default:
			r.skip()
		}
	})
}

func (r *reader) claim(b *apigen.ClaimRequest) {
	r.fields(func(name []byte) {
		switch string(name) {
		case "subscription":
			b.Subscription, _ = r.text()
		case "instance_id":
			b.InstanceID, _ = r.text()
		case "group":
			set(&b.Group, r.text)
		default:
			r.skip()
		}
	})
}

func (r *reader) assignment(b *apigen.AssignmentRequest) {
	r.fields(func(name []byte) {
		switch string(name) {
		case "target_instance_id":
			b.TargetInstanceID, _ = r.text()
		case "subscriptions":
			b.Subscriptions, _ = r.texts()
		case "source_instance_id":
			set(&b.SourceInstanceID, r.text)
		case "assigned_at":
			set(&b.AssignedAt, r.text)
		case "priority":
			set(&b.Priority, r.integer)
		case "group":
			set(&b.Group, r.text)
		default:
			r.skip()
		}
	})
}

func (r *reader) plan(b *apigen.PlanRequest) {
	r.fields(func(name []byte) {
		switch string(name) {
		case "group":
			set(&b.Group, r.text)
		case "strategy":
			set(&b.Strategy, func() (apigen.PlanStrategy, bool) {
				text, ok := r.text()
				return apigen.PlanStrategy(text), ok
			})
		default:
			r.skip()
		}
	})
}

func (r *reader) acquire(b *apigen.AcquireRequest) {
	r.fields(func(name []byte) {
		switch string(name) {
		case "identity":
			b.Identity, _ = r.text()
		case "group":
			set(&b.Group, r.text)
		case "ttl_seconds":
			b.TTLSeconds, _ = r.float()
		default:
			r.skip()
		}
	})
}

func (r *reader) term(b *apigen.TermRequest) {
	b.Epoch = -1 // a missing epoch must not read as 0, which releases any term
	r.fields(func(name []byte) {
		switch string(name) {
		case "identity":
			b.Identity, _ = r.text()
		case "group":
			set(&b.Group, r.text)
		case "epoch":
			b.Epoch, _ = r.integer()
		default:
			r.skip()
		}
	})
}

func (r *reader) dismissal(b *apigen.DismissRequest) {
	r.fields(func(name []byte) {
		switch string(name) {
		case "reason":
			set(&b.Reason, r.text)
		default:
			r.skip()
		}
	})
}

func (r *reader) directive(b *apigen.DirectiveRequest) {
	r.fields(func(name []byte) {
		switch string(name) {
		case "type":
			text, _ := r.text()
			b.Type = apigen.DirectiveType(text)
		case "reason":
			set(&b.Reason, r.text)
		default:
			r.skip()
		}
	})
}

func (r *reader) webhook(b *apigen.WebhookRequest) {
	r.fields(func(name []byte) {
		switch string(name) {
		case "url":
			b.URL, _ = r.text()
		case "event_types":
			set(&b.EventTypes, r.texts)
		case "groups":
			set(&b.Groups, r.texts)
		case "enabled":
			set(&b.Enabled, r.boolean)
		case "secret":
			set(&b.Secret, r.text)
		case "headers":
			set(&b.Headers, r.textMap)
		case "description":
			set(&b.Description, r.text)
		default:
			r.skip()
		}
	})
}

func (r *reader) webhookPatch(b *apigen.WebhookPatch) {
	r.fields(func(name []byte) {
		switch string(name) {
		case "url":
			set(&b.URL, r.text)
		case "event_types":
			set(&b.EventTypes, r.texts)
		case "groups":
			set(&b.Groups, r.texts)
		case "enabled":
			set(&b.Enabled, r.boolean)
		case "headers":
			set(&b.Headers, r.textMap)
		case "description":
			set(&b.Description, r.text)
		default:
			r.skip()
		}
	})
}

func (r *reader) rotation(b *apigen.RotateSecretRequest) {
	r.fields(func(name []byte) {
		switch string(name) {
		case "secret":
			set(&b.Secret, r.text)
		case "overlap_seconds":
			set(&b.OverlapSeconds, r.float)
		default:
			r.skip()
		}
	})
}

// fields calls read with the cursor at each value of an object that is not null.
func (r *reader) fields(read func(name []byte)) {
	if !r.object() {
		return
	}
	for r.next() {
		if !r.absent() {
			read(r.name())
		}
	}
}

// set points to at what read finds, if that has the right type.
func set[T any](to **T, read func() (T, bool)) {
	if value, ok := read(); ok {
		*to = &value
	}
}

// texts reads an array of strings; never nil when there is one.
func (r *reader) texts() ([]string, bool) {
	if !r.array("strings") {
		return nil, false
	}
	values := make([]string, 0, 4)
	for r.element() {
		if value, ok := r.text(); ok {
			values = append(values, value)
		}
	}
	return model.FoldDuplicates(values), r.broken == nil
}

// textMap reads an object of strings; never nil when there is one.
func (r *reader) textMap() (map[string]string, bool) {
	if !r.object() {
		return nil, false
	}
	values := map[string]string{}
	for r.next() {
		name := string(r.name())
		if value, ok := r.text(); ok {
			values[name] = value
		}
	}
	return values, r.broken == nil
}

// compact reads any object and keeps a copy of its text without white space.
func (r *reader) compact() (json.RawMessage, bool) {
	raw, ok := r.raw()
	if !ok {
		return nil, false
	}
	var b bytes.Buffer
	if err := json.Compact(&b, raw); err != nil {
		r.fault("is not JSON")
		return nil, false
	}
	return b.Bytes(), true
}
