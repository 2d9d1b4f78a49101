package cluster

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"
)

// A replica without contact to the leader must find out whether it alone is cut off:
//
//	its store   the leader                   the other replicas   the replica
//	works       answers                                           forwards
//	is away     the last one still leads                          forwards to that one
//	works       is silent, but renews                             is isolated
//	any         is unknown or silent         one has a leader     is isolated
//	is away     is unknown or silent         none answers         is isolated
//	any         is unknown or silent         otherwise            stays ready, and requests wait
//
// An isolated replica is not ready, and refuses requests at once. Otherwise workers' requests would wait there until
// the leader marks them stale.

const (
	// statusEvery is the pause between two status reports, and searchEvery the pause while there is no contact.
	statusEvery, searchEvery = time.Second, 250 * time.Millisecond
	// isolatedAfter is how long a replica must seem cut off before it counts as isolated. It is longer than replicas
	// disagree during a failover.
	isolatedAfter = 2 * time.Second
	probeTimeout  = time.Second
	// headerContact is set in the /readyz response of a replica that leads, or has just reached the leader.
	headerContact = "Coordsvc-Leader-Contact"
)

// suspectedIsolation records since when there may be a working leader that this replica cannot reach.
type suspectedIsolation struct {
	since time.Time
	// leader is the leader that this replica could not reach, or nil if it knew of none.
	leader *leader
}

// runStatusReports sends this replica's status to the leader in a loop, and so learns whether the leader is reachable.
func (r *Replica) runStatusReports(ctx context.Context) {
	var suspected *suspectedIsolation
	for ctx.Err() == nil {
		changed := r.LeaderChanged()
		named := r.leader.Load()
		began := time.Now()
		pause := statusEvery
		accepted, err := r.reachLeader(ctx, named)
		r.offerLeadIfUnreachable(ctx, named, err)
		if accepted {
			r.contactAt.Store(&began)
			suspected = nil
		} else {
			r.contactAt.Store(nil)
			suspected = r.checkIsolation(ctx, suspected, named)
			pause = searchEvery
		}
		r.setIsolation(suspected)
		r.barFromElections()
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		case <-changed:
		}
	}
}

// reachLeader sends a status report, and reports whether a leader accepted it. named is the leader according to the
// store, or nil.
func (r *Replica) reachLeader(ctx context.Context, named *leader) (accepted bool, err error) {
	if named == nil {
		r.unreachableSince.Store(nil)
		return r.reachLastLeader(ctx), nil
	}
	r.setFallback(nil)
	accepted, err = r.sendStatus(ctx, named)
	if err == nil {
		r.unreachableSince.Store(nil)
		return accepted, nil
	}
	isFirst := ctx.Err() == nil && r.unreachableSince.CompareAndSwap(nil, new(time.Now()))
	if isFirst && !r.opts.Elector.IsLeader() { // an overloaded leader can be too slow to answer its own report
		r.log.Warn("cannot reach leader; check its --replica-url and the network, "+
			"and that no other installation has this --cluster", "url", named.URL, "error", err)
	}
	return false, err
}

// reachLastLeader sends a status report to the last known leader, which keeps a standby working while its store is
// down. That is safe, because a replica that is not the leader rejects forwarded requests.
func (r *Replica) reachLastLeader(ctx context.Context) (accepted bool) {
	last := r.last.Load()
	if last != nil && !r.Active() && !r.opts.Elector.Health().Ready {
		accepted, _ = r.sendStatus(ctx, last) // the elector has logged the cause
	}
	if !accepted {
		last = nil
	}
	r.setFallback(last)
	return accepted
}

// checkIsolation updates the previous suspicion after a failed status report. It returns nil if this replica does not
// seem isolated.
func (r *Replica) checkIsolation(ctx context.Context, before *suspectedIsolation, named *leader) *suspectedIsolation {
	switch {
	case !r.seemsIsolated(ctx, named):
		return nil
	case before != nil && before.leader == named:
		return before
	}
	return &suspectedIsolation{since: time.Now(), leader: named}
}

// seemsIsolated reports whether a leader may be working that this replica cannot reach.
func (r *Replica) seemsIsolated(ctx context.Context, named *leader) bool {
	storeAway := !r.opts.Elector.Health().Ready
	if r.Leads() || named == nil && !storeAway { // if the store works and names no leader, there is none to reach
		return false
	}
	if r.unreachableLeaderRenews() {
		return true
	}
	answers := r.probeOthers(ctx, named)
	noneAnswers := len(answers) > 0 && !slices.Contains(answers, hasNoLeader)
	return slices.Contains(answers, hasLeader) || storeAway && noneAnswers
}

// unreachableLeaderRenews reports whether a leader that this replica cannot reach still renews its lock. That check
// needs no third replica, but does not work on Consul, which shows no renewals.
func (r *Replica) unreachableLeaderRenews() bool {
	elector, shows := r.opts.Elector.(interface{ LeaderRenewedAt() time.Time })
	since := r.unreachableSince.Load()
	// Allow a margin, because a follower may read a leader's last renewal shortly after that leader has died.
	return shows && since != nil && elector.LeaderRenewedAt().After(since.Add(searchEvery))
}

type probeResponse int

const (
	noResponse probeResponse = iota
	hasLeader
	hasNoLeader
)

func (r *Replica) probeOthers(ctx context.Context, named *leader) []probeResponse {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	urls := slices.DeleteFunc(r.otherURLs(), func(url string) bool { return named != nil && url == named.URL })
	answers := make([]probeResponse, len(urls))
	var asking sync.WaitGroup
	for i, url := range urls {
		asking.Go(func() { answers[i] = r.probe(ctx, url) })
	}
	asking.Wait()
	return answers
}

// probe asks another replica whether it has a leader. It uses /readyz, because a replica without its store does not
// know the current leader's secret.
func (r *Replica) probe(ctx context.Context, url string) probeResponse {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/readyz", http.NoBody)
	if err != nil {
		return noResponse
	}
	resp, err := r.probes.RoundTrip(request)
	if err != nil {
		return noResponse
	}
	discard(resp)
	if resp.Header.Get(headerContact) == "" {
		return hasNoLeader
	}
	return hasLeader
}

// hasContact reports whether this replica leads, or has just reached the leader.
func (r *Replica) hasContact() bool {
	at := r.contactAt.Load()
	return r.Leads() || !r.Active() && at != nil && time.Since(*at) < statusEvery*3/2
}

func (r *Replica) setIsolation(s *suspectedIsolation) {
	if s != nil && time.Since(s.since) < isolatedAfter {
		s = nil
	}
	switch was := r.isolation.Swap(s); {
	case was == nil && s != nil:
		r.log.Warn("replica is isolated: it refuses requests until it reaches the leader again")
		r.changes.Notify() // requests that wait for a leader give up
	case was != nil && s == nil:
		r.log.Info("replica is no longer isolated")
	}
}

// isolated reports whether this replica alone cannot reach the leader. That ends as soon as the store names another
// leader.
func (s *forwarder) isolated() bool {
	is := s.isolation.Load()
	return is != nil && is.leader == s.leader.Load()
}
