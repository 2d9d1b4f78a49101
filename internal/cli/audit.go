package cli

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/query"
)

func auditCommand(s *streams) *cobra.Command {
	client := &clientFlags{streams: s}
	var search, since string
	limit := 20
	cmd := &cobra.Command{
		Use: "audit", Short: "List what operators have changed, and who did it",
		Long: `List the newest changes by operators and pipelines, oldest first. A search finds the records that have
each of its words, in whole or in part and in any case.`,
		Example: "  coordsvc audit orders --search invoices",
	}
	cmd.Flags().StringVar(&search, "search", "", "only records with these words: people, actions, names or values")
	cmd.Flags().StringVar(&since, "since", "", "only changes of the last 2h, or since a time in RFC 3339")
	cmd.Flags().IntVar(&limit, "limit", limit, "how many records to print; with --since, the default is all")
	return client.listByGroup(cmd, func(ctx context.Context, groups []string) error {
		from, err := timeFlag("--since", since)
		if err != nil {
			return err
		}
		if limit < 1 {
			return usageError("--limit must be at least 1")
		}
		filter := withoutEmpty(url.Values{"q": {search}, "since": {from}})
		all, err := getAllOf[rest.AuditRecord](ctx, client, "/v1/audit", filter, groups)
		if err != nil {
			return err
		}
		slices.Reverse(all)
		slices.SortStableFunc(all, func(a, b decoded[rest.AuditRecord]) int { return a.value.At.Compare(b.value.At) })
		if (from == "" || cmd.Flags().Changed("limit")) && len(all) > limit {
			s.warnf("these are the newest %d of %d records; --limit or --since lists more", limit, len(all))
			all = all[len(all)-limit:]
		} else if len(all) == 0 {
			client.warnOfUnknownGroups(ctx, groups...)
		}
		client.printf("%s", auditTable(valuesOf(all), search))
		return client.printJSON(map[string]any{"items": all})
	})
}

// auditTable has a row for each of a record's first changes.
func auditTable(all []rest.AuditRecord, search string) table {
	const changesShown = 3
	rows := table{{instant.heading("TIME"), "BY", "ACTION", "GROUP", "OBJECT", detail.heading("CHANGE")}}
	for i := range all {
		r := &all[i]
		changes := query.FoundFirst(changesOf(r), search)
		add := func(object, change string) {
			rows = append(rows, []any{
				timestamp(&r.At), textOr(r.By, r.Address), r.Action, textOr(r.Group, ""), object, change,
			})
		}
		for _, c := range changes[:min(len(changes), changesShown)] {
			add(c.Kind+" "+c.Title(), describeChange(&c))
		}
		if more := len(changes) - changesShown; more > 0 {
			add(fmt.Sprintf("and %d more", more), "-o json has them")
		}
	}
	return rows
}

func changesOf(r *rest.AuditRecord) (changes []model.Change) {
	for _, c := range r.Changes {
		changes = append(changes, model.Change{
			Kind: c.Kind, Name: c.Name, Label: textOr(c.Label, ""),
			Before: wire.Value(c.Before), After: wire.Value(c.After),
		})
	}
	return changes
}

func describeChange(c *model.Change) string {
	var fields []string
	for _, f := range c.Fields() {
		fields = append(fields, f.Field+": "+f.Text)
	}
	return strings.Trim(c.Verb()+"; "+strings.Join(fields, "; "), "; ")
}
