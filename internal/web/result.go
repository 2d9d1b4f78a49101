package web

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"net/http"

	"github.com/coordsvc/coordsvc/internal/web/views"
)

// The result of an action travels in a cookie to the page that its reader is sent back to, whichever
// replica answers that.
const (
	resultCookie = "coordsvc_result"
	// resultAge is how long it waits for its page, in seconds.
	resultAge = 60
	// maxResult keeps the cookie below what every browser takes.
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

// dropResult keeps a result from being told twice.
func (s *site) dropResult(w http.ResponseWriter, r *http.Request) {
	if _, err := r.Cookie(resultCookie); err == nil && r.Method == http.MethodGet {
		s.setResult(w, "", -1)
	}
}
