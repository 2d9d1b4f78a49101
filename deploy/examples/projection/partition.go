package main

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/coordsvc/coordsvc/client"
)

// partition has the balances of a quarter of the accounts. position is the id of the newest event in them.
type partition struct {
	db       *pgxpool.Pool
	share    *client.Share
	totals   map[int64]int64
	position int64
}

// load reads the balances that were written after the partition's position.
func (p *partition) load(ctx context.Context) error {
	rows, _ := p.db.Query(ctx, // ForEachRow returns its error
		`SELECT account, total, position FROM balances WHERE account % 4 = $1::text::int AND position > $2`,
		p.share.Index, p.position)
	var account, total, position int64
	_, err := pgx.ForEachRow(rows, []any{&account, &total, &position}, func() error {
		p.totals[account] = total
		p.position = max(p.position, position)
		return nil
	})
	return err
}

// advance applies the next events in one transaction. After an error, the totals in memory are no longer valid.
func (p *partition) advance(ctx context.Context) (handled int, behind time.Duration, err error) {
	const batchSize = 100
	rows, _ := p.db.Query(ctx, // ForEachRow returns its error
		`SELECT id, account, amount, at FROM events WHERE account % 4 = $1::text::int AND id > $2 ORDER BY id LIMIT $3`,
		p.share.Index, p.position, batchSize)
	var account, amount int64
	var at time.Time
	var writes pgx.Batch
	_, err = pgx.ForEachRow(rows, []any{&p.position, &account, &amount, &at}, func() error {
		p.totals[account] += amount
		writes.Queue(`INSERT INTO balances VALUES ($1, $2, $3)
			ON CONFLICT (account) DO UPDATE SET total = excluded.total, position = excluded.position`,
			account, p.totals[account], p.position)
		return nil
	})
	handled = writes.Len()
	if err != nil || handled == 0 {
		return 0, 0, err
	}
	if handled == batchSize {
		behind = time.Since(at)
	}
	return handled, behind, fenced(ctx, p.db, p.share, &writes)
}
