package postgres

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

// rows are a cluster's lease and head, as of one instant.
type clusterRows struct {
	leaseTerm, renewal, holder string
	leaseMillis                int64
	// witnessed is the newest entry that a replica has seen and missed later.
	missed uint64

	headTerm, hash string
	// number is what the next entry follows. entry is the newest one with records: a load raises only number.
	number, entry uint64
	// The newest load found the entry resumed, and raised number to began. No entry lies between them.
	began, resumed uint64
	resumedAt      *time.Time
}

// look reads the rows, and compares them with what this replica has seen.
func (d *Database) readAndCompare(ctx context.Context) (clusterRows, error) {
	seen := d.Observe(0)
	r, err := d.readOrCreate(ctx)
	if err != nil {
		return clusterRows{}, err
	}
	h := ledger.History{Entry: r.entry, Began: r.began, Resumed: r.resumed, ResumedAt: r.resumedAt, Missed: r.missed}
	r.missed, err = d.Compare(h, seen, func() error {
		_, err := d.exec(ctx, `UPDATE {leases} SET witnessed = greatest(witnessed, $2) WHERE cluster = $1`,
			d.opts.Cluster, seen)
		return err
	})
	if err != nil {
		return clusterRows{}, err
	}
	return r, nil
}

var errGone = fmt.Errorf("%w: PostgreSQL: the cluster's tables or rows are gone; "+
	"finish restoring them, or restart the replicas to begin with an empty store", ledger.ErrUnavailable)

// find creates what is missing only until it has found the rows once: after that, it would disturb a restore.
func (d *Database) readOrCreate(ctx context.Context) (clusterRows, error) {
	r, err := d.read(ctx)
	noTables := sqlState(err) == noTable || sqlState(err) == noSchema
	if d.rowsFound.Load() && (noTables || errors.Is(err, pgx.ErrNoRows)) {
		return r, errGone
	}
	if noTables {
		if err = d.create(ctx); err == nil {
			r, err = d.read(ctx)
		}
	}
	if errors.Is(err, pgx.ErrNoRows) {
		if err = d.insertClusterRows(ctx); err == nil {
			r, err = d.read(ctx)
		}
	}
	d.rowsFound.CompareAndSwap(false, err == nil)
	return r, err
}

// read finds nothing while the records have no primary key, which a restore adds after their last row.
func (d *Database) read(ctx context.Context) (r clusterRows, err error) {
	err = d.query(ctx, `SELECT l.term, renewal, holder, lease_ms, witnessed,
			h.term, hash, number, entry, began, resumed, resumed_at
		FROM {leases} l JOIN {heads} h USING (cluster) WHERE cluster = $1
			AND EXISTS (SELECT FROM pg_index WHERE indrelid = $2::text::regclass AND indisprimary)`,
		[]any{d.opts.Cluster, d.names.Replace("{records}")},
		&r.leaseTerm, &r.renewal, &r.holder, &r.leaseMillis, &r.missed,
		&r.headTerm, &r.hash, &r.number, &r.entry, &r.began, &r.resumed, &r.resumedAt)
	return r, err
}
