package postgres

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

var _ interface {
	ledger.Store
	ledger.Resumer
	ledger.Sizer
	ledger.Verifier
	ledger.RollbackReporter
} = (*Database)(nil)

// Load implements ledger.Store. It reads in pages, because one long transaction could exceed statement_timeout and hold
// up vacuum.
func (d *Database) Load(ctx context.Context, session string) (map[string][]byte, uint64, error) {
	number, err := d.fence(ctx, session)
	if err != nil {
		return nil, 0, err
	}
	d.warnOfFeeds(ctx)
	records := map[string][]byte{}
	after := ""
	for more := true; more; {
		if after, more, err = d.readPage(ctx, after, records); err != nil {
			return nil, 0, err
		}
	}
	return records, number, d.VerifyHead(ctx) // proves that the store did not change between the pages
}

// Resumed implements ledger.Resumer.
func (d *Database) Resumed() uint64 { return d.resumed }

// fence writes the session and a new, higher entry number into the head, so that the previous leader's writes fail.
func (d *Database) fence(ctx context.Context, session string) (number uint64, err error) {
	for {
		r, err := d.readAndCompare(ctx)
		switch {
		case err != nil:
			return 0, err
		case session == "" || r.leaseTerm != session:
			return 0, ledger.ErrDeposed
		}
		number = ledger.NextNumber(max(r.number, r.missed), time.Now())
		d.head = ledger.Entry{Number: number}.Hash(session)
		d.resumed = r.entry
		d.BeginLoad(number)
		done, err := d.exec(ctx, `UPDATE {heads} SET term = $2, server = pg_postmaster_start_time(), number = $4,
				hash = $5, began = $4, resumed = entry, resumed_at = entry_at
			WHERE cluster = $1 AND number = $3 AND EXISTS (SELECT FROM {leases} WHERE cluster = $1 AND term = $2)`,
			d.opts.Cluster, session, r.number, number, d.head)
		if done || err != nil {
			return number, err
		}
		// The previous leader stored one more entry after the read, so try again.
	}
}

const pageSize = 2000

// readPage reads the next page of records after a key. The inner query omits cluster = $1, which would make PostgreSQL
// sort a table without statistics again for every page.
func (d *Database) readPage(
	ctx context.Context, after string, records map[string][]byte,
) (last string, more bool, err error) {
	before := len(records)
	const sql = `SELECT key, value FROM (
			SELECT * FROM {records} WHERE (cluster, key) > ($1, $2) ORDER BY cluster, key LIMIT $3
		) page WHERE cluster = $1`
	read := func(found pgx.Rows) error {
		var key string
		var value []byte
		_, err := pgx.ForEachRow(found, []any{&key, &value}, func() error {
			records[key] = value
			last = max(last, key)
			return nil
		})
		return err
	}
	args := []any{d.opts.Cluster, after, pageSize}
	err = d.send(ctx, loadTimeout, sql, args, func(statement *pgx.QueuedQuery) { statement.Query(read) })
	return last, len(records)-before == pageSize, err
}

// appendEntry is the statement that stores an entry. On a retry, it writes the entry again even if it is stored
// already: an attempt that was cancelled while it waited for a synchronous standby is visible but not replicated, and
// only another commit waits for the standby again. It also raises synchronous_commit to "on", so that the commit waits
// for the standby's disk.
const appendEntry = `WITH head AS (
	UPDATE {heads} SET number = $3, entry = $3, entry_at = now(), hash = $4
	WHERE cluster = $1 AND term = $2 AND server = pg_postmaster_start_time()
		AND (number = $3::bigint - 1 OR number = $3 AND hash = $4)
	RETURNING 1
), deleted AS (
	DELETE FROM {records} WHERE cluster = $1 AND key = ANY ($7::text[]) AND EXISTS (SELECT FROM head)
), written AS (
	INSERT INTO {records} (cluster, key, value)
	SELECT $1, key, value FROM unnest($5::text[], $6::bytea[]) AS given (key, value) WHERE EXISTS (SELECT FROM head)
	ON CONFLICT (cluster, key) DO UPDATE SET value = excluded.value
)
SELECT EXISTS (SELECT FROM head),
	CASE WHEN current_setting('synchronous_commit') NOT IN ('on', 'remote_apply')
		THEN set_config('synchronous_commit', 'on', true) END`

// Append implements ledger.Store.
func (d *Database) Append(ctx context.Context, session string, e ledger.Entry) error {
	var keys, deleted []string
	var values [][]byte
	for key, value := range e.Writes {
		if value == nil {
			deleted = append(deleted, key)
		} else {
			keys = append(keys, key)
			values = append(values, value)
		}
	}
	hash := e.Hash(session)
	done := false
	err := d.query(ctx, appendEntry, []any{d.opts.Cluster, session, e.Number, hash, keys, values, deleted}, &done, nil)
	switch {
	case sqlState(err) == noTable:
		return fmt.Errorf("%w: its tables were dropped", ledger.ErrDeposed)
	case errors.Is(err, errNoAnswer):
		return fmt.Errorf("%w; if synchronous_standby_names is set, check that the standby runs", err)
	case err != nil:
		return err
	case !done:
		return ledger.ErrDeposed
	}
	d.head = hash
	d.Observe(e.Number)
	return nil
}

// EntrySize implements ledger.Sizer.
func (*Database) EntrySize() ledger.EntrySize { return ledger.LargeEntries }

// VerifyHead implements ledger.Verifier.
func (d *Database) VerifyHead(ctx context.Context) error {
	r, err := d.readAndCompare(ctx)
	if err == nil && r.hash != d.head {
		return fmt.Errorf("%w: the store was restored or changed", ledger.ErrDeposed)
	}
	return err
}
