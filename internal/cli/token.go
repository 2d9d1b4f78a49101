package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/cli/settings"
)

func tokenCommand(s *streams) *cobra.Command {
	parent := &cobra.Command{
		Use: "token", Short: "Add tokens to the token file, and list them",
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	parent.AddCommand(tokenNewCommand(s), tokenListCommand(s))
	return parent
}

// authFileFlag is the flag that both share.
type authFileFlag struct {
	streams *streams
	path    string
}

func (f *authFileFlag) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.path, "auth-file", "", "the token file [COORDSVC_AUTH_FILE] (required)")
}

func (f *authFileFlag) get() (string, error) {
	path := f.path
	if path == "" {
		path = f.streams.getenv(settings.EnvPrefix + "AUTH_FILE")
	}
	if path == "" {
		return "", usageError("--auth-file is missing")
	}
	return path, nil
}

func tokenNewCommand(s *streams) *cobra.Command {
	file := &authFileFlag{streams: s}
	var (
		name, scope, expires, rateLimit string
		groups, instances               []string
	)
	cmd := &cobra.Command{
		Use:   "new",
		Short: "Add a token to the token file, and print it once",
		Long: `Add a token to the token file, and print it. A missing file is created. The file keeps
only the token's SHA-256, so it cannot be shown again. A running service accepts it within a second.

To rotate a token, add a second under the same name, distribute it, and remove the old entry.
Tokens of one name must have the same scope, groups and instances.`,
		Example: `  coordsvc token new --auth-file tokens.yaml --name orders-worker --scope worker --group orders --instance 'orders-*'
  coordsvc token new --auth-file tokens.yaml --name alice --scope operator --expires 90d`,
		RunE: func(*cobra.Command, []string) error {
			path, err := file.get()
			if err != nil {
				return err
			}
			known := namesInTokenFile(path)
			groups = splitNames(groups, known)
			instances = splitNames(instances, known)
			s.warnOfOddNames(groups...)
			e := auth.Entry{
				Principal: auth.Principal{Name: name, Scope: auth.Scope(scope), Groups: groups, Instances: instances},
				CreatedAt: time.Now(), Origin: auth.ThisProcess(),
			}
			if err := limitToken(&e, expires, rateLimit); err != nil {
				return err
			}
			token, err := auth.Append(path, e)
			if err != nil {
				return tokenError(err)
			}
			if s.watched() {
				s.warnf("the token of %s (%s) is shown this once", name, scope)
			}
			s.printf("%s\n", token)
			return nil
		},
	}
	file.register(cmd)
	cmd.Flags().StringVar(&name, "name", "", "the token's user, as shown in logs (required)")
	cmd.Flags().StringVar(&scope, "scope", "", "its scope: worker, operator, viewer or admin (required)")
	cmd.Flags().StringArrayVar(&groups, "group", nil, "the groups that it may access, as in a,b (default all)")
	cmd.Flags().StringArrayVar(&instances, "instance", nil,
		"a pattern of instance ids that it may act as, such as 'orders-*'; repeat for more (default all)")
	cmd.Flags().StringVar(&expires, "expires", "", "when it stops working, such as 90d or 2027-01-31 (default never)")
	cmd.Flags().StringVar(&rateLimit, "rate-limit", "", "its requests a second, or off (default the service's limit)")
	return cmd
}

// namesInTokenFile returns a test for the groups and instances that a token file has already.
func namesInTokenFile(path string) func(name string) bool {
	tokens, err := auth.Load(path)
	return func(name string) bool {
		return err == nil && slices.ContainsFunc(tokens.Entries(), func(e auth.Entry) bool {
			return slices.Contains(e.Groups, name) || slices.Contains(e.Instances, name)
		})
	}
}

// limitToken applies the flags --expires and --rate-limit.
func limitToken(e *auth.Entry, expires, rateLimit string) (err error) {
	if rateLimit != "" {
		if e.RateLimit, err = auth.ParseRateLimit(rateLimit); err != nil {
			return usageError("--rate-limit %v", err)
		}
	}
	if expires == "" {
		return nil
	}
	if after, notALength := parse.Length(expires); notALength == nil {
		e.ExpiresAt = e.CreatedAt.Add(after)
	} else if e.ExpiresAt, err = auth.ParseExpiry(expires); err != nil {
		return usageError("--expires %v, or a duration such as 90d", err)
	}
	if e.Expired(e.CreatedAt) {
		return usageError("--expires must be in the future")
	}
	if e.ExpiresAt.UTC().Year() > 9999 {
		return usageError("--expires must be before the year 10000; leave it out for a token that never expires")
	}
	return nil
}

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
	rows := table{{"NAME", "SCOPE", "GROUPS", "INSTANCES", "CREATED", "EXPIRES", "RATE LIMIT"}}
	items := []map[string]any{}
	for _, e := range tokens.Entries() {
		if !overlap(groups, e.Groups) {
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
			e.Name, e.Scope, orAll(e.Groups), orAll(e.Instances), timestamp(&e.CreatedAt), expires,
			cmp.Or(e.RateLimitText(), defaultRate),
		})
		items = append(items, withRateLimit(item, e.Principal))
	}
	answer := map[string]any{"items": items}
	var accounts []map[string]any
	for _, a := range tokens.Accounts() {
		if !overlap(groups, a.Groups) {
			continue
		}
		instances := orAll(nil)
		if a.BindToPod {
			instances = "(its pod)"
		}
		rows = append(rows, []any{
			a.Name, a.Scope, orAll(a.Groups), instances, "(ServiceAccount)", neverExpires,
			cmp.Or(a.RateLimitText(), defaultRate),
		})
		accounts = append(accounts, withRateLimit(map[string]any{
			"name": a.Name, "scope": a.Scope, "groups": a.Groups, "bind_to_pod": a.BindToPod,
		}, a.Principal))
	}
	if accounts != nil {
		answer["service_accounts"] = accounts
	}
	if output.json {
		return s.printJSON(answer)
	}
	s.printf("%s", withoutUnusedLimits(rows))
	return nil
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

// withRateLimit adds a principal's own limit to its JSON, where 0 means off.
func withRateLimit(item map[string]any, p auth.Principal) map[string]any {
	if p.RateLimit != 0 {
		item["rate_limit"] = max(p.RateLimit, 0)
	}
	return item
}

func orAll(list []string) string {
	if len(list) == 0 {
		return "(all)"
	}
	return strings.Join(list, ",")
}

// tokenError gives what the caller must put right the exit code of wrong usage, and leaves what the machine refused.
func tokenError(err error) error {
	var invalid *auth.InvalidError
	if errors.As(err, &invalid) {
		return &exitError{exitUsage, err}
	}
	return err
}
