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

// The parameters of an address.
const (
	paramGroup, paramQ, paramCursor, paramClaims  = "group", "q", "cursor", "claims"
	paramStatus, paramFlag, paramSort, paramBy    = "status", "flag", "sort", "by"
	paramLabel, paramType, paramInstance          = "label", "type", "instance"
	paramState, paramClaim, paramCause, paramWork = "state", "claim", "cause", "work"
	paramOrphans, paramShow, paramFrom, paramTo   = "orphans", "show", "from", "to"
	paramTime, paramRefresh, paramTheme           = "time", "refresh", "theme"
)

// view is what an address says.
type view struct {
	// route is the escaped path below the base path.
	route string
	// params has no empty or default values.
	params url.Values
}

// narrowing are the parameters that leave records out.
func narrowing() []string {
	return []string{
		paramGroup, paramQ, paramStatus, paramFlag, paramLabel, paramType, paramInstance, paramState, paramClaim,
		paramCause, paramWork, paramFrom, paramTo,
	}
}

// parseView drops refresh, because no link may lead to a frozen page.
func parseView(route string, q url.Values) (view, error) {
	v := view{route, url.Values{}}
	wrong := &model.InvalidError{}
	check := func(name string, good bool, allowed string) {
		if q.Get(name) != "" && !good {
			wrong.Fields = append(wrong.Fields, model.FieldError{Pointer: "/" + name, Detail: "must be " + allowed})
		}
	}
	for _, name := range slices.Concat(narrowing(), []string{paramCursor, paramClaims, paramSort, paramBy}) {
		v = v.set(name, q.Get(name))
		if values := v.allowed(name); values != nil {
			last := len(values) - 1
			good := slices.Contains(values, q.Get(name)) || name == paramStatus && q.Get(name) == "unknown" // old links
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

// set returns a copy with pairs of names and values. An empty value removes its parameter.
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

// with is set, on the first page.
func (v view) with(pairs ...string) view {
	return v.set(paramCursor, "", paramClaims, "").set(pairs...)
}

// at is another page in the same time zone.
func (v view) at(route string, pairs ...string) view {
	return view{route: route}.set(paramTime, v.get(paramTime)).set(pairs...)
}

// beside is another page of the same group.
func (v view) beside(route string, pairs ...string) view {
	return v.at(route, paramGroup, v.group()).set(pairs...)
}

// record is the page of a peer or a subscription. Browsers take a name of dots for a relative path, so that is
// searched.
func (v view) record(list, group, id string) view {
	if id == "." || id == ".." {
		return v.at(list, paramGroup, group, paramQ, id)
	}
	return v.at(list+"/"+url.PathEscape(id), paramGroup, pick(group == model.DefaultGroup, "", group))
}

// groupView is the page of a group. A name of dots goes into the query.
func (v view) groupView(group string) view {
	if group == "." || group == ".." {
		return v.at("/groups", paramGroup, group)
	}
	return v.at("/groups/" + url.PathEscape(group))
}

// under reports whether the view is a page, or one of its records.
func (v view) under(path string) bool { return v.route == path || strings.HasPrefix(v.route, path+"/") }

func (v view) String() string {
	return strings.TrimSuffix(v.route+"?"+v.params.Encode(), "?")
}

// hidden carries the parameters through a form.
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
		c.Value = ""
		c.MaxAge = -1
	}
	http.SetCookie(w, c)
	w.Header().Set("Location", s.url(v))
	w.WriteHeader(http.StatusSeeOther)
	return true
}
