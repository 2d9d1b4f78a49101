package web

import (
	"net/http"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

// viewer holds the permissions of the dashboard's user.
type viewer struct {
	// rights is the principal without its name, so that users with equal rights share renderings.
	rights auth.Principal
	// groups are the groups to which the user's token is limited.
	groups model.Team
	// readOnly hides all actions, whatever the token allows.
	readOnly bool
}

func (s *site) viewerOf(r *http.Request) viewer {
	p := auth.From(r.Context())
	p.Name = ""
	return viewer{p, p.Team(), s.ReadOnly(r.Context())}
}

func (r viewer) isLimited() bool { return r.groups.Restricted() }

// sourcesFor restricts the site's data to the reader's groups.
func (s *site) sourcesFor(r viewer) (Reader, Webhooks) {
	if !r.isLimited() {
		return s.Reader, s.Webhooks
	}
	return query.RestrictTo(s.Reader, r.groups), s.Webhooks.For(r.groups)
}

// requiredScope returns the scope that an action needs. Only an admin may change where events are sent.
func requiredScope(action string) auth.Scope {
	switch action {
	case "add-webhook", "edit-webhook", "remove-webhook", "rotate-secret", "enable", "disable":
		return auth.Admin
	}
	return auth.Operator
}

// refusesAction reports whether an action is forbidden because it concerns all groups, and the user is limited to some.
func (r viewer) refusesAction(action string) bool {
	return action == "hand-over" && r.rights.For(requiredScope(action)).Team().Restricted()
}

// refusesPage reports whether a page is forbidden because the user is limited to other groups. group is the one that
// the URL names, or "".
func (r viewer) refusesPage(page route, group string) bool {
	return r.isLimited() && (page.path == "/system" || group != "" && !r.groups.Has(group))
}

// mayDo reports whether the user may do an action. An empty action stands for any action of an operator.
func (p *screen) mayDo(action string) bool {
	need := requiredScope(action)
	return !p.reader.readOnly && p.reader.rights.For(need).Scope.Allows(need) && !p.reader.refusesAction(action)
}

// mayDoTo is like mayDo, for the object that the query parameters name. A user with several roles may see groups that
// they may not change.
func (p *screen) mayDoTo(action string, pairs ...string) bool {
	if may := p.mayDo(action); !may || p.reader.rights.Entries == nil && action != "acknowledge" || len(pairs) == 0 {
		return may
	}
	groups := p.reader.rights.For(requiredScope(action)).Team()
	records, webhooks := p.sourcesFor(viewer{groups: groups})
	var err error
	switch id := pairs[1]; pairs[0] {
	case paramGroup:
		return groups.Has(id)
	case paramPeer, paramSubscription:
		group, _, _ := pairOf(id)
		return groups.Has(group)
	case paramOrphan:
		_, err = records.Orphan(id)
	case paramClaim:
		_, err = records.ClaimByID(id)
	case paramPlan:
		_, err = records.PlanByID(id)
	case paramWebhook:
		_, err = webhooks.Get(id)
	case paramMessage:
		_, err = webhooks.Delivery(id)
	case paramIncident:
		r, _ := records.Incident(id)
		return r.ID != "" && groups.Has(r.Group)
	case paramSilence:
		s, _ := webhooks.Silence(id)
		return groups.Has(s.Group)
	}
	return err == nil
}

// actingAs narrows a request to the groups in which its caller may do an action.
func actingAs(r *http.Request, action string) *http.Request {
	if p := auth.From(r.Context()); p.Entries != nil {
		return r.WithContext(auth.With(r.Context(), p.For(requiredScope(action))))
	}
	return r
}

// forbidGroup responds with 403 to a request for a group that the token does not cover. The page echoes nothing from
// the URL.
func (s *site) forbidGroup(w http.ResponseWriter, r *http.Request) {
	s.refuse(auth.RefusedBinding)
	s.fail(w, r, http.StatusForbidden, "Your token does not allow this",
		"It is bound to the groups "+s.viewerOf(r).groups.String()+".")
}

// canShowWholeTeam reports whether a team has several groups, and the page's data can be read for all of them.
func (p *screen) canShowWholeTeam() bool {
	return len(p.sum.Groups) > 1 && p.route != "/subscriptions" && p.route != "/rollouts" && !p.has(paramBy)
}

// firstGroup returns the group to show otherwise, if the URL names none.
func (p *screen) firstGroup() string {
	if len(p.sum.Groups) > 0 {
		return p.sum.Groups[0].Group
	}
	return p.reader.groups.Names()[0]
}
