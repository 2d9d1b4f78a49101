//go:build clients

package clients_test

import (
	"context"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
)

// ledgerDatabase has the example's tables. A trigger records each write that does not add exactly
// one new event to a balance. It also slows the writes, so that a signal likely hits a transaction.
func ledgerDatabase(t *testing.T) (url string, db *pgxpool.Pool) {
	t.Helper()
	postgres := engine.StartPostgres(t, 1)
	url = postgres.URL(postgres.Addr(1))
	db, err := pgxpool.New(t.Context(), url)
	require.NoError(t, err)
	t.Cleanup(db.Close)
	schema, err := os.ReadFile(root + "/deploy/examples/projection/schema.sql")
	require.NoError(t, err)
	_, err = db.Exec(t.Context(), string(schema)+`
		CREATE TABLE wrong (account BIGINT, position BIGINT);
		CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			PERFORM pg_sleep(0.005);
			IF NEW.position <= OLD.position
				OR NEW.total <> OLD.total + (SELECT amount FROM events WHERE id = NEW.position) THEN
				INSERT INTO wrong VALUES (NEW.account, NEW.position);
			END IF;
			RETURN NEW;
		END $$;
		CREATE TRIGGER audit BEFORE UPDATE ON balances FOR EACH ROW EXECUTE PROCEDURE audit();`)
	require.NoError(t, err)
	return url, db
}

func TestTheProjectionExampleCountsEachEventOnce(t *testing.T) {
	t.Parallel()
	checkProjection(t, 0, func(database string) []string {
		return []string{"env", "DATABASE_URL=" + database, goWorker.path(t, "projection")}
	})
}

// checkProjection ends, kills and freezes the owners of a projection while events arrive.
func checkProjection(t *testing.T, exitAfterSIGTERM int, command func(database string) []string) {
	t.Helper()
	url, db := ledgerDatabase(t)
	server := serve(t, briefly)
	args := command(url)
	start := func() *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
		cmd.Env = append(os.Environ(), "COORDSVC_SERVER="+server)
		cmd.Stderr = t.Output()
		require.NoError(t, cmd.Start())
		t.Cleanup(func() { _ = cmd.Wait() })
		return cmd
	}
	number := func(query string, args ...any) (n int64) {
		require.NoError(t, db.QueryRow(t.Context(), query, args...).Scan(&n))
		return n
	}
	until := func(query string, args ...any) {
		holds := func() bool { return number("SELECT ("+query+")::int", args...) == 1 }
		require.Eventually(t, holds, time.Minute, 50*time.Millisecond, query)
	}
	// handOver waits until all partitions have new owners, and those have written.
	handOver := func(from *exec.Cmd, signal syscall.Signal) *exec.Cmd {
		next := start()
		until("SELECT count(*) = 4 FROM fences")
		token := number("SELECT max(token) FROM fences")
		require.NoError(t, from.Process.Signal(signal))
		until("SELECT min(token) > $1 FROM fences", token)
		until("SELECT min(position) > $1 FROM balances", number("SELECT max(id) FROM events"))
		return next
	}
	ctx, stop := context.WithCancel(t.Context())
	var appending sync.WaitGroup
	defer appending.Wait()
	defer stop()
	appending.Go(func() {
		for ticks := time.Tick(30 * time.Millisecond); ctx.Err() == nil; <-ticks {
			// The backlog has a bound, or a projection that is short of CPU would fall ever further behind.
			_, err := db.Exec(t.Context(), `
				INSERT INTO events (account, amount) SELECT n, 1 + random() * 100 FROM generate_series(0, 7) n
				WHERE (SELECT coalesce(max(id), 0) FROM events) < (SELECT coalesce(min(position), 0) + 80 FROM balances)`)
			assert.NoError(t, err)
		}
	})

	first := start()
	until("SELECT count(*) = 8 FROM balances")
	frozen := handOver(handOver(first, syscall.SIGTERM), syscall.SIGKILL)
	handOver(frozen, syscall.SIGSTOP)
	require.NoError(t, frozen.Process.Signal(syscall.SIGCONT))
	require.NoError(t, frozen.Process.Signal(syscall.SIGTERM))
	_ = frozen.Wait() // the next line checks how it ended
	require.Equal(t, exitAfterSIGTERM, frozen.ProcessState.ExitCode())
	stop()
	appending.Wait()
	until("SELECT (SELECT sum(total) FROM balances) = (SELECT sum(amount) FROM events)")
	assert.Zero(t, number("SELECT count(*) FROM wrong"))
}
