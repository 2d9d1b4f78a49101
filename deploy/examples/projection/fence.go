package main

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/coordsvc/coordsvc/client"
)

var errReplaced = errors.New("a newer owner has taken the fence")

// takeFence stores the share's token. It ends the session of a former owner that froze while it held the row.
func takeFence(ctx context.Context, db *pgxpool.Pool, share *client.Share) error {
	return pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
		_, err := tx.Exec(ctx, `SET LOCAL lock_timeout = '5s'; SET LOCAL idle_in_transaction_session_timeout = '5s'`)
		if err != nil {
			return err
		}
		_, err = tx.Exec(ctx, `SELECT pg_terminate_backend(pid) FROM fences JOIN pg_stat_activity ON backend_xid = fences.xmax
			WHERE work_group = $1 AND subscription = $2 AND token < $3`, group, share.Subscription, share.Token)
		if err != nil {
			return err
		}
		return checkToken(ctx, tx, share, `INSERT INTO fences VALUES ($1, $2, $3)
			ON CONFLICT (work_group, subscription) DO UPDATE SET token = excluded.token WHERE fences.token <= excluded.token`)
	})
}

// fenced commits the writes, unless a newer owner has taken the fence.
func fenced(ctx context.Context, db *pgxpool.Pool, share *client.Share, writes *pgx.Batch) error {
	return pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `SET LOCAL idle_in_transaction_session_timeout = '10s'`); err != nil {
			return err
		}
		err := checkToken(ctx, tx, share,
			`UPDATE fences SET token = $3 WHERE work_group = $1 AND subscription = $2 AND token <= $3`)
		if err != nil {
			return err
		}
		return tx.SendBatch(ctx, writes).Close()
	})
}

func checkToken(ctx context.Context, tx pgx.Tx, share *client.Share, statement string) error {
	result, err := tx.Exec(ctx, statement, group, share.Subscription, share.Token)
	if err == nil && result.RowsAffected() == 0 {
		return errReplaced
	}
	return err
}
