package web

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// The names of an action's fields, besides those of a list's filter.
const (
	paramBack, paramSeen, paramTyped, paramOnce, paramAll = "back", "seen", "typed", "once", "all"
	paramPeer, paramOrphan, paramSubscription, paramPlan  = "peer", "orphan", "subscription", "plan"
	paramWebhook, paramMessage, paramSilence              = "webhook", "delivery", "silence"
	paramReason, paramTarget, paramWith, paramOverlap     = "reason", "target", "with", "overlap"
	paramPeers, paramSubs, paramFor, paramStrategy        = "peers", "subscriptions", "for", "strategy"
	paramIncident                                         = "incident"
	// paramIn is a group that the user chooses in a form. paramGroup is the one that filters the page.
	paramIn = "in"
)

// form is one request for an action's confirmation page, or the submission of that page.
type form struct {
	*screen

	w      http.ResponseWriter
	name   string
	posted bool
	values url.Values
	// back is the path of the page that the user came from, below the base path.
	back string
}

// readForm reads the query of a GET, or the body of a POST.
func readForm(w http.ResponseWriter, p *screen, name string) (*form, error) {
	f := &form{screen: p, w: w, name: name, values: p.r.URL.Query(), posted: p.r.Method == http.MethodPost}
	if f.posted {
		const encoding = "application/x-www-form-urlencoded"
		if kind, _, err := mime.ParseMediaType(p.r.Header.Get("Content-Type")); err != nil || kind != encoding {
			return nil, model.Invalid("/form", "must be sent as "+encoding)
		}
		p.r.Body = http.MaxBytesReader(w, p.r.Body, maxFormBytes)
		if err := p.r.ParseForm(); err != nil {
			return nil, model.Invalid("/form", fmt.Sprintf("cannot be read; it may have at most %d KiB",
				maxFormBytes>>10))
		}
		f.values = p.r.PostForm
	}
	f.back = localPath(f.values.Get(paramBack))
	f.noLiveUpdates = true
	f.params = objectFields(
		f.values,
	).set(
		paramBack,
		f.back,
		paramTime,
		pick(f.values.Get(paramTime) == "local", "local", ""),
	).params
	return f, nil
}

// objectFields returns the form's fields that identify an action's objects.
func objectFields(values url.Values) view {
	v := view{params: url.Values{}}
	for _, name := range append(filterParams(), paramPeer, paramOrphan, paramWebhook, paramMessage,
		paramPlan, paramAssignment, paramSilence, paramAll, paramTime, paramLost, paramIncident) {
		if values.Get(name) != "" {
			v.params[name] = values[name]
		}
	}
	return v
}

// onceToken identifies a submission of this form, or is "" if the form has no token. It covers all fields, so that a
// different form with the same token does not count as a repeat.
func (f *form) onceToken() string {
	if f.values.Get(paramOnce) == "" {
		return ""
	}
	return digest(f.name, f.values.Encode())
}

func (f *form) duration(param string) (time.Duration, error) {
	d, err := time.ParseDuration(f.values.Get(param))
	if err != nil {
		return 0, model.Invalid("/"+param, "must be chosen")
	}
	return d, nil
}

// localPath returns path if it is a page of this dashboard, and otherwise "/". That prevents an open redirect.
func localPath(path string) string {
	u, err := url.Parse(path)
	if err != nil || u.IsAbs() || u.Host != "" || u.User != nil || !strings.HasPrefix(path, "/") ||
		strings.HasPrefix(path, "//") ||
		strings.ContainsFunc(path, func(r rune) bool { return r < ' ' || r == '\\' || r == 0x7f }) {
		return "/"
	}
	return view{u.EscapedPath(), u.Query()}.String()
}

// pairValue encodes a group and an id as one form value, whatever characters they contain.
func pairValue(group, id string) string { return url.PathEscape(group) + "/" + url.PathEscape(id) }

func pairOf(value string) (group, id string, valid bool) {
	group, id, found := strings.Cut(value, "/")
	group, wrongGroup := url.PathUnescape(group)
	id, wrongID := url.PathUnescape(id)
	return group, id, found && wrongGroup == nil && wrongID == nil
}

// digest returns a short fingerprint of the state that a form shows.
func digest(parts ...string) string {
	h := sha256.New()
	for _, p := range parts {
		h.Write([]byte(p))
		h.Write([]byte{0})
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}
