//go:build engines

package postgres

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
)

func replicated(t *testing.T, server *engine.Postgres, node int, w *writer) {
	t.Helper()
	eventually(t, func() error {
		if server.SQL(node, "SELECT to_regclass('coordsvc.coordsvc_heads') IS NOT NULL") != "t" ||
			server.SQL(node, fmt.Sprintf("SELECT count(*) FROM coordsvc.coordsvc_heads WHERE entry = %d", w.number)) != "1" {
			return errors.New("the standby is behind")
		}
		return nil
	})
}

// settles returns the first answer of the database.
func settles(t *testing.T, ask func() error) (err error) {
	t.Helper()
	eventually(t, func() error {
		if err = ask(); errors.Is(err, ledger.ErrUnavailable) {
			return err
		}
		return nil
	})
	return err
}

func TestAPromotedStandbyThatIsBehindIsReportedOnceByWhoeverLeadsNext(t *testing.T) {
	t.Parallel()
	server := engine.StartPostgres(t, 3)
	p := newPlace(t, server.URL(server.Addr(3), server.Addr(1), server.Addr(2))) // it passes the standby
	first := lead(t, p.open())
	require.NoError(t, first.write("kept"))
	replicated(t, server, 2, first)
	server.Stop(2)
	second := lead(t, p.open())
	require.NoError(t, second.write("lost"))
	server.Kill(1)
	server.Start(2)
	server.Promote(2)

	// The standby has the first term's lease and head again, and the first leader knows of nothing newer.
	require.ErrorIs(t, settles(t, func() error { return first.write("late") }), ledger.ErrDeposed)
	require.ErrorIs(t, (&lease{db: first.Database}).Renew(t.Context(), first.session), elector.ErrLost)
	third := lead(t, p.open())
	assert.Equal(t, map[string][]byte{"kept": {1}}, third.found)
	assert.Greater(t, third.number, second.number)
	require.NoError(t, third.write("next"))
	assert.Nil(t, third.TakeRollback(), "only the second leader knows")

	require.ErrorIs(t, settles(t, func() error { return second.VerifyHead(t.Context()) }), ledger.ErrDeposed)
	require.NoError(t, (&lease{db: third.Database}).Renew(t.Context(), third.session))
	r := third.TakeRollback()
	require.NotNil(t, r)
	assert.Equal(t, []uint64{first.number, second.number}, []uint64{r.Kept, r.Lost})
	assert.WithinDuration(t, time.Now(), *r.Since, 10*time.Minute)
	require.NoError(t, third.VerifyHead(t.Context()))
	assert.Nil(t, third.TakeRollback())
	assert.Nil(t, lead(t, second.Database).TakeRollback())
}

func TestLoadStaysAboveLostEntriesThoughItsClockIsBehind(t *testing.T) {
	t.Parallel()
	w := lead(t, newPlace(t, direct(shared(t))).open())
	const tomorrow = 24 * 3600 * 10_000
	w.Observe(w.number + tomorrow)
	for range 2 { // a term that writes nothing leaves the report to the next
		assert.Greater(t, lead(t, w.Database).number, w.number+tomorrow)
		assert.Equal(t, &ledger.Rollback{Lost: w.number + tomorrow}, w.TakeRollback())
	}
}

// A statement that is cancelled while it waits for the standby is committed on the primary alone.
func TestAppendIsNotAcknowledgedBeforeASynchronousStandbyHasIt(t *testing.T) {
	t.Parallel()
	for _, setting := range []string{"on", "local", "off"} {
		t.Run("synchronous_commit = "+setting, func(t *testing.T) {
			t.Parallel()
			awaitsTheStandby(t, setting)
		})
	}
}

func awaitsTheStandby(t *testing.T, setting string) {
	t.Helper()
	server := engine.StartPostgres(t, 1)
	server.SQL(1, "ALTER ROLE admin SET synchronous_commit = "+setting)
	w := lead(t, newPlace(t, direct(server)).open())
	standby := func(name string) {
		server.SQL(1, "ALTER SYSTEM SET synchronous_standby_names = '"+name+"'")
		server.SQL(1, "SELECT pg_reload_conf()")
	}
	w.opts.Lease = statementTimeout
	standby("absent")
	eventually(t, func() error {
		if w.write("a") == nil {
			return errors.New("the setting is not in force yet")
		}
		return nil
	})
	w.number++
	replicated(t, server, 1, w) // it is visible
	w.number--
	err := w.write("a")
	require.ErrorIs(t, err, ledger.ErrUnavailable)
	require.ErrorContains(t, err, "check that the standby runs")
	standby("")
	assert.NoError(t, settles(t, func() error { return w.write("a") }))
}

func TestAppendIsDurableThoughTheDatabaseCommitsAsynchronously(t *testing.T) {
	t.Parallel()
	server := engine.StartPostgres(t, 1)
	server.SQL(1, "ALTER SYSTEM SET wal_writer_delay = '10s'")
	server.SQL(1, "ALTER DATABASE postgres SET synchronous_commit = off; SELECT pg_reload_conf()")
	w := lead(t, newPlace(t, direct(server)).open())
	require.NoError(t, w.write("a"))
	server.Kill(1)
	server.Start(1)
	assert.Equal(t, map[string][]byte{"a": {1}}, lead(t, w.Database).found)
	assert.Nil(t, w.TakeRollback())
}

func TestUseLeavesAHostThatFellSilent(t *testing.T) {
	t.Parallel()
	proxy := loopback.NewProxy(t, shared(t).Addr(1))
	w := lead(t, newPlace(t, shared(t).URL(proxy.Addr(), shared(t).Addr(1))).open())
	w.opts.Lease = statementTimeout
	proxy.Cut()
	failed := make(chan error)
	for range maxConnections {
		go func() { _, err := w.read(t.Context()); failed <- err }()
	}
	var failures error // a new connection may reach the second host just in time
	for range maxConnections {
		failures = errors.Join(failures, <-failed)
	}
	require.ErrorIs(t, failures, errNoAnswer)
	attempts := 0
	require.NoError(t, settles(t, func() error { attempts++; return w.write("a") }))
	assert.LessOrEqual(t, attempts, 4, "each takes 2 s, and pgx waits 15 s for a silent connection")
}

func TestUseDropsConnectionsThatHaveBecomeReadOnly(t *testing.T) {
	t.Parallel()
	w := lead(t, newPlace(t, direct(shared(t))).open())
	for _, idle := range w.pool.AcquireAllIdle(t.Context()) {
		_, err := idle.Exec(t.Context(), "SET default_transaction_read_only = on")
		require.NoError(t, err)
		idle.Release()
	}
	require.ErrorIs(t, w.write("a"), ledger.ErrUnavailable)
	assert.NoError(t, w.write("a"))
}
