package api

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

// appendHeartbeatReply is equivalent to json.Marshal(heartbeatReply(reply)), but several times as fast for the usual
// reply.
func appendHeartbeatReply(dst []byte, reply *coordinator.HeartbeatReply) ([]byte, error) {
	if !canUseFastEncoding(reply) {
		return appendAnyReply(dst, reply)
	}
	dst = append(dst, `{"assignments":[],"claims":[],"directives":[]`...)
	if reply.DisconnectTimeout > 0 {
		dst = appendSeconds(dst, `,"disconnect_timeout_seconds":`, reply.DisconnectTimeout)
	}
	if reply.ETag != "" {
		dst = appendText(dst, `,"etag":`, reply.ETag)
	}
	dst = appendSeconds(dst, `,"heartbeat_timeout_seconds":`, reply.HeartbeatTimeout)
	if reply.Leader == "" {
		dst = append(dst, `,"leader":null`...)
	} else {
		dst = appendText(dst, `,"leader":`, reply.Leader)
	}
	if reply.Lifeline {
		dst = append(dst, `,"lifeline":true`...)
	}
	dst = appendSeconds(dst, `,"next_heartbeat_seconds":`, reply.NextHeartbeat)
	dst = appendText(dst, `,"outcome":`, string(reply.Outcome))
	dst = append(dst, `,"received_at":"`...)
	dst = responseTime(reply.ReceivedAt).AppendFormat(dst, time.RFC3339Nano)
	dst = append(dst, '"')
	if reply.List != nil {
		dst = appendList(dst, reply.List)
	} else if reply.Revision != 0 {
		dst = appendRevision(dst, reply.Revision)
	}
	dst = appendText(dst, `,"status":`, string(reply.Status))
	if reply.List != nil {
		dst = appendStops(dst, reply.List.Stops)
		dst = append(dst, `,"takes_results":true`...)
		dst = appendText(dst, `,"when_cut_off":`, model.WhenCutOff(reply.List.StopWhenCutOff))
	}
	return append(dst, '}'), nil
}

// canUseFastEncoding reports whether a reply can take the fast path: it has no instructions except for its list of
// subscriptions, and no text that needs escaping.
func canUseFastEncoding(reply *coordinator.HeartbeatReply) bool {
	orders := len(reply.Claims) + len(reply.Assignments) + len(reply.Directives) + len(reply.Lost)
	if orders > 0 || reply.VersionFailing || reply.Receipts != nil || reply.Typos != nil ||
		reply.AwaitsReplacement || !needsNoEscaping(reply.Leader) {
		return false
	}
	unusualGrant := func(g model.Grant) bool {
		inherits := g.Schedule != nil || g.Continues != 0 || g.Checkpoint != nil && *g.Checkpoint != model.Checkpoint{}
		return g.Config != "" || inherits || g.ExtraStep != 0 || !needsNoEscaping(g.Subscription)
	}
	unusualStop := func(s model.Stop) bool { return s.Last || s.Patience > 0 || !needsNoEscaping(s.Subscription) }
	list := reply.List
	return list == nil || list.Prepare == nil && !slices.ContainsFunc(list.Grants, unusualGrant) &&
		!slices.ContainsFunc(list.Stops, unusualStop)
}

func appendAnyReply(dst []byte, reply *coordinator.HeartbeatReply) ([]byte, error) {
	raw, err := json.Marshal(heartbeatReply(reply))
	if err != nil {
		return nil, fmt.Errorf("encode a heartbeat's answer: %w", err)
	}
	return append(dst, raw...), nil
}

func appendRevision(dst []byte, revision uint64) []byte {
	return strconv.AppendInt(append(dst, `,"revision":`...), toInt64(revision), 10)
}

func appendList(dst []byte, list *model.ServeList) []byte {
	dst = appendRevision(dst, list.Revision)
	dst = append(dst, `,"serve":[`...)
	for i, g := range list.Grants {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, '{')
		if g.Checkpoint != nil {
			dst = append(dst, `"checkpoint":{},`...)
		}
		dst = append(dst, `"fencing_token":`...)
		dst = strconv.AppendInt(dst, toInt64(g.Token), 10)
		dst = appendText(dst, `,"subscription":`, g.Subscription)
		dst = append(dst, '}')
	}
	return append(dst, ']')
}

func appendStops(dst []byte, stops []model.Stop) []byte {
	if len(stops) == 0 {
		return dst
	}
	dst = append(dst, `,"stop":[`...)
	for i, s := range stops {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, `{"fencing_token":`...)
		dst = strconv.AppendInt(dst, toInt64(s.Token), 10)
		dst = appendText(dst, `,"reason":`, string(s.Reason))
		dst = appendText(dst, `,"subscription":`, s.Subscription)
		dst = append(dst, '}')
	}
	return append(dst, ']')
}

