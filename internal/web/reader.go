package web

import (
	"net/http"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
)

// reader is what a caller may see and do here.
type reader struct {
	// scope is the token's; "" without a token file.
	scope auth.Scope
	// groups are those that the token is bound to.
	groups model.Team
	// readOnly hides all actions, whatever the token allows.
	readOnly bool
}

func (s *site) readerOf(r *http.Request) reader {
	p, _ := auth.From(r.Context())
	return reader{p.Scope, p.Team(), s.ReadOnly(r.Context())}
}

func (r reader) bound() bool { return r.groups.Bound() }

// sourcesFor restricts the site's data to the reader's groups.
func (s *site) sourcesFor(r reader) (Reader, Webhooks) {
	if !r.bound() {
		return s.Reader, s.Webhooks
	}
	return team{s.Reader, r.groups}, s.Webhooks.For(r.groups)
}

// needed is the scope that an action needs. What decides where events are sent is an admin's.
func needed(action string) auth.Scope {
	switch action {
	case "add-webhook", "rotate-secret", "enable", "disable":
		return auth.Admin
	}
	return auth.Operator
}

// refusesAction reports whether the reader's binding excludes an action, because it concerns all groups.
func (r reader) refusesAction(action string) bool { return r.bound() && action == "hand-over" }

// refusesPage reports whether the reader's binding excludes a page. group is the one that the address names, or "".
func (r reader) refusesPage(page route, group string) bool {
	return r.bound() && (page.path == "/system" || group != "" && !r.groups.Has(group))
}

// mayDo reports whether the reader may do an action; for "", what operators do.
func (p *screen) mayDo(action string) bool {
	return !p.reader.readOnly && (p.Login == nil || p.reader.scope.Allows(needed(action))) &&
		!p.reader.refusesAction(action)
}

// refuseUnbound answers a request for more than the token's groups. The page repeats nothing of the address.
func (s *site) refuseUnbound(w http.ResponseWriter, r *http.Request) {
	s.refuse(auth.RefusedBinding)
	s.fail(w, r, http.StatusForbidden, "Your token does not allow this",
		"It is bound to the groups "+s.readerOf(r).groups.String()+".")
}

// firstGroup is the one that a bound reader sees if the address names none.
func (p *screen) firstGroup() string {
	if len(p.sum.Groups) > 0 {
		return p.sum.Groups[0].Group
	}
	return p.reader.groups.Names()[0]
}
