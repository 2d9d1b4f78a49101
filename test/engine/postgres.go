package engine

import (
	"context"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// Postgres is a primary, node 1, with two asynchronous standbys if it has three nodes.
type Postgres struct{ *instance }

// StartPostgres starts one or three nodes, and removes them when the test ends.
func StartPostgres(tb testing.TB, nodes int) *Postgres {
	tb.Helper()
	return &Postgres{start(tb, "postgres", nodes)}
}

// Addr is the host:port of node n.
func (p *Postgres) Addr(n int) string { return p.list("SERVICES_POSTGRES_NODES", n) }

// URL is the superuser's at some addresses, with TLS that verifies the server.
func (p *Postgres) URL(addresses ...string) string {
	login, _, _ := strings.Cut(p.env["SERVICES_POSTGRES_URL"], "@")
	return login + "@" + strings.Join(addresses, ",") + "/postgres?sslmode=verify-full&sslrootcert=" +
		url.QueryEscape(p.env["SERVICES_POSTGRES_CA_FILE"])
}

// URLAs is the URL of node 1 for another role.
func (p *Postgres) URLAs(role, password string) string {
	_, rest, _ := strings.Cut(p.URL(p.Addr(1)), "@")
	return "postgres://" + url.UserPassword(role, password).String() + "@" + rest
}

// Bouncer starts PgBouncer in transaction mode before node 1, and returns its host:port.
func (p *Postgres) Bouncer(tb testing.TB) string {
	tb.Helper()
	program.Need(tb, "pgbouncer")
	out, err := p.services("call", p.name, "bouncer")
	if err != nil {
		p.fail("%v", err)
	}
	return strings.TrimSpace(out)
}

// SQL runs statements on node n as the superuser, and returns the first value of the last one.
func (p *Postgres) SQL(n int, statements string) (value string) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	conn, err := pgx.Connect(ctx, p.URL(p.Addr(n)))
	if err != nil {
		p.fail("%v", err)
	}
	defer func() { _ = conn.Close(ctx) }()
	results, err := conn.PgConn().Exec(ctx, statements).ReadAll()
	if err != nil {
		p.fail("%s: %v", statements, err)
	}
	if rows := results[len(results)-1].Rows; len(rows) > 0 {
		return string(rows[0][0])
	}
	return ""
}

// Stop shuts node n down in the mode "fast".
func (p *Postgres) Stop(n int) { p.node("stop", n) }

// Promote asks the standby n to become a primary.
func (p *Postgres) Promote(n int) { p.node("promote", n) }

// BackUp dumps coordsvc's schema as the manual describes. The returned function restores it under running replicas.
func (p *Postgres) BackUp(tb testing.TB) (restore func()) {
	tb.Helper()
	dump := filepath.Join(tb.TempDir(), "dump")
	run := func(name string, args ...string) {
		// A newer pg_restore sets parameters that an old server lacks, and an older pg_dump refuses a new server.
		tool := filepath.Join(p.env["SERVICES_POSTGRES_BIN"], name)
		out, err := exec.CommandContext(tb.Context(), tool, args...).CombinedOutput()
		require.NoError(tb, err, "%s", out)
	}
	run("pg_dump", "-Fc", "--schema", "coordsvc", "-f", dump, p.URL(p.Addr(1)))
	return func() { run("pg_restore", "--clean", "--single-transaction", "-d", p.URL(p.Addr(1)), dump) }
}
