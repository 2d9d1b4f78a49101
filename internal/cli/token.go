package cli

import (
	"errors"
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
		Use: "token", Short: "Add, list and revoke the tokens of the token file",
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	parent.AddCommand(tokenNewCommand(s), tokenListCommand(s), tokenRevokeCommand(s))
	return parent
}

// authFileFlag is the --auth-file flag, which the token commands share.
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
		groups, patterns, instances     []string
	)
	cmd := &cobra.Command{
		Use: "new", Aliases: []string{"add"},
		Short: "Add a token to the token file, and print it once",
		Long: `Add a token to the token file, and print it. The file keeps only a hash, so the token cannot be
shown again.

To rotate a token, add a second token under the same name, distribute it, and run "token revoke NAME
--keep-newest".`,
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
			if strings.Contains(strings.Join(groups, ""), "*") {
				s.warnf("for a pattern of groups, use --group-pattern")
			}
			e := auth.Entry{
				Principal: auth.Principal{
					Name: name, Scope: auth.Scope(scope), Groups: groups, GroupPatterns: splitNames(patterns, known),
					Instances: instances,
				},
				CreatedAt: time.Now(), Origin: auth.ThisProcess(),
			}
			if err := limitToken(&e, expires, rateLimit); err != nil {
				return err
			}
			token, err := auth.Append(path, e)
			if err != nil {
				return tokenError(err)
			}
			if s.errIsTerminal() {
				s.warnf("the token of %s (%s) is shown this once", name, scope)
			}
			s.printf("%s\n", token)
			return nil
		},
	}
	file.register(cmd)
	cmd.Flags().StringVar(&name, "name", "", "the token's user, as shown in logs (required)")
	cmd.Flags().StringVar(&scope, "scope", "", "its scope: worker, members, viewer, operator or admin (required)")
	cmd.Flags().StringArrayVar(&groups, "group", nil, "the groups that it may access, as in a,b (default all)")
	cmd.Flags().StringArrayVar(&patterns, "group-pattern", nil,
		"a pattern of groups that it may access, such as 'orders-*'; repeat for more")
	cmd.Flags().StringArrayVar(&instances, "instance", nil,
		"a pattern of instance ids that it may act as, such as 'orders-*'; repeat for more (default all)")
	cmd.Flags().StringVar(&expires, "expires", "", "when it stops working, such as 90d or 2027-01-31 (default never)")
	cmd.Flags().StringVar(&rateLimit, "rate-limit", "", "its limit in requests a second, or off (default the service's limit)")
	return cmd
}

// namesInTokenFile returns a function that reports whether a group or an instance is already named in the token file.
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

func tokenRevokeCommand(s *streams) *cobra.Command {
	file := &authFileFlag{streams: s}
	var keepNewest bool
	cmd := &cobra.Command{
		Use:   "revoke NAME",
		Short: "Remove the tokens of a name from the token file",
		Long: `Remove a name's tokens from the token file. Each replica refuses them within a second of getting the
changed file. If a team has no admin's token or identity left, coordsvc also disables its webhooks.
Otherwise they stay, so check their added_by in the output of webhook list -o json.`,
		Example: `  coordsvc token revoke --auth-file tokens.yaml alice
  coordsvc token revoke --auth-file tokens.yaml orders-worker --keep-newest`,
		Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			path, err := file.get()
			if err != nil {
				return err
			}
			name := strings.TrimSpace(args[0])
			revoked, err := auth.Revoke(path, name, keepNewest)
			if err != nil {
				return tokenError(err)
			}
			s.printf("%s: %d revoked\n", printable(name), revoked)
			return nil
		},
	}
	file.register(cmd)
	cmd.Flags().BoolVar(&keepNewest, "keep-newest", false, "keep the name's newest token, to finish a rotation")
	return cmd
}

// tokenError gives an error in the user's input the exit code for wrong usage. It leaves other errors as they are.
func tokenError(err error) error {
	if _, ok := errors.AsType[*auth.InvalidError](err); ok {
		return &exitError{exitUsage, err}
	}
	return err
}
