package postgres

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
)

const caution = `-- Run this in a database without a publication FOR ALL TABLES, and without other change feeds.
-- These tables hold secrets, and a subscriber that lacks them stops replicating.
`

const createSchema = "CREATE SCHEMA IF NOT EXISTS {schema};\n"

// The fill factor leaves room for the next version of a row on its page, so that updates need no vacuum.
const createTables = `CREATE TABLE IF NOT EXISTS {leases} (
    cluster text COLLATE "C" PRIMARY KEY,
    term text NOT NULL DEFAULT '',
    server timestamptz,
    renewal text NOT NULL DEFAULT '',
    lease_ms bigint NOT NULL DEFAULT 0,
    holder text NOT NULL DEFAULT '{}',
    witnessed bigint NOT NULL DEFAULT 0
) WITH (fillfactor = 20);
CREATE TABLE IF NOT EXISTS {heads} (
    cluster text COLLATE "C" PRIMARY KEY,
    term text NOT NULL DEFAULT '',
    server timestamptz,
    number bigint NOT NULL DEFAULT 0,
    hash text NOT NULL DEFAULT '',
    entry bigint NOT NULL DEFAULT 0,
    entry_at timestamptz,
    began bigint NOT NULL DEFAULT 0,
    resumed bigint NOT NULL DEFAULT 0,
    resumed_at timestamptz
) WITH (fillfactor = 20);
CREATE TABLE IF NOT EXISTS {records} (
    cluster text COLLATE "C",
    key text COLLATE "C",
    value bytea NOT NULL,
    PRIMARY KEY (cluster, key)
);
`

const grants = `GRANT USAGE ON SCHEMA {schema} TO {role};
GRANT SELECT, INSERT, UPDATE ON {leases}, {heads} TO {role};
GRANT SELECT, INSERT, UPDATE, DELETE ON {records} TO {role};
`

// Statements returns the SQL that creates the tables, and grants a role the minimal privileges.
func Statements(schema, role string) string {
	return names(schema, role).Replace(caution + createSchema + createTables + grants)
}

func names(schema, role string) *strings.Replacer {
	table := func(name string) string { return pgx.Identifier{schema, "coordsvc_" + name}.Sanitize() }
	return strings.NewReplacer("{schema}", pgx.Identifier{schema}.Sanitize(), "{role}", pgx.Identifier{role}.Sanitize(),
		"{leases}", table("leases"), "{heads}", table("heads"), "{records}", table("records"))
}

// create creates the tables. It creates the schema only if it is missing, because CREATE SCHEMA needs a privilege even
// with IF NOT EXISTS.
func (d *Database) create(ctx context.Context) error {
	if err := d.refuseFeeds(ctx); err != nil {
		return err
	}
	var exists bool
	if err := d.query(ctx, `SELECT EXISTS (SELECT FROM pg_namespace WHERE nspname = $1)`, []any{d.opts.Schema},
		&exists); err != nil {
		return err
	}
	statements := createTables
	if !exists {
		statements = createSchema + createTables
	}
	// Without the lock, IF NOT EXISTS fails on the catalogue's unique index when replicas start together.
	script := "SELECT pg_advisory_xact_lock(hashtext('coordsvc schema'));\n" + d.names.Replace(statements)
	err := d.withConn(ctx, d.opts.statementLimit(), func(ctx context.Context, c *pgx.Conn) error {
		_, err := c.Exec(ctx, script)
		return err
	})
	if err != nil {
		return fmt.Errorf("create the tables: %w", err)
	}
	return nil
}

// insertClusterRows inserts this cluster's rows.
func (d *Database) insertClusterRows(ctx context.Context) error {
	_, err := d.exec(ctx, `WITH lease AS (INSERT INTO {leases} (cluster) VALUES ($1) ON CONFLICT (cluster) DO NOTHING)
		INSERT INTO {heads} (cluster) VALUES ($1) ON CONFLICT (cluster) DO NOTHING`, d.opts.Cluster)
	return err
}
