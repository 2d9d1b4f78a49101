package client

import (
	"cmp"
	"context"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// Claim requests the exclusive right to take over a subscription. It is idempotent. A *RefusedError
// with status 409 names another holder. Start the work only in OnClaim, because the old owner may still be running.
func (w *Worker) Claim(ctx context.Context, subscription string) (Claim, error) {
	return w.claim(ctx, subscription, nil)
}

func (w *Worker) claim(ctx context.Context, subscription string, starting *bool) (Claim, error) {
	made, err := request[Claim](ctx, w.replicas, func(ctx context.Context, at *rest.Client) (*http.Response, error) {
		return at.CreateClaim(ctx, rest.ClaimRequest{
			Group: &w.opts.Group, InstanceID: w.InstanceID(), Subscription: subscription, Starting: starting,
		})
	})
	if err != nil {
		return Claim{}, err
	}
	w.requestHeartbeat()
	return *made, nil
}

// Release releases a claim, so that another worker can take over the subscription.
func (w *Worker) Release(ctx context.Context, id string) error {
	_, err := request[Claim](ctx, w.replicas, func(ctx context.Context, at *rest.Client) (*http.Response, error) {
		return at.ReleaseClaim(ctx, id)
	})
	return err
}

const (
	// longestWait is how long a long poll stays open. Envoy ends a request after 15 s by default.
	longestWait = 10 * time.Second
	// pageSize is the largest page that the service returns.
	pageSize = 1000
	// claimPollInterval is the pause between requests for the list of claims. It is needed because the service responds
	// at once while any claim is ready but not started.
	claimPollInterval = 300 * time.Millisecond
	// betweenClaims is the pause between two claims, which lets the other workers claim some orphans too.
	betweenClaims = 10 * time.Millisecond
)

// takeOver claims the group's orphans until ctx ends.
func (w *Worker) takeOver(ctx context.Context) {
	retry := newBackoff(assumedInterval)
	seen := &rest.OrphanList{}
	for {
		list, err := w.awaitWork(ctx, seen)
		if err == nil {
			err = w.claimOrphans(ctx, list.Items)
		}
		if err != nil && ctx.Err() == nil {
			w.opts.Logger.Warn("cannot list orphans", "instance_id", w.InstanceID(), "error", err)
		}
		pause := minHeartbeatGap
		if err == nil {
			retry.Reset()
			seen = list
		} else {
			pause = max(retry.NextBackOff(), retryAfter(err))
		}
		if !sleep(ctx, pause) {
			return
		}
	}
}

// claimOrphans claims the orphans that the TakeOver callback accepts.
func (w *Worker) claimOrphans(ctx context.Context, orphans []rest.Orphan) error {
	names := make([]string, len(orphans))
	for i := range orphans {
		names[i] = orphans[i].Subscription
	}
	names = unique(names)
	// So that workers do not all compete for the same orphan.
	rand.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	for _, name := range names {
		would := false
		w.callSafely("TakeOver", func() { would = w.opts.TakeOver(name) })
		if !would {
			continue
		}
		_, err := w.Claim(ctx, name)
		switch {
		case err == nil:
			sleep(ctx, betweenClaims)
		case refusalOf(err) == nil:
			return err
		} // another peer was faster
	}
	return nil
}

// awaitClaims sends a heartbeat as soon as a claim becomes ready. Its response leads to OnClaim.
func (w *Worker) awaitClaims(ctx context.Context) {
	for retry := newBackoff(assumedInterval); ctx.Err() == nil; {
		if len(w.unreadyClaims()) == 0 {
			select {
			case <-ctx.Done():
			case <-w.claimed:
			}
			continue
		}
		list, err := longPoll[rest.ClaimList](ctx, w.replicas, longestWait,
			func(ctx context.Context, c *rest.Client, waits bool) (*http.Response, error) {
				return c.ListClaims(ctx, &rest.ListClaimsParams{
					Group: &w.opts.Group, InstanceID: new(w.InstanceID()), Wait: waitFor(longestWait, waits),
					State: &[]rest.ClaimState{rest.ClaimStateActive}, Limit: new(pageSize),
				})
			})
		if err != nil { // the regular heartbeats deliver the same information, only later
			sleep(ctx, max(retry.NextBackOff(), retryAfter(err)))
			continue
		}
		retry.Reset()
		changed := w.unreadyClaims()
		for i := range list.Items {
			if !list.Items[i].Ready {
				delete(changed, list.Items[i].ID)
			}
		}
		if len(changed) > 0 {
			w.requestHeartbeat()
		}
		sleep(ctx, claimPollInterval)
	}
}

// unreadyClaims returns the ids of the claims that were not ready in the newest response.
func (w *Worker) unreadyClaims() map[string]bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	ids := map[string]bool{}
	if newest := w.state.newest; newest != nil {
		for i := range newest.Claims {
			if !newest.Claims[i].Ready {
				ids[newest.Claims[i].ID] = true
			}
		}
	}
	return ids
}

// awaitWork waits until the group's claimable orphans differ from the given list, and returns them.
func (w *Worker) awaitWork(ctx context.Context, seen *rest.OrphanList) (*rest.OrphanList, error) {
	longest := longestWait
	if len(seen.Items) > 0 { // TakeOver may accept later what it has declined
		longest = assumedInterval
	}
	params := rest.ListOrphansParams{Group: &w.opts.Group, Claimable: new(true), Limit: new(pageSize)}
	list, err := longPoll[rest.OrphanList](ctx, w.replicas, longest,
		func(ctx context.Context, c *rest.Client, waits bool) (*http.Response, error) {
			first := params
			first.Wait = waitFor(longest, waits)
			first.Version = cmp.Or(seen.Version, new("0"))
			return c.ListOrphans(ctx, &first)
		})
	for page := list; err == nil && page.NextCursor != nil; {
		params.Cursor = page.NextCursor
		page, err = request[rest.OrphanList](ctx, w.replicas,
			func(ctx context.Context, c *rest.Client) (*http.Response, error) {
				return c.ListOrphans(ctx, &params)
			})
		if err == nil {
			list.Items = append(list.Items, page.Items...)
		}
	}
	return list, err
}

// waitFor returns the parameter wait of a request, or nil if it must not wait.
func waitFor(d time.Duration, waits bool) *string {
	if !waits {
		return nil
	}
	return new(d.String())
}
