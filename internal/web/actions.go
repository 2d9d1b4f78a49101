package web

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// An action is asked for by a GET, which shows what would be done to what, and done by a POST to the same address,
// which sends the reader back to where they were. Both go through the action's own ask, so that a POST judges what is
// so now, not what was so when the page was made.

const (
	actionsPrefix = "/actions/"
	// maxAction bounds the body of an action: fifty names, each percent-encoded, fit several times.
	maxAction = 256 << 10
	// actionLimit bounds a bulk action, under the server's own write timeout.
	actionLimit = 50 * time.Second
)

// ask says what an action would do to what its form names, as of now.
type ask func(f *form) (*question, error)

// question is what stands between a person and an action.
type question struct {
	// views.Confirm without what is the same for all.
	page views.Confirm
	// seen is what the person sees and decides upon: when it has changed at the POST, they are asked again.
	seen string
	// typed is the count that must be typed, 0 for none.
	typed int
	// once: nothing shows afterwards that it was done, or its answer is not to be had again; so its form
	// carries a token.
	once bool
	// already is set when what is asked for is so.
	already *views.Result
	// do does it. With page it answers that instead of sending the reader back.
	do func(ctx context.Context) (outcome, error)
}

// outcome is what became of an action.
type outcome struct {
	result views.Result
	// objects counts what was changed.
	objects int
	// secret is shown once, on a page that nothing keeps.
	secret *views.Secret
	// to is where the reader goes on, below the base path, "" for where they were.
	to string
}

// actions are by the last segment of their address.
func (s *site) actions() map[string]ask {
	return map[string]ask{
		"drain": s.askDrain, "withdraw": s.askWithdraw, "cancel-drain": s.askCancelDrain, "forget": s.askForget,
		"dismiss": s.askDismiss, "assign": s.askAssign, "hand-over": s.askHandOver,
		"plan": s.askPlan, "apply-plan": s.askApply, "release": s.askRelease,
		"test": s.askTest, "rotate-secret": s.askRotate, "retry": s.askRetry, "silence": s.askSilence,
		"end-silence": s.askEndSilence, "enable": s.askEnable, "disable": s.askDisable,
	}
}

// act answers everything under /actions/.
func (s *site) act(w http.ResponseWriter, r *http.Request, name string) {
	ask, known := s.asks[name]
	reads := s.readerOf(r)
	switch {
	case !known:
		s.fail(w, r, http.StatusNotFound, "There is no such action", "The address may be mistyped.")
		return
	case reads.readOnly:
		s.Logger.Info("action refused: this dashboard is read-only", slog.String("action", name))
		s.fail(w, r, http.StatusForbidden, "This dashboard can only be read",
			"It was started with --read-only. Use the API, or a replica's dashboard that was not.")
		return
	case !s.mayDo(view{reader: reads}, name):
		s.refuse(auth.RefusedScope)
		s.Logger.Warn("action refused: the token's scope does not allow it",
			slog.String("action", name), slog.String("principal", principal(r)))
		s.fail(w, r, http.StatusForbidden, "Your token does not allow this",
			"It needs the scope "+string(needed(name))+".")
		return
	}
	f, err := s.readForm(w, r, name)
	if err != nil {
		s.failWith(w, r, err)
		return
	}
	if r.Method != http.MethodPost && s.switchTheme(w, r, f.view) {
		return
	}
	if partName(r) == "header" {
		s.render(w, r, http.StatusOK, views.HeaderPart(s.page(r, f.view, s.Service.Glance(f.view.group), productTitle)))
		return
	}
	q, err := ask(f)
	if err != nil {
		s.failAction(w, r, f, nil, err)
		return
	}
	if r.Method == http.MethodPost {
		s.decide(w, r, f, q)
		return
	}
	s.confirm(w, r, http.StatusOK, f, q, nil)
}

// decide does what was confirmed, if it is still what the person saw.
func (s *site) decide(w http.ResponseWriter, r *http.Request, f *form, q *question) {
	switch {
	case q.once && s.once.known(f.onceToken()): // what has changed meanwhile, it did
		s.carryOut(w, r, f, q)
	case q.already != nil:
		s.log(r, f, "already so", 0)
		s.sendBack(w, f, *q.already)
	case q.page.Blocked != "":
		s.confirm(w, r, http.StatusConflict, f, q, nil)
	case f.values.Get(paramSeen) != q.seen:
		s.log(r, f, "changed meanwhile", 0)
		s.confirm(w, r, http.StatusConflict, f, q, &views.Banner{
			Tone: views.ToneWarn, Title: "Something has changed meanwhile",
			Text: "Nothing was done. Look again, and confirm what stands here now.",
		})
	case q.typed > 0 && strings.TrimSpace(f.values.Get(paramTyped)) != decimal(uint64(q.typed)):
		s.confirm(w, r, http.StatusUnprocessableEntity, f, q, &views.Banner{
			Tone: views.ToneAlert, Title: "The count does not match",
			Text: "Nothing was done. Type " + decimal(uint64(q.typed)) + " to say that you mean all of them.",
		})
	default:
		s.carryOut(w, r, f, q)
	}
}

