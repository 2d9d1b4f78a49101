//go:build engines

package postgres

import (
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ledger"
)

func TestLoadReadsEveryPageOfItsOwnClusterOnlyForTheHolder(t *testing.T) {
	t.Parallel()
	p := newPlace(t, direct(shared(t)))
	neighbour := *p
	neighbour.cluster += "2"
	require.NoError(t, lead(t, neighbour.open()).write("theirs"))
	w, writes := lead(t, p.open()), map[string][]byte{}
	for i := range 2 * pageSize {
		writes[strconv.Itoa(i)] = []byte(rand.Text())
	}
	require.NoError(t, w.Append(t.Context(), w.session, ledger.Entry{Number: w.number + 1, Writes: writes}))
	assert.Equal(t, writes, lead(t, p.open()).found)
	_, _, err := w.Load(t.Context(), w.session)
	assert.ErrorIs(t, err, ledger.ErrDeposed)
}

// An index takes 2,704 bytes. The longest key has three names of 255 bytes, each byte escaped.
func TestAppendTakesTheLongestKeyOfTheLongestCluster(t *testing.T) {
	t.Parallel()
	random := func(n int) (s string) {
		for len(s) < n {
			s += rand.Text()
		}
		return s[:n]
	}
	p := newPlace(t, direct(shared(t)))
	p.cluster = random(255)
	assert.NoError(t, lead(t, p.open()).write(random(3*3*255+40)))
}

func role(t *testing.T, options ...string) string {
	t.Helper()
	name := "role " + rand.Text()
	shared(t).SQL(1, fmt.Sprintf(`CREATE ROLE %q LOGIN PASSWORD 'p@ss/w:rd'`, name))
	for _, option := range options {
		shared(t).SQL(1, fmt.Sprintf("ALTER ROLE %q %s", name, option))
	}
	return name
}

func (p *place) as(role string) *place {
	p.url, p.schema = shared(p.t).URLAs(role, "p@ss/w:rd"), role+`'s "own"`
	return p
}

// life uses every statement.
func life(t *testing.T, d *Database) error {
	t.Helper()
	if _, err := d.readAndCompare(t.Context()); err != nil {
		return err
	}
	l := &lease{db: d}
	session, _, err := l.Take(t.Context(), elector.Holder{})
	if err != nil {
		return err
	}
	w := &writer{Database: d, t: t, session: session}
	if _, w.number, err = d.Load(t.Context(), session); err != nil {
		return err
	}
	if err := w.write("a"); err != nil {
		return err
	}
	return l.Free(t.Context(), session, elector.Holder{})
}

func TestStatementsGrantWhatIsNeededAndNoMore(t *testing.T) {
	t.Parallel()
	name := role(t)
	p := newPlace(t, "").as(name)
	require.ErrorContains(t, life(t, p.open()), "`coordsvc store schema`")
	shared(t).SQL(1, Statements(p.schema, name))
	require.NoError(t, life(t, p.open()))
	for _, privilege := range []string{
		"USAGE ON SCHEMA {schema}", "SELECT ON {leases}", "INSERT ON {leases}", "UPDATE ON {leases}",
		"SELECT ON {heads}", "INSERT ON {heads}", "UPDATE ON {heads}",
		"SELECT ON {records}", "INSERT ON {records}", "UPDATE ON {records}", "DELETE ON {records}",
	} {
		shared(t).SQL(1, Statements(p.schema, name)+names(p.schema, name).Replace("REVOKE "+privilege+" FROM {role}"))
		p.cluster = rand.Text()
		assert.ErrorContains(t, life(t, p.open()), "`coordsvc store schema`", privilege)
	}
}

func TestCreateNeedsOnlyASchemaOfItsOwnAndReplicasMayStartTogether(t *testing.T) {
	t.Parallel()
	name := role(t)
	p := newPlace(t, "").as(name)
	shared(t).SQL(1, names(p.schema, name).Replace("CREATE SCHEMA {schema} AUTHORIZATION {role}"))
	var starting sync.WaitGroup
	for range 6 {
		d := p.open()
		starting.Go(func() {
			_, err := d.readAndCompare(t.Context())
			assert.NoError(t, err)
		})
	}
	starting.Wait()
	assert.NoError(t, life(t, p.open()))
}

func TestRenewAndAppendDoNotConflictUnderADatabasesStrictDefaults(t *testing.T) {
	t.Parallel()
	p := newPlace(t, "").as(role(t, "SUPERUSER", "SET default_transaction_isolation = serializable",
		"SET search_path = nowhere", "SET statement_timeout = '5s'", "SET bytea_output = 'escape'"))
	w := lead(t, p.open())
	var renewing sync.WaitGroup
	renewing.Go(func() {
		for range 200 {
			assert.NoError(t, (&lease{db: w.Database}).Renew(t.Context(), w.session))
		}
	})
	for range 200 {
		assert.NoError(t, w.write("a"))
	}
	renewing.Wait()
}

