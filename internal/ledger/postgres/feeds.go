package postgres

import (
	"context"
	"fmt"
	"strings"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

// The change feeds that receive every new table. A slot of pgoutput receives only what a publication lists. So does
// that of Supabase Realtime, which passes the list to its plugin.
const (
	slots = `SELECT 'the replication slot ' || quote_ident(slot_name) FROM pg_replication_slots
		WHERE database = current_database() AND plugin <> 'pgoutput' AND slot_name !~ '^supabase_realtime_'`
	publicationsOfAllTables = ` UNION SELECT 'the publication ' || quote_ident(pubname) FROM pg_publication
		WHERE puballtables`
	publicationsOfTheSchema = ` UNION SELECT 'the publication ' || quote_ident(pubname) FROM pg_publication p
		JOIN pg_publication_namespace ON pnpubid = p.oid JOIN pg_namespace n ON n.oid = pnnspid WHERE nspname = $1::text`
)

// feeds returns the names of the replication slots and publications that would receive coordsvc's tables, or "".
func (d *Database) feeds(ctx context.Context) (string, error) {
	var version int
	if err := d.query(ctx, `SELECT current_setting('server_version_num')::int / 10000`, nil, &version); err != nil {
		return "", err
	}
	all := slots
	var args []any
	if version >= 10 {
		all += publicationsOfAllTables
	}
	if version >= 15 {
		all += publicationsOfTheSchema
		args = append(args, d.opts.Schema)
	}
	var names []string
	err := d.query(ctx, `SELECT ARRAY (`+all+` ORDER BY 1)`, args, &names)
	return strings.Join(names, " and "), err
}

// refuseFeeds returns an error if new tables would be included in a change feed. A subscriber that lacks one table
// stops replicating all of them.
func (d *Database) refuseFeeds(ctx context.Context) error {
	feeds, err := d.feeds(ctx)
	if err != nil || feeds == "" {
		return err
	}
	return fmt.Errorf("%w: PostgreSQL: no tables were created, because %s would receive them. That can stop "+
		"its subscribers, and shows them the replicas' secret. Give coordsvc a database of its own",
		ledger.ErrUnavailable, feeds)
}

// warnOfFeeds logs a warning if the existing tables are included in a change feed. Failing would not protect the feed
// any more, and would stop the service.
func (d *Database) warnOfFeeds(ctx context.Context) {
	if feeds, _ := d.feeds(ctx); feeds != "" { // errors are ignored here, because Load reports an outage
		d.opts.Logger.Warn("a change feed receives the store's tables and their secrets; "+
			"move the store to a database of its own", "feeds", feeds)
	}
}
