package cli

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/cli/settings"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/plaintext"
	"github.com/coordsvc/coordsvc/internal/transport/certs"
)

const (
	envServer     = "COORDSVC_SERVER"
	envCAFile     = "COORDSVC_TLS_CA_FILE"
	defaultServer = "http://127.0.0.1:8080"
	callTimeout   = 10 * time.Second
)

// clientFlags are the flags that all client commands share.
type clientFlags struct {
	streams *streams
	server  string
	// tokenFile has the bearer token. Without it, the token comes from the environment.
	tokenFile string
	// caFile has the CA certificates for an https:// server. holds is the server's own certificate file, which is
	// pinned when the server runs on this machine.
	caFile, holds string
	timeout       time.Duration
	retries       int
	quiet         bool
	output        outputFormat
	// current selects the server that responded last. It grows by one for each failed attempt.
	current int
	warned  []string
	// jobToken is the newest ID token that a pipeline has issued to this command.
	jobToken string
	// kept is the connection that all requests use, or nil if each opens its own.
	kept *connection
}

func (f *clientFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.server, "server", "",
		"comma-separated URLs of the replicas [COORDSVC_SERVER] (default "+defaultServer+")")
	cmd.Flags().StringVar(&f.tokenFile, "token-file", "",
		"a file with the access token, instead of ["+envToken+"]")
	f.registerTrust(cmd)
	parse.DurationVar(cmd.Flags(), &f.timeout, "timeout", callTimeout, "timeout of the request, including retries")
	cmd.Flags().IntVar(&f.retries, "retries", 5, "retries after no response, 429, 502, 503 or 504")
	cmd.Flags().BoolVarP(&f.quiet, "quiet", "q", false, "do not print the result")
}

func (f *clientFlags) registerTrust(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.caFile, "tls-ca-file", "",
		"PEM file of the CAs that verify an https:// server ["+envCAFile+"] (default the system's)")
}

// transport returns an HTTP transport that trusts the CAs that the flags name.
func (f *clientFlags) transport() (certs.Transport, error) {
	roots, err := certs.OpenAuthorities(cmp.Or(f.caFile, f.streams.getenv(envCAFile)))
	if err != nil {
		return nil, usageError("--tls-ca-file: %w", err)
	}
	t := &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12},
	}
	if f.holds != "" {
		if t.DialTLSContext, err = certs.DialerForCertificate(f.holds, roots); err != nil {
			return nil, fmt.Errorf("%sTLS_CERT_FILE: %w", settings.EnvPrefix, err)
		}
	}
	return roots.Transport(t), nil
}

// serverList returns the items of --server, or else of its variable. Spaces separate them too, because no URL has one.
func serverList(s *streams, flag string) []string {
	return parse.List(strings.Join(strings.Fields(cmp.Or(flag, s.getenv(envServer), defaultServer)), ","))
}

// servers returns the replicas' URLs. It drops a query, because people copy the URL from the dashboard.
func (f *clientFlags) servers() (all []string, _ error) {
	for _, server := range serverList(f.streams, f.server) {
		u, err := url.Parse(server)
		if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
			return nil, usageError("--server: %q is not a URL such as %s", server, defaultServer)
		}
		base := url.URL{Scheme: u.Scheme, User: u.User, Host: u.Host, Path: u.Path, RawPath: u.RawPath}
		all = append(all, strings.TrimSuffix(base.String(), "/"))
	}
	if all == nil {
		return nil, usageError("--server has no URL; give one such as %s", defaultServer)
	}
	return all, nil
}

// apiError is an error response of the service.
type apiError struct {
	status int
	// kind is the problem's type. A proxy's response has none.
	kind   string
	title  string
	detail string
	errors []struct{ Pointer, Detail string }
}

