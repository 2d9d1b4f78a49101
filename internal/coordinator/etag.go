package coordinator

import (
	"encoding/binary"
	"strconv"

	"github.com/cespare/xxhash/v2"

	"github.com/coordsvc/coordsvc/internal/model"
)

// etag returns a hash of the parts of a reply that a worker must act on. It omits times and the revision, which change
// even when nothing needs doing.
func etag(r *HeartbeatReply) string {
	var h digest
	h.sum.Reset()
	h.text(string(r.Status))
	h.flag(r.Outcome == model.OutcomeIgnoredStale)
	h.flag(r.VersionFailing)
	for _, l := range r.Lost {
		h.text(l.Subscription, l.Holder)
		h.number(l.FencingToken)
	}
	for i := range r.Claims {
		h.text(r.Claims[i].ID)
		h.flag(r.Claims[i].Ready)
	}
	for i := range r.Assignments {
		h.text(r.Assignments[i].ID)
		h.number(uint64(len(r.Assignments[i].Subscriptions))) // a dismissal shortens the list
	}
	for i := range r.Directives {
		h.text(string(r.Directives[i].Type))
		h.number(uint64(r.Directives[i].RequestedAt.UnixNano()))
	}
	if list := r.List; list != nil {
		for _, g := range list.Grants { // the config is not hashed, because it never changes for a given token
			h.text(g.Subscription)
			h.number(g.Token)
			if g.ExtraStep != 0 {
				h.number(g.ExtraStep)
			}
		}
		for _, g := range list.Prepare {
			h.text(g.Subscription, g.Config)
		}
		for _, s := range list.Stops {
			h.number(s.Token)
			h.text(s.Subscription, string(s.Reason))
		}
		h.flag(list.StopWhenCutOff)
		h.number(list.Changed)
	}
	return strconv.FormatUint(h.sum.Sum64(), 36)
}

// digest is a hash that gives the same result on every replica.
type digest struct{ sum xxhash.Digest }

func (h *digest) text(all ...string) {
	for _, s := range all {
		h.number(uint64(len(s)))
		_, _ = h.sum.WriteString(s) // never fails
	}
}

func (h *digest) number(n uint64) {
	_, _ = h.sum.Write(binary.LittleEndian.AppendUint64(make([]byte, 0, 8), n))
}

func (h *digest) flag(set bool) { h.text(strconv.FormatBool(set)) }
