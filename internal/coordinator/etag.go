package coordinator

import (
	"strconv"

	"github.com/coordsvc/coordsvc/internal/model"
)

// etag returns a hash of the parts of a reply that a worker must act on. It omits times and the revision, which change
// even when nothing needs doing.
func etag(r *HeartbeatReply) string {
	h := newDigest()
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
	}
	for i := range r.Directives {
		h.text(string(r.Directives[i].Type))
		h.number(uint64(r.Directives[i].RequestedAt.UnixNano()))
	}
	if list := r.List; list != nil {
		for _, g := range list.Grants { // a token's config never changes
			h.text(g.Subscription)
			h.number(g.Token)
		}
		for _, g := range list.Prepare {
			h.text(g.Subscription, g.Config)
		}
		h.flag(list.StopWhenCutOff)
		h.number(list.Changed)
	}
	return strconv.FormatUint(uint64(h), 36)
}

// digest is an FNV-1a hash, which all replicas compute alike. Package hash/fnv would need a copy of each string.
type digest uint64

func newDigest() digest { return 14695981039346656037 }

func (h *digest) add(b byte) { *h = (*h ^ digest(b)) * 1099511628211 }

func (h *digest) text(all ...string) {
	for _, s := range all {
		for i := range len(s) {
			h.add(s[i])
		}
		h.add(0)
	}
}

func (h *digest) number(n uint64) {
	for shift := 0; shift < 64; shift += 8 {
		h.add(byte(n >> shift))
	}
}

func (h *digest) flag(set bool) {
	if set {
		h.add(1)
	}
	h.add(0)
}