func (r *apiError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "the service answered %d", r.status)
	for _, part := range []string{r.title, r.detail} {
		if part != "" {
			b.WriteString(": " + part)
		}
	}
	for _, e := range r.errors {
		fmt.Fprintf(&b, "\n  %s: %s", e.Pointer, e.Detail)
	}
	if isProblem(r, "no-such-path") {
		b.WriteString("\n  Either the service is older than this command, or the path in --server is wrong.")
	}
	if r.status == http.StatusUnauthorized {
		b.WriteString("\n  Set " + envToken + " to a valid token, or name a file with --token-file.")
	}
	return b.String()
}

// retryable reports whether a retry may succeed.
func (r *apiError) retryable() bool {
	return r.status == http.StatusTooManyRequests || r.status == http.StatusBadGateway ||
		r.status == http.StatusServiceUnavailable || r.status == http.StatusGatewayTimeout
}

// call sends one request, and retries it after temporary errors. Workers' messages are safe to repeat: a heartbeat is
// idempotent, and a second shutdown notification is merged into the first.
func (f *clientFlags) call(ctx context.Context, method, path string, body any) ([]byte, error) {
	return f.send(ctx, request{method: method, path: path, body: body})
}

func (f *clientFlags) send(ctx context.Context, r request) ([]byte, error) {
	c := f.kept
	if c == nil {
		var err error
		if c, err = f.connect(); err != nil {
			return nil, err
		}
		defer c.close()
	}
	c.mayHaveChanged = false
	response, err := c.fetch(ctx, r)
	if exitCode(err) == exitUnreachable && !strings.HasPrefix(r.path, "/readyz") {
		err = withUnreadyParts(ctx, *f, err)
	}
	return response, err
}

// tokenOf returns the bearer token from the file, if one is named, and otherwise from the environment. It is "" without
// one.
func tokenOf(s *streams, file string) (string, error) {
	if file == "" {
		return strings.TrimSpace(s.getenv(envToken)), nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return "", fmt.Errorf("--token-file: %w", err)
	}
	return strings.TrimSpace(plaintext.Decode(string(text))), nil
}

func readAPIError(status int, response []byte) *apiError {
	var problem struct {
		Type, Title, Detail string
		Errors              []struct{ Pointer, Detail string }
	}
	r := &apiError{status: status}
	if json.Unmarshal(response, &problem) == nil {
		r.kind = problem.Type
		r.title = problem.Title
		r.errors = problem.Errors
		if len(r.errors) == 0 { // otherwise the detail only repeats them
			r.detail = strings.TrimPrefix(problem.Detail, model.ErrLimit.Error()+": ") // the title says that
		}
	}
	return r
}

// classify wraps an error with the exit code that it should cause.
func classify(servers []string, err error) error {
	var refused *apiError
	switch {
	case err == nil, exitCode(err) == exitUsage:
		return err
	case errors.Is(err, errUnknownOutcome):
		return &exitError{exitUnreachable, err}
	case errors.As(err, &refused) && refused.retryable():
		return &exitError{exitUnreachable, refused}
	case errors.As(err, &refused):
		return &exitError{exitRefused, refused}
	}
	return &exitError{exitUnreachable, fmt.Errorf("cannot reach %s: %w", strings.Join(servers, ", "), err)}
}

func (f *clientFlags) print(response []byte) {
	if f.quiet {
		return
	}
	var indented bytes.Buffer
	if json.Indent(&indented, bytes.TrimSpace(response), "", "  ") != nil {
		indented.Reset()
		indented.Write(response)
	}
	f.streams.printf("%s\n", indented.Bytes())
}

// keyValues reads KEY=VALUE flags.
func keyValues(flag string, entries []string) (map[string]string, error) {
	values := make(map[string]string, len(entries))
	for _, e := range entries {
		key, value, found := strings.Cut(e, "=")
		if !found || key == "" {
			return nil, usageError("--%s: %q is not KEY=VALUE", flag, e)
		}
		values[key] = value
	}
	return values, nil
}
