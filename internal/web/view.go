package web

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
)

// The names of the address's parameters.
const (
	paramGroup   = "group"
	paramStatus  = "status"
	paramQ       = "q"
	paramCursor  = "cursor"
	paramOrphans = "orphans"
	paramShow    = "show"
	paramClaims  = "claims"
	paramState   = "state"
	paramTime    = "time"
	paramRefresh = "refresh"
	paramTheme   = "theme"
	paramPart    = "part"

	paramSort     = "sort"
	paramBy       = "by"
	paramLabel    = "label"
	paramType     = "type"
	paramInstance = "instance"
	paramClaim    = "claim"
	paramCause    = "cause"
	paramFlag     = "flag"
)

// view is everything that an address says. Writing it back gives the same address.
type view struct {
	// route is the path below the base path, escaped.
	route  string
	group  string
	status string
	q      string
	cursor string
	// allOrphans shows resolved ones too.
	allOrphans bool
	// state narrows deliveries, or orphans.
	state string
	// sort is how peers are ordered; by is the label that they are compared by.
	sort, by string
	// label keeps peers with one label, as name=value.
	label string
	// types is a pattern of event types, instance the one peer that events are about.
	types, instance string
	// claim and cause narrow orphans.
	claim, cause string
	// flag keeps peers of which something is said beside their status.
	flag string
	// showAll shows what has ended too.
	showAll bool
	// claimsCursor is the page of the claims, which stand beside another list.
	claimsCursor string
	localTime    bool
	// paused holds for this page only: no link carries it.
	paused bool
	// reader stands in no address.
	reader reader
	// more is what an action's page carries besides; nil elsewhere.
	more url.Values
}

func statuses() []model.Status {
	return []model.Status{
		model.StatusHealthy, model.StatusDraining, model.StatusStale,
		model.StatusTerminated,
	}
}

// texts are the parameters that the view keeps as they are written.
func (v *view) texts() map[string]*string {
	return map[string]*string{
		paramGroup: &v.group, paramStatus: &v.status, paramQ: &v.q, paramCursor: &v.cursor, paramState: &v.state,
		paramClaims: &v.claimsCursor, paramSort: &v.sort, paramBy: &v.by, paramLabel: &v.label, paramType: &v.types,
		paramInstance: &v.instance, paramClaim: &v.claim, paramCause: &v.cause, paramFlag: &v.flag,
	}
}

func parseView(route string, q url.Values) (view, error) {
	v := view{route: route}
	for name, field := range v.texts() {
		*field = q.Get(name)
	}
	wrong := v.wrongNarrowing()
	choose := func(name, off, on string) bool {
		switch q.Get(name) {
		case "", off:
			return false
		case on:
			return true
		}
		wrong = append(wrong, model.FieldError{Pointer: "/" + name, Detail: "must be " + off + " or " + on})
		return false
	}
	v.allOrphans = choose(paramOrphans, "open", "all")
	v.showAll = choose(paramShow, "open", "all")
	v.localTime = choose(paramTime, "utc", "local")
	v.paused = choose(paramRefresh, "on", "off")
	if v.status != "" && !slices.Contains(model.Statuses(), model.Status(v.status)) { // old links may ask for "unknown"
		wrong = append(wrong, model.FieldError{
			Pointer: "/status", Detail: "must be healthy, draining, stale or terminated",
		})
	}
	if len(wrong) > 0 {
		return v, &model.InvalidError{Fields: wrong}
	}
	return v, nil
}

// values are the parameters that differ from the defaults.
func (v view) values() url.Values {
	q := url.Values{}
	for name, values := range v.more {
		q[name] = slices.Clone(values)
	}
	for name, field := range v.texts() {
		if *field != "" {
			q.Set(name, *field)
		}
	}
	if v.allOrphans {
		q.Set(paramOrphans, "all")
	}
	if v.showAll {
		q.Set(paramShow, "all")
	}
	v.modes(q)
	return q
}

// modes are the parameters that every address keeps: how to look, not what at.
func (v view) modes(q url.Values) {
	if v.localTime {
		q.Set(paramTime, "local")
	}
}

func address(base, route string, q url.Values) string {
	if enc := q.Encode(); enc != "" {
		return base + route + "?" + enc
	}
	return base + route
}

func (s *site) url(v view) string { return address(s.BasePath, v.route, v.values()) }

// partURL is where one part of the view is fetched from.
func (s *site) partURL(v view, part string) string {
	q := v.values()
	q.Set(paramPart, part)
	return address(s.BasePath, v.route, q)
}

// pageURL is a page without filters.
func (s *site) pageURL(v view, route string) string {
	q := url.Values{}
	v.modes(q)
	return address(s.BasePath, route, q)
}

// homeURL is the overview without filters.
func (s *site) homeURL(v view) string { return s.pageURL(v, "/") }

// plainURL is the page of the view without filters.
func (s *site) plainURL(v view) string { return s.pageURL(v, v.route) }

// themeURL sets the theme and comes back to the view.
func (s *site) themeURL(v view, theme string) string {
	q := v.values()
	q.Set(paramTheme, theme)
	return address(s.BasePath, v.route, q)
}

// peerURL is a peer's page. An id of dots only would be taken for a relative path, by browsers and proxies alike,
// whether escaped or not, so it is searched for instead.
func (s *site) peerURL(v view, group, id string) string {
	q := url.Values{}
	v.modes(q)
	if group != model.DefaultGroup {
		q.Set(paramGroup, group)
	}
	if id == "." || id == ".." {
		q.Set(paramQ, id)
		return address(s.BasePath, "/", q)
	}
	return address(s.BasePath, peerRoute(id), q)
}

func peerRoute(id string) string { return "/peers/" + url.PathEscape(id) }

const themeCookie = "coordsvc_theme"

// theme is light, dark or "".
func theme(r *http.Request) string {
	c, err := r.Cookie(themeCookie)
	if err != nil || (c.Value != "light" && c.Value != "dark") {
		return ""
	}
	return c.Value
}

// switchTheme keeps the theme that the address asks for and sends the reader to the address without it.
// It reports whether it answered.
func (s *site) switchTheme(w http.ResponseWriter, r *http.Request, v view) bool {
	want := r.URL.Query().Get(paramTheme)
	if want == "" {
		return false
	}
	//nolint:gosec // G124: a theme is no secret, and plain http is the default.
	c := &http.Cookie{
		Name: themeCookie, Value: want, Path: cmp.Or(s.BasePath, "/"), MaxAge: 365 * 24 * 3600, HttpOnly: true,
		SameSite: http.SameSiteLaxMode,
	}
	if want != "light" && want != "dark" {
		c.Value, c.MaxAge = "", -1
	}
	http.SetCookie(w, c)
	w.Header().Set("Location", s.url(v))
	w.WriteHeader(http.StatusSeeOther)
	return true
}
