package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"
)

// maxOfferWait limits the growing wait between two offers of the lead. The first wait is replicaTimeout.
const maxOfferWait = 16 * time.Minute

// leadOffers has what a leader remembers while nobody can reach it. Only runStatusReports uses it.
type leadOffers struct {
	// failingSince is when its connections to its own URL began to fail in this term, or zero.
	failingSince time.Time
	// refused counts the offers in a row that no other replica has taken.
	refused int
}

func (o *leadOffers) wait() time.Duration {
	const doublings = 10
	return min(replicaTimeout<<min(o.refused, doublings), maxOfferWait)
}

// isDue takes the result of a leader's report to itself, and says whether to offer the lead. reachedAt is when a
// standby last reached it, because one behind NAT may be unable to reach only itself.
func (o *leadOffers) isDue(now time.Time, connected bool, reachedAt time.Time) bool {
	switch {
	case connected, now.Sub(reachedAt) < replicaTimeout:
		o.refused = 0
	case !o.failingSince.IsZero() && now.Sub(o.failingSince) >= o.wait():
		o.failingSince = time.Time{}
		o.refused++
		return true
	}
	if connected {
		o.failingSince = time.Time{}
	} else if o.failingSince.IsZero() {
		o.failingSince = now
	}
	return false
}

// isConnectionFailure is false for a slow answer or a refusal, because the next leader would be overloaded too.
func isConnectionFailure(err error) bool {
	_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
	failed, isNetwork := errors.AsType[*net.OpError](err)
	return isUntrusted || isNetwork && failed.Op == "dial"
}

// offerLeadIfUnreachable releases the lead if no replica can reach this one. err is the result of its last report.
func (r *Replica) offerLeadIfUnreachable(ctx context.Context, named *leader, err error) {
	if !r.Leads() || !r.opts.Clustered || named == nil {
		r.offers.failingSince = time.Time{}
		if leader := r.opts.Elector.CurrentLeader(); leader != "" && leader != r.opts.Elector.Identity() {
			r.offers.refused = 0
		}
		return
	}
	if !r.offers.isDue(time.Now(), !isConnectionFailure(err), r.lastReached()) {
		return
	}
	r.log.Error("this replica cannot connect to its own --replica-url, and no standby reaches it; offering the lead",
		"url", named.URL, "error", err, "next_offer_after", r.offers.wait())
	if _, err := r.opts.Coordinator.Handoff(ctx); err != nil {
		r.log.Warn("leadership not released", "error", err)
	}
}