// Under serializable isolation, a scan of a table conflicts with every write to it. The delay stands for a slow disk:
// one cluster is then always committing, and each retry of the other would fail.
func TestAppendDoesNotConflictWithAnotherCluster(t *testing.T) {
	t.Parallel()
	strict := role(t, "SUPERUSER", "SET default_transaction_isolation = serializable", "SET enable_indexscan = off",
		"SET enable_bitmapscan = off", "SET commit_delay = 50000", "SET commit_siblings = 0")
	schema := "s" + strings.ToLower(rand.Text())
	var writers []*writer
	for range 2 {
		p := newPlace(t, "").as(strict)
		p.schema = schema
		writers = append(writers, lead(t, p.open()))
	}
	var writing sync.WaitGroup
	for _, w := range writers {
		writing.Go(func() {
			for range 10 {
				assert.NoError(t, w.write("a"))
			}
		})
	}
	writing.Wait()
}

func TestOpenUsesARotatedPasswordForNewConnections(t *testing.T) {
	t.Parallel()
	name := role(t, "SUPERUSER")
	p := newPlace(t, "").as(name)
	w := lead(t, p.open())
	shared(t).SQL(1, fmt.Sprintf(`ALTER ROLE "%[1]s" PASSWORD 'rotated';
		SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '%[1]s'`, name))
	eventually(t, func() error {
		if err := w.write("a"); err == nil || !strings.Contains(err.Error(), "password authentication failed") {
			return fmt.Errorf("not refused yet: %w", err)
		}
		return nil
	})
	p.url = shared(t).URLAs(name, "rotated")
	eventually(t, func() error { return w.write("a") })
}

func TestAppendEndsTheTermWhenTheTablesAreDropped(t *testing.T) {
	t.Parallel()
	p := newPlace(t, direct(shared(t)))
	p.schema = rand.Text()
	w := lead(t, p.open())
	require.NoError(t, w.write("a"))
	shared(t).SQL(1, names(p.schema, "").Replace("DROP SCHEMA {schema} CASCADE"))
	require.ErrorIs(t, w.write("b"), ledger.ErrDeposed)
	require.ErrorIs(t, w.VerifyHead(t.Context()), errGone)
	require.NoError(t, life(t, p.open())) // a replica that starts now makes the tables
	assert.Greater(t, lead(t, w.Database).number, w.number)
}

// The statements are in the order of pg_restore --clean.
func TestARunningReplicaWaitsForTheEndOfARestore(t *testing.T) {
	t.Parallel()
	p := newPlace(t, direct(shared(t)))
	p.schema = rand.Text()
	w := lead(t, p.open())
	require.NoError(t, w.write("a"))
	run := func(sql string) { shared(t).SQL(1, names(p.schema, "").Replace(sql)) }
	run(`CREATE TABLE {schema}.l AS TABLE {leases}; CREATE TABLE {schema}.h AS TABLE {heads};
		CREATE TABLE {schema}.r AS TABLE {records}`)
	require.NoError(t, w.write("lost"))
	for _, step := range []string{
		"DROP TABLE {records}", "DROP TABLE {leases}, {heads}",
		"CREATE TABLE {heads} (LIKE {schema}.h); CREATE TABLE {leases} (LIKE {schema}.l)",
		"CREATE TABLE {records} (LIKE {schema}.r)",
		"INSERT INTO {heads} TABLE {schema}.h; INSERT INTO {leases} TABLE {schema}.l",
		"INSERT INTO {records} TABLE {schema}.r",
		"ALTER TABLE {heads} ADD PRIMARY KEY (cluster); ALTER TABLE {leases} ADD PRIMARY KEY (cluster)",
	} {
		run(step)
		_, err := w.readAndCompare(t.Context())
		require.ErrorIs(t, err, errGone, step)
	}
	run("ALTER TABLE {records} ADD PRIMARY KEY (cluster, key)")
	assert.Equal(t, map[string][]byte{"a": {1}}, lead(t, w.Database).found)
	assert.Equal(t, w.number, w.TakeRollback().Lost)
}

func TestAppendWaitsAsLongAsTheLeaseAllows(t *testing.T) {
	t.Parallel()
	p := newPlace(t, direct(shared(t)))
	p.schema, p.lease = rand.Text(), 30*time.Second
	w := lead(t, p.open())
	shared(t).SQL(1, names(p.schema, "").Replace(`CREATE FUNCTION {schema}.slow() RETURNS trigger LANGUAGE plpgsql
			AS 'BEGIN PERFORM pg_sleep(2.2); RETURN NEW; END';
		CREATE TRIGGER slow AFTER UPDATE ON {heads} FOR EACH ROW EXECUTE PROCEDURE {schema}.slow()`))
	assert.NoError(t, w.write("a"))
}
