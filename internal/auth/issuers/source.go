package issuers

import (
	"cmp"
	"context"
	"crypto/sha256"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/auth"
)

// maxVerified limits the cache of verified tokens. Tokens that do not fit are verified on every request.
const maxVerified = 200_000

// Options configures New.
type Options struct {
	// File names the accounts and the identities.
	File *auth.File
	// Audience must be among the audiences of a ServiceAccount's token, so that a token for the API server is rejected.
	Audience string
	// Get reads a path of the API server as JSON. It is called only while the file names an account.
	Get      func(ctx context.Context, path string, into any) error
	Provider Provider
	Store    KeyStore
	// Transport is for requests to the issuers. The default is that of net/http.
	Transport http.RoundTripper
	Logger    *slog.Logger
}

// Provider is the issuer that signs people in. Without an Issuer, there is none.
type Provider struct {
	Issuer, ClientID string
	// ClientSecretFile is "" for a public client.
	ClientSecretFile string
	// Scopes are separated by commas or spaces. "" selects the usual ones that the issuer lists.
	Scopes string
}

// Source is an auth.TokenSource that accepts the file's tokens, and those of the issuers.
type Source struct {
	*auth.File

	opts   Options
	client *http.Client
	// apiServer has the cluster's keys. clusterIssuer is asked only for one that the API server lacks, as on EKS.
	apiServer, clusterIssuer *issuer
	logRefusal               rate.Sometimes

	mu sync.RWMutex
	// listed has the login provider and the issuers that the file names, by their auth.IssuerName.
	listed   map[string]*issuer
	verified map[[sha256.Size]byte]verifiedToken
}

// verifiedToken is the cached result of verifying a token. It is valid as long as the file and the keys are unchanged.
type verifiedToken struct {
	principal auth.Principal
	expires   time.Time
	file      *auth.Tokens
	signer
}

// New returns a source that refuses the issuers' tokens until Run has read their keys.
func New(o Options) *Source {
	o.Provider.Issuer = auth.IssuerName(o.Provider.Issuer)
	if o.Transport == nil {
		o.Transport = http.DefaultTransport
	}
	s := &Source{
		File: o.File, opts: o, client: &http.Client{Transport: guardedTransport{o.Transport}, Timeout: requestTimeout},
		listed: map[string]*issuer{}, verified: map[[sha256.Size]byte]verifiedToken{},
		logRefusal: rate.Sometimes{Interval: time.Second},
	}
	s.apiServer = s.newIssuer("API server", s.discoverAtAPIServer)
	s.clusterIssuer = s.newIssuer("cluster", func(ctx context.Context) (*keySet, error) {
		return s.discover(ctx, auth.IssuerName(s.apiServer.keys.Load().Issuer))
	})
	return s
}

func (s *Source) newIssuer(name string, fetch func(context.Context) (*keySet, error)) *issuer {
	return &issuer{name: name, fetch: fetch, stored: s.storedKeys, log: s.opts.Logger}
}

// Run keeps the file and the issuers' keys up to date until ctx ends.
func (s *Source) Run(ctx context.Context) error {
	var beside sync.WaitGroup
	defer beside.Wait()
	beside.Go(func() { s.apiServer.run(ctx, s.HasAccounts) })
	beside.Go(func() {
		s.clusterIssuer.run(ctx, func() bool { return s.HasAccounts() && s.clusterIssuer.keys.Load() != nil })
	})
	beside.Go(func() { s.runListed(ctx) })
	beside.Go(func() { s.storeKeys(ctx) })
	return s.File.Run(ctx)
}

// runListed runs the key refresh of each configured issuer, stops it when the issuer is removed, and evicts expired
// tokens from the cache.
func (s *Source) runListed(ctx context.Context) {
	var beside sync.WaitGroup
	defer beside.Wait()
	stops := map[string]context.CancelFunc{}
	start := func(name string) {
		own, stop := context.WithCancel(ctx)
		stops[name] = stop
		i := s.issuerOf(name)
		beside.Go(func() {
			defer stop()
			i.run(own, func() bool { return true })
		})
	}
	tidy := time.Tick(refreshEvery)
	for look := time.Tick(minFetchInterval); ctx.Err() == nil; {
		names := s.listedNames()
		for _, name := range names {
			if stops[name] == nil {
				start(name)
			}
		}
		for name, stop := range stops {
			if !slices.Contains(names, name) {
				stop()
				delete(stops, name)
				s.forgetIssuer(name)
			}
		}
		select {
		case <-ctx.Done():
		case <-look:
		case <-tidy:
			s.forgetExpired()
		}
	}
}

func (s *Source) listedNames() (names []string) {
	add := func(name string) {
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	add(s.opts.Provider.Issuer)
	for _, id := range s.Tokens().Identities() {
		add(id.Issuer)
	}
	return names
}

// issuerOf returns the issuer with a name from listedNames. It creates it if a request needs it before runListed has
// started it.
func (s *Source) issuerOf(name string) *issuer {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.listed[name] == nil {
		fetch := func(ctx context.Context) (*keySet, error) { return s.discover(ctx, name) }
		s.listed[name] = s.newIssuer(name, fetch)
	}
	return s.listed[name]
}

func (s *Source) forgetIssuer(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.listed, name)
}

// Problem returns why the file's newest version was rejected, or why some of its entries cannot sign in.
func (s *Source) Problem() string { return cmp.Or(s.File.Problem(), s.problemOfIssuers()) }

func (s *Source) problemOfIssuers() string {
	if err := s.apiServer.problem(); err != nil && s.HasAccounts() {
		return "service_accounts cannot sign in without the cluster's keys: " + err.Error()
	}
	for _, name := range s.listedNames() {
		if err := s.issuerOf(name).problem(); err != nil {
			return "identities cannot sign in without the keys of " + err.Error()
		}
	}
	ofProvider := func(id auth.Identity) bool { return id.Issuer == "" }
	if s.opts.Provider.Issuer == "" && slices.ContainsFunc(s.Tokens().Identities(), ofProvider) {
		return "identities without an issuer need --oidc-issuer"
	}
	return ""
}

// Identify implements auth.TokenSource.
func (s *Source) Identify(token string) (auth.Principal, error) {
	if strings.Count(token, ".") != 2 { // it is no JWT
		return s.File.Identify(token)
	}
	sum := sha256.Sum256([]byte(token))
	s.mu.RLock()
	a := s.verified[sum]
	s.mu.RUnlock()
	if a.file == s.Tokens() && a.keys == a.issuer.keys.Load() && time.Now().Before(a.expires) {
		return a.principal, nil
	}
	a, err := s.authenticate(token)
	if err != nil {
		s.logRefusal.Do(func() { s.opts.Logger.Warn("issuer's token refused", slog.Any("reason", err)) })
		return auth.Principal{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.verified) < maxVerified {
		s.verified[sum] = a
	}
	return a.principal, nil
}

func (s *Source) authenticate(text string) (verifiedToken, error) {
	t, err := s.verify(text)
	if err != nil {
		return verifiedToken{}, err
	}
	a := verifiedToken{expires: t.Expiry, file: s.Tokens(), signer: t.signer}
	if t.ofCluster {
		if a.principal, err = s.authenticateAccount(a.file, t); err == nil || !t.ofListed {
			return a, err
		}
	}
	matched, err := s.match(a.file, t)
	a.principal = auth.PrincipalOf(s.principalName(t), matched)
	return a, err
}

func (s *Source) forgetExpired() {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.verified, func(_ [sha256.Size]byte, a verifiedToken) bool { return now.After(a.expires) })
}
