package api

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	json "github.com/go-json-experiment/json/v1"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/wire"
)

// serveHeartbeat answers POST /v1/heartbeats without router and strict server.
func (a *API) serveHeartbeat(w *recorder, r *http.Request) {
	w.route = heartbeatPath
	if err := a.origins.Check(r); err != nil {
		a.refuseCrossSite(w, r, err)
		return
	}
	if err := a.heartbeat(w, r); err != nil {
		a.refuse(w, r, err)
	}
}

// heldHeartbeat answers POST /v1/heartbeats/held. The request's context ends with its connection.
func (a *API) heldHeartbeat(w http.ResponseWriter, r *http.Request, seen string) error {
	buf := a.bodies.take()
	var hb model.Heartbeat
	err := a.readHeartbeat(w, r, buf, &hb)
	a.bodies.put(buf)
	if err != nil { // a request that waits keeps no buffer
		return err
	}
	reply, err := a.service.HeldHeartbeat(r.Context(), a.opts.Term().Done(), hb, seen)
	if err != nil {
		return err
	}
	return a.sendJSON(w, http.StatusOK, heartbeatReply(&reply))
}

func (a *API) readHeartbeat(w http.ResponseWriter, r *http.Request, buf *bodyBuffer, hb *model.Heartbeat) (err error) {
	if err := a.bodies.read(w, r, a.bodies.limit, buf); err != nil {
		return err
	}
	if *hb, err = wire.DecodeHeartbeat(buf.data); err != nil {
		return err
	}
	return a.mayBeat(r, hb.Group, hb.InstanceID)
}

func (a *API) heartbeat(w http.ResponseWriter, r *http.Request) error {
	buf := a.bodies.take()
	defer a.bodies.put(buf)
	var hb model.Heartbeat
	if err := a.readHeartbeat(w, r, buf, &hb); err != nil {
		return err
	}
	reply, err := a.service.Heartbeat(r.Context(), hb)
	if err != nil {
		return err
	}
	// Everything decoded has been copied out of the buffer, so that the answer can use it.
	buf.data, err = appendHeartbeatReply(buf.data[:0], &reply)
	if err != nil {
		return err
	}
	w.Header()["Content-Type"] = a.jsonType
	if _, err := w.Write(buf.data); err != nil {
		a.log.DebugContext(r.Context(), "heartbeat not answered", "error", err)
	}
	return nil
}

func (a *API) heartbeatBatch(w http.ResponseWriter, r *http.Request) error {
	buf := a.bodies.take()
	defer a.bodies.put(buf)
	if err := a.bodies.read(w, r, a.bodies.batchLimit, buf); err != nil {
		return err
	}
	if err := a.may(r, opBatch, apigen.PostHeartbeatBatchRequestObject{}); err != nil {
		return err
	}
	items, err := decodeBatch(buf.data, a.opts.MaxBatch)
	if err != nil {
		return err
	}
	reply := apigen.HeartbeatBatchReply{Rejected: []apigen.RejectedHeartbeat{}}
	for i, err := range a.applyBatch(r, items) {
		switch {
		case err == nil:
			reply.Accepted++
			continue
		case errors.Is(err, model.ErrNotLeading): // the next leader takes all of them
			return err
		}
		reply.Rejected = append(reply.Rejected, apigen.RejectedHeartbeat{
			Index: i, Problem: a.answerTo(inBatch(i, err)).problem,
		})
	}
	return a.sendJSON(w, http.StatusOK, reply)
}

// applyBatch hands on the heartbeats that can be read and says for each what became of it.
func (a *API) applyBatch(r *http.Request, items []batchItem) []error {
	fates := make([]error, len(items))
	hbs := make([]model.Heartbeat, 0, len(items))
	at := make([]int, 0, len(items))
	for i := range items {
		fates[i] = items[i].err
		if fates[i] == nil {
			fates[i] = a.mayBeat(r, items[i].hb.Group, items[i].hb.InstanceID)
		}
		if fates[i] == nil {
			hbs = append(hbs, items[i].hb)
			at = append(at, i)
		}
	}
	for i, item := range a.service.HeartbeatBatch(r.Context(), hbs) {
		fates[at[i]] = item.Err
	}
	return fates
}

