//go:build load

package load

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/program"
)

const createJobs = `CREATE TABLE jobs (
		name text PRIMARY KEY, due timestamptz, leased_until timestamptz DEFAULT now(),
		version int DEFAULT 0, state text
	);
	CREATE INDEX ON jobs (due);
	INSERT INTO jobs SELECT 'job-' || gen_random_uuid(), now() + random() * '%d s'::interval FROM generate_series(1, %d)`

// BenchmarkTable runs the same Python steps by coordsvc, and by two tables that are polled with FOR UPDATE SKIP LOCKED.
// One commits each result, and the other batches them. All three run at the same time, each on a PostgreSQL of its own.
// It counts the processor time of all their processes.
func BenchmarkTable(b *testing.B) {
	s := shape{tenants: 1000, workers: 2, every: 10, size: 100}
	b.Setenv("STEP_WAITS", "0.1")
	store, jobs, batchedJobs := engine.StartPostgres(b, 1), engine.StartPostgres(b, 1), engine.StartPostgres(b, 1)
	table := pollTable(b, s, jobs, "table.py")
	batching := pollTable(b, s, batchedJobs, "batching_table.py")
	service := spawn(b, defaultTimeout, "--postgres-url", store.URL(store.Addr(1)))
	ours := stepOn(b, service, s, stepWorker(b, "Python"))

	ourCost := meter(ours, map[string][]process{"service": {service}, "postgres": processesOf(store)})
	tablesCost := meter(table, map[string][]process{"postgres": processesOf(jobs)})
	batchingCost := meter(batching, map[string][]process{"postgres": processesOf(batchedJobs)})
	time.Sleep(measuredFor)
	b.ReportMetric(0, "ns/op")
	cost := ourCost("ours")
	b.ReportMetric(cost/tablesCost("table"), "ratio")
	b.ReportMetric(cost/batchingCost("batching"), "ratio-batching")
}

func pollTable(b *testing.B, s shape, db *engine.Postgres, script string) *steppers {
	b.Helper()
	db.SQL(1, fmt.Sprintf(createJobs, s.every, s.tenants))
	return startSteppers(b, s, "env", "DATABASE_URL="+db.URL(db.Addr(1)),
		program.Built(b, "psycopg/bin/python"), "-B", "testdata/steps/"+script)
}

func processesOf(db *engine.Postgres) (all []process) {
	pids := db.SQL(1, `SELECT string_agg(pid::text, ' ') FROM pg_stat_activity
		WHERE pid <> pg_backend_pid() AND backend_type <> 'autovacuum worker'`)
	for text := range strings.FieldsSeq(pids) {
		pid, _ := strconv.Atoi(text)
		all = append(all, process{pid: pid})
	}
	return all
}

// meter begins a measurement. The function ends and reports it, and returns a step's milliseconds of processor time.
func meter(f *steppers, parts map[string][]process) func(side string) float64 {
	parts["workers"] = f.running
	read := func() map[string]float64 {
		seconds := map[string]float64{}
		for name, all := range parts {
			for _, p := range all {
				seconds[name] += p.cpuSeconds(f.b)
			}
		}
		return seconds
	}
	f.p99(&f.late)
	before, earlierSteps := read(), f.spent().steps
	return func(side string) (total float64) {
		steps := f.spent().steps - earlierSteps
		require.InEpsilon(f.b, float64(f.tenants/f.every)*measuredFor.Seconds(), steps, 0.1, side)
		for name, seconds := range read() {
			ms := (seconds - before[name]) * 1000 / steps
			f.b.ReportMetric(ms, side+"-ms-"+name)
			total += ms
		}
		f.b.ReportMetric(f.p99(&f.late), side+"-s-late-p99")
		return total
	}
}
