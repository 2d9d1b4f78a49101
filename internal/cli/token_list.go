package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/auth"
)

func tokenListCommand(s *streams) *cobra.Command {
	file := &authFileFlag{streams: s}
	var output outputFormat
	var groups []string
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the entries of the token file, without their secrets",
		RunE: func(*cobra.Command, []string) error {
			path, err := file.get()
			if err != nil {
				return err
			}
			tokens, err := auth.Load(path)
			if err != nil {
				return tokenError(err)
			}
			for _, warning := range tokens.Warnings() {
				_, _ = fmt.Fprintln(s.err, "coordsvc: warning:", warning)
			}
			return listTokens(s, tokens, splitNames(groups, namesInTokenFile(path)), output)
		},
	}
	cmd.Flags().StringArrayVar(&groups, "group", nil, "only the tokens that may access these groups, as in a,b")
	output.register(cmd)
	file.register(cmd)
	return cmd
}

func listTokens(s *streams, tokens *auth.Tokens, groups []string, output outputFormat) error {
	rows := table{{
		"NAME", "SCOPE", "GROUPS", "INSTANCES", instant.heading("CREATED"), instant.heading("EXPIRES"),
		"RATE LIMIT",
	}}
	items := []map[string]any{}
	for _, e := range tokens.Entries() {
		if !reachesAny(e.Principal, groups) {
			continue
		}
		item := map[string]any{
			"name": e.Name, "scope": e.Scope, "groups": e.Groups, "instances": e.Instances, "created_at": e.CreatedAt,
		}
		expires := neverExpires
		if !e.ExpiresAt.IsZero() {
			item["expires_at"] = e.ExpiresAt
			expires = timestamp(&e.ExpiresAt)
		}
		if e.Expired(time.Now()) {
			expires += " (expired)"
		}
		rows = append(rows, []any{
			e.Name, e.Scope, orAll(e.Team().Names()), orAll(e.Instances), timestamp(&e.CreatedAt), expires,
			cmp.Or(e.RateLimitText(), defaultRate),
		})
		items = append(items, withOptions(item, e.Principal))
	}
	response := map[string]any{"items": items}
	var accounts []map[string]any
	for _, a := range tokens.Accounts() {
		if !reachesAny(a.Principal, groups) {
			continue
		}
		instances := orAll(nil)
		if a.BindToPod {
			instances = "(its pod)"
		}
		rows = append(rows, issuedRow(a.Principal, instances, "(ServiceAccount)"))
		accounts = append(accounts, withOptions(map[string]any{
			"name": a.Name, "scope": a.Scope, "groups": a.Groups, "bind_to_pod": a.BindToPod,
		}, a.Principal))
	}
	if accounts != nil {
		response["service_accounts"] = accounts
	}
	var identities []map[string]any
	for _, id := range tokens.Identities() {
		if !reachesAny(id.Principal, groups) {
			continue
		}
		rows = append(rows, issuedRow(id.Principal, orAll(nil), "(identity)"))
		identities = append(identities, withOptions(map[string]any{
			"issuer": id.Issuer, "audience": id.Audience, "claims": id.Claims, "scope": id.Scope, "groups": id.Groups,
		}, id.Principal))
	}
	if identities != nil {
		response["identities"] = identities
	}
	if output.json {
		return s.printJSON(response)
	}
	s.printf("%s", withoutUnusedLimits(rows))
	return nil
}

// issuedRow returns the table row of a ServiceAccount or an OpenID Connect identity.
func issuedRow(p auth.Principal, instances, kind string) []any {
	return []any{
		p.Name, p.Scope, orAll(p.Team().Names()), instances, kind, neverExpires, cmp.Or(p.RateLimitText(), defaultRate),
	}
}

const neverExpires, defaultRate = "(never)", "(default)"

// withoutUnusedLimits drops the last two columns if no entry has an expiry or a rate limit.
func withoutUnusedLimits(rows table) table {
	n := len(rows[0]) - 2
	limited := func(row []any) bool { return row[n] != neverExpires || row[n+1] != defaultRate }
	if slices.ContainsFunc(rows[1:], limited) {
		return rows
	}
	for i := range rows {
		rows[i] = rows[i][:n]
	}
	return rows
}

// withOptions adds a principal's patterns and its own limit to its JSON. A limit of 0 means off.
func withOptions(item map[string]any, p auth.Principal) map[string]any {
	if len(p.GroupPatterns) > 0 {
		item["group_patterns"] = p.GroupPatterns
	}
	if p.RateLimit != 0 {
		item["rate_limit"] = max(p.RateLimit, 0)
	}
	return item
}

func reachesAny(p auth.Principal, groups []string) bool {
	return len(groups) == 0 || slices.ContainsFunc(groups, p.Team().Has)
}

func orAll(list []string) string {
	if len(list) == 0 {
		return "(all)"
	}
	return strings.Join(list, ",")
}
