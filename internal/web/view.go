package web

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// The query parameters of the pages.
const (
	paramGroup, paramQ, paramCursor, paramClaims  = "group", "q", "cursor", "claims"
	paramStatus, paramFlag, paramSort, paramBy    = "status", "flag", "sort", "by"
	paramLabel, paramType, paramInstance          = "label", "type", "instance"
	paramState, paramClaim, paramCause, paramWork = "state", "claim", "cause", "work"
	paramAssignment, paramFleet, paramPast        = "assignment", "fleet", "past"
	paramOrphans, paramShow, paramFrom, paramTo   = "orphans", "show", "from", "to"
	paramTime, paramRefresh, paramTheme           = "time", "refresh", "theme"
)

// view is a parsed URL of the dashboard: a path and its query parameters.
type view struct {
	// route is the escaped path below the base path.
	route string
	// params has no empty or default values.
	params url.Values
}

// filterParams returns the query parameters that filter a list.
func filterParams() []string {
	return []string{
		paramGroup, paramQ, paramStatus, paramFlag, paramLabel, paramType, paramInstance, paramState, paramClaim,
		paramCause, paramWork, paramFrom, paramTo, paramSubscription,
	}
}

// parseView validates a page's query. It drops the parameter refresh, so that no link leads to a frozen page.
func parseView(route string, q url.Values) (view, error) {
	v := view{route, url.Values{}}
	wrong := &model.InvalidError{}
	check := func(name string, good bool, allowed string) {
		if q.Get(name) != "" && !good {
			wrong.Fields = append(wrong.Fields, model.FieldError{Pointer: "/" + name, Detail: "must be " + allowed})
		}
	}
	for _, name := range slices.Concat(filterParams(),
		[]string{paramCursor, paramClaims, paramFleet, paramPast, paramSort, paramBy}) {
		v = v.set(name, pick(name == paramQ, strings.TrimSpace(q.Get(name)), q.Get(name)))
		if values := v.allowed(name); values != nil {
			last := len(values) - 1
			// Old links may have this value.
			good := slices.Contains(values, q.Get(name)) || name == paramStatus && q.Get(name) == "unknown"
			check(name, good, strings.Join(values[:last], ", ")+" or "+values[last])
		}
	}
	check(paramLabel, strings.Contains(q.Get(paramLabel), "="), "name=value")
	for _, s := range []struct{ name, usual, other string }{
		{paramOrphans, "open", "all"},
		{paramShow, "open", "all"},
		{paramTime, "utc", "local"},
		{paramRefresh, "on", "off"},
	} {
		check(s.name, q.Get(s.name) == s.usual || q.Get(s.name) == s.other, s.usual+" or "+s.other)
		v = v.set(s.name, pick(q.Get(s.name) == s.other && s.name != paramRefresh, s.other, ""))
	}
	if wrong.Fields != nil {
		return v, wrong
	}
	return v, nil
}

func (v view) get(name string) string { return v.params.Get(name) }
func (v view) group() string          { return v.get(paramGroup) }

func (v view) has(names ...string) bool { return slices.ContainsFunc(names, v.params.Has) }

// set returns a copy of the view with the given pairs of parameter names and values. An empty value removes its
// parameter.
func (v view) set(pairs ...string) view {
	params := url.Values{}
	maps.Copy(params, v.params)
	for pair := range slices.Chunk(pairs, 2) {
		params.Set(pair[0], pair[1])
		if pair[1] == "" {
			params.Del(pair[0])
		}
	}
	return view{v.route, params}
}

// with is like set, but also returns to the list's first page.
func (v view) with(pairs ...string) view {
	return v.set(paramCursor, "", paramClaims, "", paramPast, "").set(pairs...)
}

// at returns the URL of another page, and keeps only the time zone.
func (v view) at(route string, pairs ...string) view {
	return view{route: route}.set(paramTime, v.get(paramTime)).set(pairs...)
}

// inSameGroup returns the URL of another page of the same group.
func (v view) inSameGroup(route string, pairs ...string) view {
	return v.at(route, paramGroup, v.group()).set(pairs...)
}

// record returns the URL of a worker's or a subscription's page. A browser would take the names "." and ".." for a
// relative path, so those lead to a search.
func (v view) record(list, group, id string) view {
	if id == "." || id == ".." {
		return v.at(list, paramGroup, group, paramQ, id)
	}
	return v.at(list+"/"+url.PathEscape(id), paramGroup, pick(group == model.DefaultGroup, "", group))
}

// groupView returns the URL of a group's page. The names "." and ".." go into the query instead of the path.
func (v view) groupView(group string) view {
	if group == "." || group == ".." {
		return v.at("/groups", paramGroup, group)
	}
	return v.at("/groups/" + url.PathEscape(group))
}

// under reports whether the view is the page at path, or one of its records.
func (v view) under(path string) bool { return v.route == path || strings.HasPrefix(v.route, path+"/") }

func (v view) String() string {
	return strings.TrimSuffix(v.route+"?"+v.params.Encode(), "?")
}

// hidden returns the query parameters as hidden form fields.
func (v view) hidden() (list []views.Hidden) {
	for _, name := range slices.Sorted(maps.Keys(v.params)) {
		for _, value := range v.params[name] {
			list = append(list, views.Hidden{Name: name, Value: value})
		}
	}
	return list
}

func (s *site) url(v view) string { return s.BasePath + v.String() }

const themeCookie = "coordsvc_theme"

// theme returns the user's colour theme: "light", "dark" or "".
func theme(r *http.Request) string {
	c, err := r.Cookie(themeCookie)
	if err != nil || (c.Value != "light" && c.Value != "dark") {
		return ""
	}
	return c.Value
}

// switchTheme handles the query parameter theme: it stores the theme in a cookie, and redirects to the URL without it.
// It reports whether it has responded.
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
		c.Value = ""
		c.MaxAge = -1
	}
	http.SetCookie(w, c)
	w.Header().Set("Location", s.url(v))
	w.WriteHeader(http.StatusSeeOther)
	return true
}
