package pods

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/auth"
)

const (
	// maxPods bounds the cache. Beyond it, a token costs a signature check for each request.
	maxPods = 200_000
	// clockLeeway admits a new token whose issuer's clock is ahead.
	clockLeeway = time.Minute
)

// Options configures New.
type Options struct {
	// File names the accounts.
	File *auth.File
	// Audience must be among those of a token. So a token for the API server or another service is refused.
	Audience string
	// Get reads a path of the API server as JSON. It is called only while the file names an account.
	Get    func(ctx context.Context, path string, into any) error
	Logger *slog.Logger
}

// Source is an auth.TokenSource that accepts the file's tokens, and those of the ServiceAccounts that it names.
type Source struct {
	*auth.File

	audience   string
	issuer     *issuer
	logRefusal rate.Sometimes

	mu       sync.RWMutex
	verified map[hash]pod
}

type hash = [sha256.Size]byte

// pod is what a verified token says.
type pod struct {
	account string
	// instances has the pod's name. It is empty for a token that is bound to no pod.
	instances []string
	expires   time.Time
	// keys verified the token. When the issuer's keys change, it is verified again.
	keys *keySet
}

// New returns a source that refuses all pods until Run has read the issuer's keys.
func New(o Options) *Source {
	return &Source{
		File: o.File, audience: o.Audience, verified: map[hash]pod{},
		issuer:     &issuer{get: o.Get, log: o.Logger},
		logRefusal: rate.Sometimes{Interval: time.Second},
	}
}

// Run keeps the file and the issuer's keys up to date until ctx ends.
func (p *Source) Run(ctx context.Context) error {
	var beside sync.WaitGroup
	defer beside.Wait()
	beside.Go(func() { p.issuer.run(ctx, p.HasAccounts, p.forgetExpired) })
	return p.File.Run(ctx)
}

// Problem says why the file's newest version is not in force, or why its accounts cannot sign in.
func (p *Source) Problem() string {
	if problem := p.File.Problem(); problem != "" || !p.HasAccounts() {
		return problem
	}
	return p.issuer.problem()
}

// Verify implements auth.TokenSource.
func (p *Source) Verify(token string) (auth.Principal, bool) {
	if !strings.HasPrefix(token, "eyJ") { // every JWT begins so
		return p.File.Verify(token)
	}
	principal, err := p.verifyPod(token)
	if err != nil {
		p.logRefusal.Do(func() { p.issuer.log.Warn("ServiceAccount token refused", slog.Any("reason", err)) })
	}
	return principal, err == nil
}

func (p *Source) verifyPod(token string) (_ auth.Principal, err error) {
	if !p.HasAccounts() {
		return auth.Principal{}, errors.New("the token file has no service_accounts")
	}
	sum := sha256.Sum256([]byte(token))
	p.mu.RLock()
	caller, cached := p.verified[sum]
	p.mu.RUnlock()
	cached = cached && caller.keys == p.issuer.keys.Load()
	if !cached {
		if caller, err = p.check(token); err != nil {
			return auth.Principal{}, err
		}
	}
	principal, err := p.admit(caller)
	if err == nil && !cached {
		p.remember(sum, caller)
	}
	return principal, err
}

// admit asks the version of the file that is in force, so removing an account revokes its tokens.
func (p *Source) admit(caller pod) (auth.Principal, error) {
	account, known := p.Account(caller.account)
	switch {
	case !time.Now().Before(caller.expires):
		return auth.Principal{}, fmt.Errorf("a token of %s has expired; the worker must reread its token file", caller.account)
	case !known:
		return auth.Principal{}, fmt.Errorf("%s is not among the token file's service_accounts", caller.account)
	case account.BindToPod && len(caller.instances) == 0:
		return auth.Principal{}, fmt.Errorf("%s has bind_to_pod, and this token names no pod", caller.account)
	case account.BindToPod:
		account.Instances = caller.instances
	}
	return account.Principal, nil
}

// claims are those of a bound ServiceAccount token.
type claims struct {
	jwt.Claims

	Kubernetes struct {
		Namespace string `json:"namespace"`
		Account   named  `json:"serviceaccount"`
		Pod       named  `json:"pod"`
	} `json:"kubernetes.io"`
}

type named struct {
	Name string `json:"name"`
}

// check verifies all but the expiry. Its errors quote only what the issuer has signed.
func (p *Source) check(token string) (pod, error) {
	signed, err := jwt.ParseSigned(token, []jose.SignatureAlgorithm{jose.RS256, jose.ES256, jose.ES384, jose.ES512})
	if err != nil {
		return pod{}, errors.New("it is not a JWT with a signature that Kubernetes makes")
	}
	keys, err := p.issuer.keysWith(signed.Headers[0].KeyID)
	if err != nil {
		return pod{}, err
	}
	var c claims
	if signed.Claims(keys.set, &c) != nil {
		return pod{}, errors.New("its signature is wrong")
	}
	caller := pod{account: auth.AccountName(c.Kubernetes.Namespace, c.Kubernetes.Account.Name), keys: keys}
	switch {
	case c.Issuer != keys.issuer:
		return pod{}, fmt.Errorf("its issuer is %q, not %q", c.Issuer, keys.issuer)
	case !c.Audience.Contains(p.audience):
		return pod{}, fmt.Errorf("a token of %s has the audience %q; project one with the audience %q", caller.account,
			c.Audience, p.audience)
	case c.Expiry == nil:
		return pod{}, fmt.Errorf("a token of %s has no expiry", caller.account)
	case c.NotBefore.Time().After(time.Now().Add(clockLeeway)):
		return pod{}, fmt.Errorf("a token of %s is not valid yet; check the clocks", caller.account)
	}
	caller.expires = c.Expiry.Time()
	if name := c.Kubernetes.Pod.Name; name != "" {
		caller.instances = []string{name}
	}
	return caller, nil
}

func (p *Source) remember(sum hash, caller pod) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.verified) < maxPods {
		p.verified[sum] = caller
	}
}

func (p *Source) forgetExpired() {
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.verified, func(_ hash, caller pod) bool { return now.After(caller.expires) })
}