// inBatch moves an error's pointers to the heartbeat's place in the batch.
func inBatch(index int, err error) error {
	if wrong, is := errors.AsType[*model.InvalidError](err); is {
		for i := range wrong.Fields {
			wrong.Fields[i].Pointer = "/heartbeats/" + strconv.Itoa(index) + wrong.Fields[i].Pointer
		}
	}
	return err
}

// appendHeartbeatReply is json.Marshal(heartbeatReply(reply)), several times as fast for the usual reply, which
// has no lists.
func appendHeartbeatReply(dst []byte, reply *coordinator.HeartbeatReply) ([]byte, error) {
	if len(reply.Claims)+len(reply.Assignments)+len(reply.Directives)+len(reply.Lost) > 0 || reply.List != nil ||
		reply.VersionFailing || !plain(reply.Leader) {
		raw, err := json.Marshal(heartbeatReply(reply))
		if err != nil {
			return nil, fmt.Errorf("encode a heartbeat's answer: %w", err)
		}
		return append(dst, raw...), nil
	}
	dst = append(dst, `{"assignments":[],"claims":[],"directives":[],"heartbeat_timeout_seconds":`...)
	dst = appendSeconds(dst, reply.HeartbeatTimeout)
	if reply.Leader == "" {
		dst = append(dst, `,"leader":null`...)
	} else {
		dst = append(dst, `,"leader":"`...)
		dst = append(append(dst, reply.Leader...), '"')
	}
	dst = append(dst, `,"next_heartbeat_seconds":`...)
	dst = appendSeconds(dst, reply.NextHeartbeat)
	dst = append(dst, `,"outcome":"`...)
	dst = append(dst, reply.Outcome...)
	dst = append(dst, `","received_at":"`...)
	dst = shown(reply.ReceivedAt).AppendFormat(dst, time.RFC3339Nano)
	dst = append(dst, `","status":"`...)
	dst = append(dst, reply.Status...)
	return append(dst, `"}`...), nil
}

// appendSeconds writes a duration that is not negative as a decimal number of seconds.
func appendSeconds(dst []byte, d time.Duration) []byte {
	dst = strconv.AppendInt(dst, int64(d/time.Second), 10)
	if d%time.Second == 0 {
		return dst
	}
	point := len(dst)
	dst = strconv.AppendInt(dst, int64(time.Second+d%time.Second), 10) // its leading 1 keeps the zeros after the point
	dst[point] = '.'
	return bytes.TrimRight(dst, "0")
}

// plain tells whether a string needs no escapes in JSON.
func plain(s string) bool {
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
		ReceivedAt:              shown(reply.ReceivedAt),
		HeartbeatTimeoutSeconds: reply.HeartbeatTimeout.Seconds(),
		NextHeartbeatSeconds:    reply.NextHeartbeat.Seconds(),
		Leader:                  orNull(reply.Leader),
		Claims:                  each(reply.Claims, claim),
		Assignments:             each(reply.Assignments, assignment),
		Directives:              each(reply.Directives, directive),
		Lost:                    each(reply.Lost, loss),
		Etag:                    orNull(reply.ETag),
	}
	if reply.DisconnectTimeout > 0 {
		out.DisconnectTimeoutSeconds = new(reply.DisconnectTimeout.Seconds())
	}
	if reply.VersionFailing {
		out.VersionFailing = new(true)
	}
	if list := reply.List; list != nil {
		out.Serve = new(each(list.Grants, func(g model.Grant) apigen.Grant {
			return apigen.Grant{
				Subscription: g.Subscription,
				FencingToken: signed(g.Token),
				Config:       configBody(g.Config),
			}
		}))
		if list.Prepare != nil {
			out.Prepare = new(each(list.Prepare, func(g model.Grant) apigen.Member {
				return apigen.Member{Subscription: g.Subscription, Config: configBody(g.Config)}
			}))
		}
		out.Revision = new(signed(list.Revision))
		out.WhenCutOff = new(apigen.WhenCutOff(model.WhenCutOff(list.StopWhenCutOff)))
	}
	return out
}

func loss(l model.Loss) apigen.Loss {
	return apigen.Loss{Subscription: l.Subscription, Holder: l.Holder, FencingToken: signed(l.FencingToken)}
}
