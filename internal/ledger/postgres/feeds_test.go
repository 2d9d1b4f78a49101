//go:build engines

package postgres

import (
	"bytes"
	"crypto/rand"
	"log/slog"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCreateMakesNoTablesThatAChangeFeedWouldReceive(t *testing.T) {
	t.Parallel()
	version, err := strconv.Atoi(shared(t).SQL(1, "SELECT current_setting('server_version_num')::int / 10000"))
	require.NoError(t, err)
	for name, c := range map[string]struct {
		since      int // publications came with 10, and our build of 9.5 lacks test_decoding
		sql, named string
	}{
		"all tables":     {10, "CREATE PUBLICATION everything FOR ALL TABLES", "the publication everything"},
		"its schema":     {15, "CREATE PUBLICATION ours FOR TABLES IN SCHEMA coordsvc", "the publication ours"},
		"a decoder":      {10, "SELECT pg_create_logical_replication_slot('cdc', 'test_decoding')", "slot cdc"},
		"another schema": {15, "CREATE PUBLICATION theirs FOR TABLES IN SCHEMA public", ""},
		"Supabase":       {10, "SELECT pg_create_logical_replication_slot('supabase_realtime_replication_slot', 'test_decoding')", ""},
		"no table":       {10, "SELECT pg_create_logical_replication_slot('listed', 'pgoutput')", ""},
	} {
		if version < c.since {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			database := "app_" + strings.ToLower(rand.Text())
			shared(t).SQL(1, "CREATE DATABASE "+database+" TEMPLATE template0")
			p := newPlace(t, strings.Replace(direct(shared(t)), "/postgres?", "/"+database+"?", 1))
			admin, err := pgx.Connect(t.Context(), p.url)
			require.NoError(t, err)
			defer func() { assert.NoError(t, admin.Close(t.Context())) }()
			run := func(sql string) int64 {
				tag, err := admin.Exec(t.Context(), sql)
				require.NoError(t, err)
				return tag.RowsAffected()
			}
			run("CREATE SCHEMA coordsvc")
			run(c.sql)
			defer run("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots " +
				"WHERE database = current_database()")
			d := p.open()
			var log bytes.Buffer
			d.opts.Logger = slog.New(slog.NewTextHandler(&log, nil))
			if c.named != "" {
				eventually(t, func() error { // a busy machine may time out first
					if _, err := d.readOrCreate(t.Context()); err != nil && !strings.Contains(err.Error(), c.named) {
						return err
					}
					return nil
				})
				assert.Zero(t, run("SELECT FROM pg_tables WHERE schemaname = 'coordsvc'"))
				run(Statements("coordsvc", "admin")) // as an administrator or an earlier version may have
			}
			require.NoError(t, lead(t, d).write("a"))
			assert.Contains(t, log.String(), c.named)
			assert.Equal(t, c.named != "", log.Len() > 0)
		})
	}
}
