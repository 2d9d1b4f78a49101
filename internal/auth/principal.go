package auth

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/glob"
)

// Scope is what a principal may do.
type Scope string

// The scopes. admin includes operator, and operator includes viewer. Both may also act as a worker, for tests by hand.
// worker allows nothing else. members is the part of operator that lists and edits members.
const (
	Worker   Scope = "worker"
	Members  Scope = "members"
	Viewer   Scope = "viewer"
	Operator Scope = "operator"
	Admin    Scope = "admin"
)

// Valid reports whether s is a known scope.
func (s Scope) Valid() bool {
	return s == Worker || s == Members || s == Viewer || s == Operator || s == Admin
}

// Allows reports whether this scope includes the needed one.
func (s Scope) Allows(need Scope) bool {
	switch s {
	case Admin:
		return need.Valid()
	case Operator:
		return need.Valid() && need != Admin
	case Viewer, Worker, Members:
		return need == s
	}
	return false
}

// Principal is a caller: its name, what it may do, and for which peers. The zero Principal may do nothing and sees no
// group, so code that forgets to authenticate reveals nothing. Do not change its lists, because other readers of the
// file share them.
type Principal struct {
	// Name is empty unless the caller has authenticated.
	Name  string
	Scope Scope
	// Groups has literal names, and GroupPatterns has patterns with the syntax of Instances. Use Team to read both.
	Groups, GroupPatterns []string
	// Instances are patterns for the ids of the workers that it may act for. If there are none, it may act for all. `*`
	// matches any text including slashes, `?` any one character, and `[a-z]` one of a class.
	Instances []string
	// RateLimit is its limit of requests per second, or 0 for the service's limit, or Unlimited.
	RateLimit int
	// Entries has the matching identities of a caller with several scopes, the highest scope first. See For.
	Entries []Principal
}

// Unrestricted returns the principal of every caller of a service that has no token file.
func Unrestricted() Principal { return Principal{Scope: Admin} }

// Authenticated reports whether the caller has proved who it is.
func (p Principal) Authenticated() bool { return p.Name != "" }

// Unlimited is the RateLimit of a principal without a rate limit.
const Unlimited = -1

// ParseRateLimit reads a number of requests a second. Both 0 and off are Unlimited.
func ParseRateLimit(text string) (int, error) {
	if text == "0" || strings.EqualFold(text, "off") {
		return Unlimited, nil
	}
	n, err := strconv.Atoi(strings.ReplaceAll(text, "_", ""))
	if err != nil || n < 1 || n > MaxRateLimit {
		return 0, fmt.Errorf("must be a number of requests a second, from 1 to %d, or off", MaxRateLimit)
	}
	return n, nil
}

// MaxRateLimit is the largest valid rate limit, which is more than a replica can serve.
const MaxRateLimit = 1_000_000

// RateLimitText returns the limit in the form that ParseRateLimit reads, or "" for the service's limit.
func (p Principal) RateLimitText() string {
	switch p.RateLimit {
	case 0:
		return ""
	case Unlimited:
		return "off"
	}
	return strconv.Itoa(p.RateLimit)
}

// SameRights reports whether two principals may do the same, for the same groups and instances.
func (p Principal) SameRights(other Principal) bool {
	if p.Entries != nil || other.Entries != nil {
		return slices.EqualFunc(p.Entries, other.Entries, Principal.SameRights)
	}
	return p.Scope == other.Scope && sameSet(p.Groups, other.Groups) && sameSet(p.Instances, other.Instances) &&
		sameSet(p.GroupPatterns, other.GroupPatterns)
}

// Team returns the groups that the principal may see. One with a scope but without a list of groups sees all of them.
func (p Principal) Team() model.Team {
	if p.Scope == "" {
		return model.NoGroups()
	}
	return model.Team{Groups: p.Groups, Patterns: p.GroupPatterns}
}

// CoversInstance reports whether the principal may act for a worker with this id, in any group.
func (p Principal) CoversInstance(instanceID string) bool {
	return len(p.Instances) == 0 || slices.ContainsFunc(p.Instances, func(pattern string) bool {
		return glob.Match(pattern, instanceID)
	})
}

// The reasons for rejecting a request. They are label values in metrics.
const (
	RefusedUnknown = "unauthenticated"
	RefusedScope   = "scope"
	RefusedBinding = "binding"
)

// RefusalReasons lists all reasons for rejecting a request.
func RefusalReasons() []string { return []string{RefusedUnknown, RefusedScope, RefusedBinding} }

// contextKey is the context key of the principal.
type contextKey struct{}

// With returns a context that carries the principal.
func With(ctx context.Context, p Principal) context.Context {
	return context.WithValue(ctx, contextKey{}, p)
}

// From returns the principal that the context carries, or else the zero Principal, which has no rights.
func From(ctx context.Context) Principal {
	p, _ := ctx.Value(contextKey{}).(Principal)
	return p
}

// TeamOf returns the groups of the context's principal. A context without a principal has no group.
func TeamOf(ctx context.Context) model.Team { return From(ctx).Team() }