func (s *site) carryOut(w http.ResponseWriter, r *http.Request, f *form, q *question) {
	ctx, cancel := context.WithTimeoutCause(r.Context(), actionLimit, errTooSlow)
	defer cancel()
	var out outcome
	var err error
	repeated := false
	if token := f.onceToken(); q.once && token != "" {
		out, repeated, err = s.once.do(ctx, s.Now(), token, q.do)
	} else {
		out, err = q.do(ctx)
	}
	if err != nil {
		s.failAction(w, r, f, q, err)
		return
	}
	if repeated {
		s.log(r, f, "done already", 0)
	} else {
		s.log(r, f, "done", out.objects)
		if s.Acted != nil {
			s.Acted(f.name, out.objects)
		}
	}
	if out.secret != nil {
		out.secret.Page = s.still(r, f)
		s.renderOnce(w, r, http.StatusOK, views.SecretPage(*out.secret))
		return
	}
	f.back = cmp.Or(out.to, f.back)
	s.sendBack(w, f, out.result)
}

var errTooSlow = errors.New("it took too long")

// principal is the name of who sends the request, "" where nobody is asked.
func principal(r *http.Request) string {
	p, _ := auth.From(r.Context())
	return p.Name
}

// log writes who did what to what; without a token file nobody knows who.
func (s *site) log(r *http.Request, f *form, outcome string, objects int) {
	s.Logger.Info("action", slog.String("action", f.name), slog.String("outcome", outcome),
		slog.Int("objects", objects),
		slog.String("principal", principal(r)), slog.String("remote", r.RemoteAddr))
}

// failAction tells in plain words why an action was not done: on its own page where there is one, and what to do.
func (s *site) failAction(w http.ResponseWriter, r *http.Request, f *form, q *question, err error) {
	var invalid *model.InvalidError
	if q == nil || errors.As(err, &invalid) && q.page.Fields == nil {
		s.failWith(w, r, err)
		return
	}
	status, text := inWords(err)
	if status >= http.StatusInternalServerError {
		s.Logger.Error("action failed", slog.String("action", f.name), slog.Any("error", err))
	}
	if status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "5")
	}
	s.confirm(w, r, status, f, q, &views.Banner{Tone: views.ToneAlert, Title: "This was not done", Text: text})
}

// still is the page around what must not reload while somebody reads or types.
func (s *site) still(r *http.Request, f *form) views.Page {
	page := s.page(r, f.view, s.Service.Glance(f.view.group), f.title+" · "+productTitle)
	page.Still = true
	return page
}

// confirm shows the question.
func (s *site) confirm(w http.ResponseWriter, r *http.Request, status int, f *form, q *question, notice *views.Banner) {
	m := q.page
	f.title = m.Button
	m.Page, m.Notice, m.Back = s.still(r, f), notice, s.backURL(f)
	m.Action = s.BasePath + actionsPrefix + f.name
	m.Hidden = append(f.carried(), views.Hidden{Name: paramSeen, Value: q.seen})
	if q.once {
		m.Hidden = append(m.Hidden, views.Hidden{Name: paramOnce, Value: rand.Text()})
	}
	if q.already != nil && m.Blocked == "" {
		m.Blocked = q.already.Title
		if q.already.Text != "" {
			m.Blocked += ": " + q.already.Text
		}
	}
	if q.typed > 0 {
		m.Typed = decimal(uint64(q.typed))
	}
	for i := range m.Fields {
		if v := f.values.Get(m.Fields[i].Name); v != "" {
			m.Fields[i].Value = v
		}
	}
	s.render(w, r, status, views.ConfirmPage(m))
}

// sendBack is the 303 after a POST: reloading what comes then does nothing twice.
func (s *site) sendBack(w http.ResponseWriter, f *form, result views.Result) {
	s.keepResult(w, result)
	w.Header().Set("Location", s.backURL(f))
	w.WriteHeader(http.StatusSeeOther)
}

func (s *site) backURL(f *form) string { return s.BasePath + f.back }

// actionURL is the page that asks for an action; back is the view to return to.
func (s *site) actionURL(name string, back view, values url.Values) string {
	if values == nil {
		values = url.Values{}
	}
	back.modes(values)
	values.Set(paramBack, address("", back.route, back.values()))
	return address(s.BasePath, actionsPrefix+name, values)
}

// link is a button that leads to an action's question; nil where nothing may be done here.
func (s *site) link(label, name string, back view, values url.Values, danger bool) []views.ActionLink {
	if !s.mayDo(back, name) {
		return nil
	}
	return []views.ActionLink{{Label: label, Href: s.actionURL(name, back, values), Danger: danger}}
}
