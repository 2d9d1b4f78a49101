package main

import (
	"context"
	"log"
	"os"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/coordsvc/coordsvc/client"
)

const group = "ledger"

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	ctx, stop := client.UntilSignal(context.Background())
	defer stop()
	db, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		return err
	}
	defer db.Close()
	options := client.Options{Servers: strings.Split(os.Getenv("COORDSVC_SERVER"), ","), Group: group, Staged: true}
	return client.Run(ctx, options, map[string]client.Handler{
		"balances-{0..3}": func(ctx context.Context, share *client.Share) error { return project(ctx, db, share) },
	})
}

func project(ctx context.Context, db *pgxpool.Pool, share *client.Share) error {
	p := &partition{db: db, share: share, totals: map[int64]int64{}}
	if err := p.load(ctx); err != nil { // the old owner still writes
		return err
	}
	if _, err := share.Own(ctx); err != nil {
		return err
	}
	if err := takeFence(ctx, db, share); err != nil {
		return err
	}
	if err := p.load(ctx); err != nil { // only what has changed since the first load
		return err
	}
	for {
		handled, behind, err := p.advance(ctx)
		if err != nil {
			return err
		}
		share.Report(p.position, behind)
		share.Load(float64(len(p.totals)))
		if handled == 0 {
			select {
			case <-ctx.Done():
				return nil
			case <-time.After(100 * time.Millisecond):
			}
		}
	}
}
