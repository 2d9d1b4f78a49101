package coordinator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/elections"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Lease has the parameters of a worker's request to become, remain or resign as the leader of an election.
type Lease struct {
	Group    string
	Name     string
	Identity string
	// TTL is how long the lease lasts. Only a request to acquire the lease sets it. Epoch identifies the lease in a
	// request to renew or release it.
	TTL   time.Duration
	Epoch uint64
	// Starting is true if the worker has not begun its work as the leader yet. Such a worker gets a new epoch if its
	// current one is older than coordsvc's last failover.
	Starting bool
}

// These limit the duration of a lease.
const (
	minElectionTTL = time.Second
	maxElectionTTL = time.Hour
)

// Election returns the group and name of the lease's election.
func (t *Lease) Election() model.ElectionKey {
	return model.ElectionKey{Group: cmp.Or(t.Group, model.DefaultGroup), Name: t.Name}
}

func (c *Coordinator) checkLease(t *Lease, more ...model.FieldError) error {
	k := t.Election()
	var wrong *model.InvalidError
	if !errors.As(
		c.checkIDs(idField{"/group", k.Group}, idField{"/name", k.Name}, idField{"/identity", t.Identity}),
		&wrong,
	) {
		wrong = &model.InvalidError{}
	}
	wrong.Fields = append(wrong.Fields, more...)
	if len(wrong.Fields) > 0 {
		return wrong
	}
	return nil
}

// AcquireElection makes one attempt to lead an election. If the caller already leads, the call renews its lease.
func (c *Coordinator) AcquireElection(ctx context.Context, t Lease) (e query.Election, won bool, err error) {
	var more []model.FieldError
	if t.TTL < minElectionTTL || t.TTL > maxElectionTTL {
		more = append(more, model.FieldError{
			Pointer: "/ttl_seconds",
			Detail: fmt.Sprintf("is %v; it must be from %v to %v", t.TTL.Seconds(), minElectionTTL.Seconds(),
				maxElectionTTL.Seconds()),
		})
	}
	if err := c.checkLease(&t, more...); err != nil {
		return e, false, err
	}
	k := t.Election()
	name := state.Name(k.Group, k.Name)
	current := c.View().Elections.Get(name)
	leads := current.Active() && current.Identity == t.Identity && current.TTL == t.TTL
	if leads && !t.Starting && c.renewLease(current) {
		c.opts.Metrics.Acquire("renewed")
		return c.reader.DescribeElection(current), true, nil
	}
	done, err := commit(ctx, c, k.Group, func(d *state.Draft) (createResult[*state.Election], error) {
		defer d.NoteCandidate(name, t.Identity)
		if t.Starting {
			elections.ExpireInheritedLease(d, k, t.Identity)
			if !elections.MayStart(d, k, t.Identity) {
				return createResult[*state.Election]{d.Elections.Get(name), false}, nil
			}
		}
		is, leads, refused := c.rules.Elections().Acquire(d, k, t.Identity, t.TTL)
		if leads {
			// Expired leases are handled last in a ledger entry, so replace the old lease now. Otherwise its expiry
			// could end the term that this response grants.
			c.monitor.Leases.Replace(name, t.TTL)
		}
		return createResult[*state.Election]{is, leads}, refused
	})
	switch {
	case err != nil:
		c.opts.Metrics.Acquire("refused")
		return e, false, err
	case !done.created:
		c.opts.Metrics.Acquire("lost")
	default:
		// Restart the lease's timer now that the result is stored. The worker started its own timer when it sent the
		// request. So the worker's lease always ends first.
		c.renewLease(done.record)
		c.opts.Metrics.Acquire("won")
		c.opts.Logger.Info("election won", "group", k.Group, "election", k.Name, "identity", t.Identity,
			"epoch", done.record.Epoch, "ttl_seconds", t.TTL.Seconds())
	}
	return c.reader.DescribeElection(done.record), done.created, nil
}

// RenewElection gives the leader's lease its full duration again.
func (c *Coordinator) RenewElection(ctx context.Context, t Lease) (query.Election, error) {
	var more []model.FieldError
	if t.Epoch == 0 {
		more = append(more, model.FieldError{
			Pointer: "/epoch", Detail: "is 0; a renewal needs the epoch that acquire returned, at least 1",
		})
	}
	if err := c.checkLease(&t, more...); err != nil {
		return query.Election{}, err
	}
	k := t.Election()
	current, err := elections.CheckHolder(c.View(), k, t.Identity, t.Epoch)
	// The lease may have just expired. Check again as a command, which runs in order with expiries and so gives a
	// definite response.
	if err != nil || !c.renewLease(current) {
		current, err = commit(ctx, c, k.Group, func(d *state.Draft) (*state.Election, error) {
			return elections.CheckHolder(&d.State, k, t.Identity, t.Epoch)
		})
	}
	if err != nil {
		return query.Election{}, err
	}
	return c.reader.DescribeElection(current), nil
}

// renewLease restarts an election's lease in memory, without a write. It returns false if the lease has expired or
// ended, or if this replica is a standby by now.
func (c *Coordinator) renewLease(current *state.Election) bool {
	name := state.Name(current.Group, current.Name)
	// The election may get a new leader at any moment, and then this call renews the wrong lease. So check after the
	// renewal that the election's record is unchanged.
	if !c.monitor.Leases.Renew(name) || !c.opts.Elector.IsLeader() || c.View().Elections.Get(name) != current {
		return false
	}
	c.monitor.CountRenewal()
	return true
}

// ReleaseElection ends a worker's leadership at its own request. Repeating the call returns the same result.
func (c *Coordinator) ReleaseElection(ctx context.Context, t Lease) (query.Election, error) {
	if err := c.checkLease(&t); err != nil {
		return query.Election{}, err
	}
	k := t.Election()
	ended, err := commit(ctx, c, k.Group, func(d *state.Draft) (*state.Election, error) {
		return elections.Resign(d, k, t.Identity, t.Epoch, c.monitor.Leases.RenewedAt(state.Name(k.Group, k.Name)))
	})
	if err != nil {
		return query.Election{}, err
	}
	c.opts.Logger.Info("election released", "group", ended.Group, "election", t.Name, "identity", t.Identity,
		"epoch", ended.Epoch)
	return c.reader.DescribeElection(ended), nil
}
