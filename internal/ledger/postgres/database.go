package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/transport/throttle"
)

// Options configures Open. All but Logger are required.
type Options struct {
	// URL is called for each new connection, so that the user and password can be rotated.
	URL             func() (string, error)
	Schema, Cluster string
	// Identity names the connections in pg_stat_activity.
	Identity string
	// Lease is how long a silent leader keeps its lock.
	Lease  time.Duration
	Logger *slog.Logger
}

// leaderValidity returns how long a leader keeps leading after a renewal. It stops a fifth of the lease before a
// follower may take over.
func (o Options) leaderValidity() time.Duration { return o.Lease * 4 / 5 }

// statementLimit returns the timeout of one statement.
func (o Options) statementLimit() time.Duration { return max(statementTimeout, o.leaderValidity()) }

// maxConnections allows one connection each for the writer, the elector, and releasing the lease.
const maxConnections = 3

// statementTimeout bounds one statement, unless the lease allows more. loadTimeout bounds one page of a load.
const statementTimeout, loadTimeout = 2 * time.Second, 30 * time.Second

// The SQLSTATE codes that need more than a retry.
const (
	noTable, noSchema, denied, readOnly = "42P01", "3F000", "42501", "25006"
	noFunction, noFeature               = "42883", "0A000"
)

var errNoAnswer = errors.New("no answer")

// Database is one cluster's data in a PostgreSQL database. It implements ledger.Store for one writer, and Elector
// provides its leader election.
type Database struct {
	opts  Options
	pool  *pgxpool.Pool
	names *strings.Replacer
	local atomic.Pointer[net.TCPAddr]
	// lastHost is the host and port of the newest connection.
	lastHost atomic.Pointer[string]
	// rowsFound is true once this process has found the cluster's lease and head rows.
	rowsFound atomic.Bool

	ledger.RollbackDetector
	// head is the hash that this writer stored last.
	head string
	// resumed is the newest entry that the last load found.
	resumed uint64
}

// Open returns a Database without connecting, so that a replica can start while the server is down.
func Open(ctx context.Context, o Options) (*Database, error) {
	config, err := o.config()
	if err != nil {
		return nil, err
	}
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	d := &Database{opts: o, names: names(o.Schema, "")}
	params := config.ConnConfig.RuntimeParams
	params["application_name"] = cmp.Or(params["application_name"], "coordsvc "+o.Identity)
	config.BeforeConnect = d.beforeConnect
	// Callers retry anyway. A ping that fails would keep its connection's place in the pool for 15 s.
	config.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false }
	if d.pool, err = pgxpool.NewWithConfig(context.WithoutCancel(ctx), config); err != nil {
		return nil, err
	}
	return d, nil
}

func (o Options) config() (*pgxpool.Config, error) {
	url, err := o.URL()
	if err != nil {
		return nil, err
	}
	return parse(url)
}

// Close closes the connections.
func (d *Database) Close() error {
	d.pool.Close()
	return nil
}

// LocalIP is the address from which this replica last connected; nil if it has not, or uses a Unix socket.
func (d *Database) LocalIP() net.IP { return cmp.Or(d.local.Load(), &net.TCPAddr{}).IP }

// withConn runs requests on one connection, and adds an explanation to their error.
func (d *Database) withConn(
	ctx context.Context,
	limit time.Duration,
	run func(context.Context, *pgx.Conn) error,
) error {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("%w within %v", errNoAnswer, limit))
	defer cancel()
	conn, err := d.pool.Acquire(ctx)
	if err == nil {
		err = run(ctx, conn.Conn())
		if conn.Conn().IsClosed() {
			conn.Hijack()  // or it keeps its place in the pool while pgx tries to cancel its statement
			d.pool.Reset() // the pool's other connections go to the same server
		}
		conn.Release()
	}
	switch {
	case err == nil || errors.Is(err, pgx.ErrNoRows):
		return err
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	// The server has become a standby, and its host name may point to the new primary by now.
	case sqlState(err) == readOnly:
		d.pool.Reset()
	case sqlState(err) == noFunction, sqlState(err) == noFeature:
		err = fmt.Errorf("%w; the store needs PostgreSQL itself, and not a similar server such as CockroachDB", err)
	case sqlState(err) == denied:
		err = fmt.Errorf("%w; an administrator has to run what `coordsvc store schema` prints", err)
	case isDataError(sqlState(err)):
		return fmt.Errorf("%w: PostgreSQL: %w", ledger.ErrRefused, err)
	}
	return fmt.Errorf("%w: PostgreSQL: %w", ledger.ErrUnavailable, err)
}

func isDataError(code string) bool {
	const dataException, constraintViolation, limitExceeded = "22", "23", "54"
	return len(code) > 2 && slices.Contains([]string{dataException, constraintViolation, limitExceeded}, code[:2])
}

func sqlState(err error) string {
	if refusal, is := errors.AsType[*pgconn.PgError](err); is {
		return refusal.Code
	}
	return ""
}

// readCommitted overrides the role's default isolation. Under serializable, the statements of different clusters
// conflict, and a busy cluster starves the others. The setting ends with its transaction, so it suits PgBouncer.
const readCommitted = "SET transaction_isolation = 'read committed'"

// send runs one statement as a transaction of its own, in one round trip. read says how to read its result.
func (d *Database) send(
	ctx context.Context, limit time.Duration, sql string, args []any, read func(*pgx.QueuedQuery),
) error {
	patient, cancel := context.WithTimeout(ctx, limit/2)
	defer cancel()
	return throttle.Call(patient, isBusy, func() error {
		var batch pgx.Batch
		batch.Queue(readCommitted)
		read(batch.Queue(d.names.Replace(sql), args...))
		return d.withConn(ctx, limit, func(ctx context.Context, c *pgx.Conn) error {
			return c.SendBatch(ctx, &batch).Close()
		})
	})
}

// isBusy reports whether an error is caused by the server's other clients, such as a deadlock or too many connections.
func isBusy(err error) bool {
	const tooManyConnections, lockTimeout, deadlock = "53300", "55P03", "40P01"
	return slices.Contains([]string{tooManyConnections, lockTimeout, deadlock}, sqlState(err)) ||
		strings.Contains(err.Error(), "no more connections allowed") // PgBouncer has no code for it
}

// query reads one row.
func (d *Database) query(ctx context.Context, sql string, args []any, into ...any) error {
	return d.send(ctx, d.opts.statementLimit(), sql, args, func(statement *pgx.QueuedQuery) {
		statement.QueryRow(func(row pgx.Row) error { return row.Scan(into...) })
	})
}

// exec reports whether a statement changed a row.
func (d *Database) exec(ctx context.Context, sql string, args ...any) (changed bool, err error) {
	err = d.send(ctx, d.opts.statementLimit(), sql, args, func(statement *pgx.QueuedQuery) {
		statement.Exec(func(tag pgconn.CommandTag) error {
			changed = tag.RowsAffected() > 0
			return nil
		})
	})
	return changed && err == nil, err // the commit can fail after the statement has reported its rows
}
