package audit

import (
	"cmp"
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// objectKey identifies something that an operator can change.
type objectKey struct{ kind, group, name string }

// fields are what the audit shows of an object. A command that changes none of them is not audited.
type fields map[string]any

// redacted is a secret field. The audit compares the real value to detect a change, but stores only the text in shown.
type redacted struct{ value, shown string }

// MarshalJSON implements json.Marshaler.
func (h redacted) MarshalJSON() ([]byte, error) { return json.Marshal(h.shown) }

func redact(secret string) any {
	if secret == "" {
		return nil
	}
	return redacted{secret, "[redacted]"}
}

// describe returns the key and the audited fields of a record. It returns no fields for nil, and for internal records.
func describe(record any) (objectKey, fields) {
	if reflect.ValueOf(record).IsNil() {
		return objectKey{}, nil
	}
	key, all := allFields(record)
	for name, value := range all {
		if isUnset(value) {
			delete(all, name)
		}
	}
	return key, all
}

func isUnset(value any) bool {
	list, isList := value.([]string)
	return isList && len(list) == 0 || value == nil || value == "" || value == time.Time{}
}

func allFields(record any) (objectKey, fields) {
	switch r := record.(type) {
	case *state.Workload:
		return objectKey{"workload", r.Group, r.Group}, workloadFields(r)
	case *state.Member:
		return objectKey{"member", r.Group, r.Subscription}, fields{"config": r.Config}
	case *state.Checkpoint:
		return objectKey{"checkpoint", r.Group, r.Subscription}, fields{"value": r.Value}
	case *state.CheckpointAlarm:
		if r.End == "accepted" {
			return objectKey{"checkpoint", r.Group, r.Subscription}, fields{"accepted": true}
		}
	case *state.Placement:
		return objectKey{"subscription", r.Group, r.Subscription}, placementFields(r)
	case *state.Peer:
		return objectKey{"peer", r.Group, r.ID}, peerFields(r)
	case *state.Job:
		return objectKey{"job", r.Group, r.Subscription},
			fields{"period": r.Within.String(), "trouble": string(r.Trouble), "dismiss_reason": r.DismissReason}
	case *state.Directive:
		return objectKey{"directive", r.Group, r.ID},
			fields{"type": r.Type, "reason": r.Reason, "expires_at": r.ExpiresAt}
	case *state.Claim:
		return objectKey{"claim", r.Group, r.Subscription},
			fields{"id": r.ID, "holder": r.Holder, "state": r.State, "fencing_token": r.Token}
	case *state.Assignment:
		return objectKey{"assignment", r.Group, r.ID},
			fields{"target_instance_id": r.Target, "subscriptions": r.Subscriptions, "state": r.Word()}
	case *state.Plan:
		return objectKey{"plan", r.Group, r.ID}, fields{"strategy": r.Strategy, "applied_at": r.AppliedAt}
	case *state.Election:
		return objectKey{"election", r.Group, r.Name},
			fields{"identity": r.Identity, "epoch": r.Epoch, "state": r.State, "ttl_seconds": r.TTL.Seconds()}
	case *state.Silence:
		return objectKey{"silence", r.Group, r.ID},
			fields{"instance_id": r.InstanceID, "subscription": r.Subscription, "reason": r.Reason, "until": r.End()}
	case *state.Webhook:
		return objectKey{"webhook", r.Owner(), r.ID}, webhookFields(r)
	case *state.Stall:
		if r.Reason != "" {
			return objectKey{"stall", r.Group, r.Subscription}, fields{"reason": string(r.Reason)}
		}
	case *state.Incident:
		if ack := r.Acknowledgement; ack != nil {
			return objectKey{"incident", r.Group, r.ID}, fields{"acknowledged_at": ack.At, "note": ack.Note}
		}
	case *state.Delivery:
		return objectKey{"delivery", "", r.ID}, deliveryFields(r)
	case *state.Credential:
		return objectKey{r.Kind, "", r.Name}, credentialFields(r)
	}
	return objectKey{}, nil
}

func workloadFields(w *state.Workload) fields {
	f := fields{"subscriptions": w.Subscriptions, "source": w.Source, "applied_by": string(w.AppliedBy)}
	for name, period := range w.Jobs {
		f["jobs."+name] = period.String()
	}
	for _, setting := range model.WorkloadSettings() {
		value := setting.Value(&w.Workload)
		switch d := value.(type) {
		case time.Duration:
			value = d.Seconds()
		case *time.Duration:
			value = ""
			if d != nil {
				value = d.String() // as text, because the audit leaves out a 0, which turns the check off
			}
		case *int:
			value = ""
			if d != nil {
				value = strconv.Itoa(*d)
			}
		}
		f[setting.APIKey()] = value
	}
	return f
}

func placementFields(x *state.Placement) fields {
	f := fields{
		"phase": x.Phase, "owner": x.Owner.ID, "next": x.Next, "pinned_to": x.PinnedTo, "paused": x.Pause != nil,
		"retry_at": x.NotBefore, "resting": x.Resting, "bad_runs": len(x.BadRuns),
	}
	if x.ExtraStep != 0 {
		f["extra_step"] = x.ExtraStep
	}
	if x.Pause != nil {
		f["pause_reason"] = x.Pause.Reason
		f["paused_until"] = x.Pause.Until
	}
	return f
}

func peerFields(p *state.Peer) fields {
	f := fields{"status": p.Status, "cordoned": p.Cordon != nil}
	if p.Cordon != nil {
		f["cordon_reason"] = p.Cordon.Reason
	}
	if p.Drain != nil {
		f["intent"] = p.Drain.Intent
		f["deadline"] = p.Drain.Deadline
	}
	return f
}

// endedOrphans returns a revision for each open orphan that the change of a peer's record ends. p may be nil.
func endedOrphans(old, p *state.Peer) (ended []*revision) {
	for was := range old.Episode.Open() {
		after := fields{"state": "forgotten"}
		if p != nil {
			is := p.Episode.Find(was.Subscription)
			if is == nil || is.State != model.OrphanResolved {
				continue
			}
			after["state"] = string(is.Resolution)
			if is.Reason != "" {
				after["reason"] = is.Reason
			}
		}
		ended = append(ended, &revision{
			objectKey: objectKey{"orphan", old.Group, was.Subscription}, before: fields{"state": "open"}, after: after,
		})
	}
	return ended
}

// labelOf returns what people know a record by, if its name in the audit is only an id. The record may be nil.
func labelOf(webhooks *state.Webhooks, record any) string {
	if reflect.ValueOf(record).IsNil() {
		return ""
	}
	switch r := record.(type) {
	case *state.Webhook:
		return cmp.Or(r.Name, notify.PublicURL(r))
	case *state.Delivery:
		return string(r.EventType) + " to " + labelOf(webhooks, webhooks.Get(r.WebhookID))
	case *state.Assignment:
		return "of " + firstNames(r.Subscriptions) + " to " + r.Target
	case *state.Silence:
		return "of " + strings.Join(strings.Fields(r.Group+" "+r.InstanceID+" "+r.Subscription), ", ")
	case *state.Incident:
		return strings.TrimSuffix(r.ID+" of "+firstNames(r.Subscriptions), " of ")
	}
	return ""
}

func firstNames(names []string) string {
	const shown = 3
	if len(names) > shown {
		return strings.Join(names[:shown], ", ") + " and others"
	}
	return strings.Join(names, ", ")
}

func webhookFields(w *state.Webhook) fields {
	if w.Deleted {
		return nil
	}
	f := fields{
		"url": redacted{w.URL, notify.PublicURL(w)}, "format": string(w.Format), "name": w.Name, "source": w.Source,
		"event_types": w.EventTypes, "groups": w.Groups, "description": w.Description, "enabled": w.Enabled,
		"secret": redact(w.Secret), "routing_key": redact(w.RoutingKey), "old_secret_expires_at": w.OldSecretUntil,
	}
	if !w.Enabled && w.InUse() {
		f["disabled_by_service"] = true
	}
	if w.AppliedBy != "" {
		f["applied_by"] = string(w.AppliedBy)
	}
	if len(w.GroupPatterns) > 0 {
		f["group_patterns"] = w.GroupPatterns
	}
	if w.Template != "" {
		f["template"] = redact(w.Template)
	}
	if w.RemindEvery > 0 {
		f["remind_every_seconds"] = w.RemindEvery.Seconds()
	}
	if w.Concurrency > 0 {
		f["concurrency"] = w.Concurrency
	}
	for name, value := range w.Headers {
		f["headers."+name] = redact(value)
	}
	return f
}

func deliveryFields(r *state.Delivery) fields {
	if !r.Manual && r.AttemptCount == 0 { // a full queue refused one of the command's events
		return nil
	}
	return fields{"webhook_id": r.WebhookID, "status": r.Status(), "next_attempt_at": r.NextAttemptAt}
}

func credentialFields(c *state.Credential) fields {
	f := fields{
		"name": c.Name, "scope": c.Scope, "groups": c.Groups, "instances": c.Instances, "rate_limit": c.RateLimit,
		"created_at": c.CreatedAt, "expires_at": c.ExpiresAt, "secret": redact(c.Fingerprint),
		"group_patterns": c.GroupPatterns, "claims": c.Claims,
	}
	if c.TrustsEmail {
		f["trust_email"] = true
	}
	if c.BindToPod {
		f["bind_to_pod"] = true
	}
	return f
}
