package web

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"net/http"

	"github.com/coordsvc/coordsvc/internal/web/views"
)

// An action's result is passed to the next page in a cookie, because another replica may serve that page.
const (
	resultCookie = "coordsvc_result"
	// resultAge is the cookie's lifetime in seconds.
	resultAge = 60
	// maxResult keeps the cookie within every browser's limit.
	maxResult = 2500
)

func (s *site) keepResult(w http.ResponseWriter, result views.Result) {
	raw, err := json.Marshal(result)
	if err != nil || len(raw) > maxResult {
		result.Text = ""
		if raw, err = json.Marshal(result); err != nil {
			return
		}
	}
	s.setResult(w, base64.RawURLEncoding.EncodeToString(raw), resultAge)
}

func (s *site) setResult(w http.ResponseWriter, value string, age int) {
	//nolint:gosec // G124: a result is no secret, and plain http is the default.
	http.SetCookie(w, &http.Cookie{
		Name: resultCookie, Value: value, Path: cmp.Or(s.BasePath, "/"), MaxAge: age, HttpOnly: true,
		SameSite: http.SameSiteStrictMode,
	})
}

// result returns the message about the previous action, or nil. It treats the cookie as text, because it may be forged.
func result(r *http.Request) node {
	c, err := r.Cookie(resultCookie)
	if err != nil || r.Method != http.MethodGet || isUpdate(r) {
		return nil
	}
	raw, err := base64.RawURLEncoding.DecodeString(c.Value)
	if err != nil {
		return nil
	}
	var m views.Result
	if err := json.Unmarshal(raw, &m); err != nil || m.Title == "" {
		return nil
	}
	tone := pick(m.Tone == views.ToneWarn, m.Tone, views.ToneInfo)
	return views.Live("result", "status", banner("result", tone, name(m.Title), name(m.Text)))
}

// dropResult deletes the cookie, so that a result is shown only once.
func (s *site) dropResult(w http.ResponseWriter, r *http.Request) {
	if _, err := r.Cookie(resultCookie); err == nil && r.Method == http.MethodGet {
		s.setResult(w, "", -1)
	}
}
