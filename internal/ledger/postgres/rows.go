package postgres

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

// clusterRows holds a cluster's lease row and head row, read in one statement.
type clusterRows struct {
	leaseTerm, renewal, holder string
	leaseMillis                int64
	// missed is the newest entry that a replica has seen, and has later found missing.
	missed uint64

	headTerm, hash string
	// number is the number that the next entry follows. entry is that of the newest entry with records, because Load
	// raises only number.
	number, entry uint64
	// The last Load found the entry resumed, and raised number to began. No entry lies between them.
	began, resumed uint64
	resumedAt      *time.Time
}

// readAndCompare reads the cluster's rows, and compares them with what this replica has seen to detect a rollback.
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

// readOrCreate reads the cluster's rows, and creates them and the tables if they are missing. Once it has found them,
// it never creates them again, because that would disturb a restore.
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

// read reads the cluster's rows. It finds none while the records table lacks its primary key, which means that a
// restore is still running.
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