// appendText writes a key, and a string that needs no escapes.
func appendText(dst []byte, key, text string) []byte {
	dst = append(dst, key...)
	dst = append(dst, '"')
	dst = append(dst, text...)
	return append(dst, '"')
}

// appendSeconds writes a key, and a duration that is not negative as a decimal number of seconds.
func appendSeconds(dst []byte, key string, d time.Duration) []byte {
	dst = append(dst, key...)
	dst = strconv.AppendInt(dst, int64(d/time.Second), 10)
	if d%time.Second == 0 {
		return dst
	}
	point := len(dst)
	dst = strconv.AppendInt(dst, int64(time.Second+d%time.Second), 10) // its leading 1 keeps the zeros after the point
	dst[point] = '.'
	return bytes.TrimRight(dst, "0")
}

// needsNoEscaping reports whether a string needs no escaping in JSON.
func needsNoEscaping(s string) bool {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			return false
		}
	}
	return true
}

func heartbeatReply(reply *coordinator.HeartbeatReply) apigen.HeartbeatReply {
	out := apigen.HeartbeatReply{
		Status:                  apigen.PeerStatus(reply.Status),
		Outcome:                 apigen.HeartbeatReplyOutcome(reply.Outcome),
		ReceivedAt:              responseTime(reply.ReceivedAt),
		HeartbeatTimeoutSeconds: reply.HeartbeatTimeout.Seconds(),
		NextHeartbeatSeconds:    reply.NextHeartbeat.Seconds(),
		Leader:                  orNull(reply.Leader),
		Claims:                  mapSlice(reply.Claims, claim),
		Assignments:             mapSlice(reply.Assignments, assignment),
		Directives:              mapSlice(reply.Directives, directive),
		Lost:                    mapSlice(reply.Lost, loss),
		Etag:                    orNull(reply.ETag),
		Revision:                unlessZero(toInt64(reply.Revision)),
	}
	if reply.DisconnectTimeout > 0 {
		out.DisconnectTimeoutSeconds = new(reply.DisconnectTimeout.Seconds())
	}
	if reply.Lifeline {
		out.Lifeline = new(true)
	}
	if reply.Typos != nil {
		out.Warnings = new(reply.Typos)
	}
	if reply.AwaitsReplacement {
		out.AwaitsReplacement = new(true)
	}
	if reply.VersionFailing {
		out.VersionFailing = new(true)
	}
	if reply.Receipts != nil {
		out.Saved = new(mapSlice(reply.Receipts, receipt))
	}
	if reply.SaveWait > 0 {
		out.CheckpointWaitSeconds = new(reply.SaveWait.Seconds())
	}
	if list := reply.List; list != nil {
		out.Serve = new(mapSlice(list.Grants, func(g model.Grant) apigen.Grant {
			return apigen.Grant{
				Subscription: g.Subscription,
				FencingToken: toInt64(g.Token),
				Config:       configBody(g.Config),
				Checkpoint:   grantedCheckpoint(&g, reply.ListedAt),
				ExtraStep:    unlessZero(toInt64(g.ExtraStep)),
			}
		}))
		if len(list.Stops) > 0 {
			out.Stop = new(mapSlice(list.Stops, stop))
		}
		if list.Prepare != nil {
			out.Prepare = new(mapSlice(list.Prepare, func(g model.Grant) apigen.Member {
				return apigen.Member{Subscription: g.Subscription, Config: configBody(g.Config)}
			}))
		}
		out.TakesResults = new(true)
		out.Revision = new(toInt64(list.Revision))
		out.WhenCutOff = new(apigen.WhenCutOff(model.WhenCutOff(list.StopWhenCutOff)))
	}
	return out
}

func loss(l model.Loss) apigen.Loss {
	return apigen.Loss{Subscription: l.Subscription, Holder: l.Holder, FencingToken: toInt64(l.FencingToken)}
}

func stop(s model.Stop) apigen.Stop {
	out := apigen.Stop{Subscription: s.Subscription, FencingToken: toInt64(s.Token), Reason: string(s.Reason)}
	out.PatienceSeconds = unlessZero(s.Patience.Seconds())
	if s.Last {
		out.Last = new(true)
	}
	return out
}

func grantedCheckpoint(g *model.Grant, now time.Time) *apigen.GrantedCheckpoint {
	c := g.Checkpoint
	if c == nil {
		return nil
	}
	out := &apigen.GrantedCheckpoint{
		JSON: orNull(c.Value), Step: grantedStep(g.Schedule, now), Continues: unlessZero(toInt64(g.Continues)),
	}
	if !c.SteppedAt.IsZero() {
		out.StepAgeSeconds = new(max(now.Sub(c.SteppedAt), 0).Seconds())
	}
	return out
}

func receipt(r model.Receipt) apigen.CheckpointReceipt {
	return apigen.CheckpointReceipt{
		Subscription: r.Subscription, FencingToken: r.Token, Sequence: r.Sequence, Refused: orNull(r.Refused),
	}
}
