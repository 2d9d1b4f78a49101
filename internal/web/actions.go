package web

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/auth/author"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// A GET shows what an action would do, and a POST to the same address does it. Both build the question anew, so a POST
// judges the present state.

const (
	actionsPrefix = "/actions/"
	// maxAction bounds the body of an action: fifty names, each percent-encoded, fit several times.
	maxAction = 256 << 10
	// actionLimit bounds a bulk action, under the server's own write timeout.
	actionLimit = 50 * time.Second
)

// question stands between a person and an action.
type question struct {
	views.Confirm

	// seen digests what the person decides upon. If it has changed at the POST, they are asked again.
	seen string
	// count is the number of objects. Above typedAbove, it must be typed.
	count int
	// once: no state shows that it was done, so its form carries a token.
	once bool
	// already says that what is asked for is so.
	already string
	do      func(ctx context.Context) (outcome, error)
}

func asking(button string, title node, seen ...string) *question {
	return &question{Confirm: views.Confirm{Button: button, Title: title}, seen: pick(seen == nil, "", digest(seen...))}
}

// outcome is what became of an action.
type outcome struct {
	views.Result

	// objects counts what was changed.
	objects int
	// secret is shown once, on a page that nothing keeps.
	secret node
	// to is where the reader goes on, below the base path; "" for where they were.
	to string
}

func unchanged(title string) outcome {
	return outcome{Result: views.Result{Tone: views.ToneInfo, Title: title}}
}

func successOutcome(title string) outcome {
	return outcome{Result: unchanged(title).Result, objects: 1}
}

// actionKind is what the dashboard can do.
type actionKind struct {
	// audit is the action's name in the audit. The API's call for the same change has it too.
	audit string
	ask   func(*form) (*question, error)
}

// actions are by the last segment of their address.
func actions() map[string]actionKind {
	return map[string]actionKind{
		"drain":            {"peer.drain", (*form).askDrain},
		"withdraw":         {"peer.withdraw_drain", (*form).askWithdraw},
		"cancel-drain":     {"peer.cancel_drain", (*form).askCancelDrain},
		"forget":           {"peer.forget", (*form).askForget},
		"cordon":           {"peer.cordon", (*form).askCordon},
		"uncordon":         {"peer.uncordon", (*form).askUncordon},
		"dismiss":          {"orphan.dismiss", (*form).askDismiss},
		"assign":           {"assignment.create", (*form).askAssign},
		"release":          {"claim.release", (*form).askRelease},
		"plan":             {"plan.create", (*form).askPlan},
		"apply-plan":       {"plan.apply", (*form).askApply},
		"pause":            {"subscription.pause", askRemedy(model.RemedyPause)},
		"resume":           {"subscription.resume", askRemedy(model.RemedyResume)},
		"try-now":          {"subscription.retry", askRemedy(model.RemedyRetry)},
		"run":              {"subscription.run", askRemedy(model.RemedyRun)},
		"restart":          {"subscription.restart", askRemedy(model.RemedyRestart)},
		"force-handover":   {"subscription.force_handover", askRemedy(model.RemedyForce)},
		"move":             {"subscription.move", (*form).askMove},
		"set-checkpoint":   {"checkpoint.set", (*form).askSetCheckpoint},
		"undo-checkpoint":  {"checkpoint.undo", (*form).askUndoCheckpoint},
		"clear-checkpoint": {"checkpoint.clear", (*form).askClearCheckpoint},
		"unpin":            {"subscription.unpin", (*form).askUnpin},
		"hand-over":        {"leader.hand_over", (*form).askHandOver},
		"add-webhook":      {"webhook.create", (*form).askAddWebhook},
		"edit-webhook":     {"webhook.update", (*form).askEditWebhook},
		"remove-webhook":   {"webhook.delete", (*form).askRemoveWebhook},
		"test":             {"webhook.test", (*form).askTest},
		"rotate-secret":    {"webhook.rotate_secret", (*form).askRotate},
		"enable":           {"webhook.update", (*form).askEnable},
		"disable":          {"webhook.update", (*form).askDisable},
		"retry":            {"delivery.retry", (*form).askRetry},
		"retry-all":        {"delivery.retry", (*form).askRetryAll},
		"silence":          {"silence.create", (*form).askSilence},
		"end-silence":      {"silence.end", (*form).askEndSilence},
	}
}

// act answers everything under /actions/.
func (s *site) act(w http.ResponseWriter, r *http.Request, name string) {
	kind, known := actions()[name]
	r = author.Mark(actingAs(r, name), model.ViaDashboard, kind.audit)
	p := s.screen(r, view{route: actionsPrefix + name})
	switch {
	case !known:
		s.fail(w, r, http.StatusNotFound, "There is no such action", "Check the address.")
		return
	case p.reader.readOnly:
		s.Logger.Info("action refused: this dashboard is read-only", slog.String("action", name))
		s.fail(w, r, http.StatusForbidden, "This dashboard can only be read",
			"It was started with --read-only. Use the API, or the dashboard of another replica.")
		return
	case p.reader.refusesAction(name):
		s.refuseUnbound(w, r, "", needed(name))
		return
	case !p.mayDo(name):
		s.refuse(auth.RefusedScope)
		s.Logger.Warn("action refused: the token's scope does not allow it",
			slog.String("action", name), slog.String("principal", principal(r)))
		s.fail(
			w,
			r,
			http.StatusForbidden,
			"Your token does not allow this",
			fmt.Sprintf("It needs the scope %s.", needed(name)),
		)
		return
	}
	var q *question
	f, err := readForm(w, p, name)
	if err == nil {
		q, err = kind.ask(f)
	}
	switch {
	case err != nil:
		s.failWith(w, r, err)
	case f.posted:
		f.decide(q)
	case !s.switchTheme(w, r, f.view):
		f.confirm(http.StatusOK, q, "", "")
	}
}

// decide does what was confirmed, if it is still what the person saw.
func (f *form) decide(q *question) {
	switch {
	case q.once && f.once.known(f.onceToken()): // the first click has caused the changes since
		f.carryOut(q)
	case q.already != "":
		f.sendBack(unchanged(q.already))
	case q.Blocked != "":
		f.confirm(http.StatusConflict, q, "", "")
	case f.values.Get(paramSeen) != q.seen:
		f.confirm(
			http.StatusConflict,
			q,
			"Something has changed meanwhile",
			"Nothing was done. Check this page, and confirm again.",
		)
	case q.count > typedAbove && strings.TrimSpace(f.values.Get(paramTyped)) != strconv.Itoa(q.count):
		f.confirm(http.StatusUnprocessableEntity, q, "The count does not match",
			fmt.Sprintf("Nothing was done. Type %d to confirm all of them.", q.count))
	default:
		f.carryOut(q)
	}
}

func (f *form) carryOut(q *question) {
	ctx, cancel := context.WithTimeoutCause(f.r.Context(), actionLimit, errTooSlow)
	defer cancel()
	var out outcome
	var err error
	repeated := false
	if token := f.onceToken(); q.once && token != "" {
		out, repeated, err = f.once.do(ctx, f.Now(), token, q.do)
	} else {
		out, err = q.do(ctx)
	}
	if err != nil {
		f.notDone(q, err)
		return
	}
	if f.Acted != nil && !repeated {
		f.Acted(f.name, out.objects)
	}
	f.title = q.Button
	if out.secret != nil {
		f.renderOnce(f.w, f.r, http.StatusOK, f.frame(out.secret))
		return
	}
	f.sendBack(out)
}

var errTooSlow = errors.New("it took too long")

// principal returns the caller's name, or "" without authentication.
func principal(r *http.Request) string {
	return auth.From(r.Context()).Name
}

// notDone asks again, and says why the action failed.
func (f *form) notDone(q *question, err error) {
	if _, invalid := errors.AsType[*model.InvalidError](err); invalid && q.Fields == nil {
		f.failWith(f.w, f.r, err)
		return
	}
	status, text := inWords(err)
	if status >= http.StatusInternalServerError {
		f.Logger.Error("action failed", slog.String("action", f.name), slog.Any("error", err))
	}
	if status == http.StatusServiceUnavailable {
		f.w.Header().Set("Retry-After", "5")
	}
	f.confirm(status, q, "This was not done", text)
}

// confirm shows the question, under a notice if that has a title.
func (f *form) confirm(status int, q *question, title, text string) {
	f.title = q.Button
	q.Back = f.BasePath + f.back
	q.Action = f.BasePath + f.route
	q.Notice = when(title != "", views.Live("notice", "alert", banner("notice", views.ToneWarn, all(title), all(text))))
	q.Hidden = append(
		f.set(paramOnce, pick(q.once, rand.Text(), "")).hidden(),
		views.Hidden{Name: paramSeen, Value: q.seen},
	)
	q.Blocked = cmp.Or(q.Blocked, q.already)
	for i := range q.Fields {
		q.Fields[i].Value = cmp.Or(f.values.Get(q.Fields[i].Name), q.Fields[i].Value)
	}
	if q.count > typedAbove {
		q.Fields = append(
			q.Fields,
			views.Field{Name: paramTyped, Label: fmt.Sprintf("Type %d to confirm", q.count), Required: true, Max: "9"},
		)
	}
	f.render(f.w, f.r, status, f.frame(views.Question(&q.Confirm)))
}

// sendBack redirects, so that a reload does nothing twice.
func (f *form) sendBack(out outcome) {
	f.keepResult(f.w, out.Result)
	f.w.Header().Set("Location", f.BasePath+cmp.Or(out.to, f.back))
	f.w.WriteHeader(http.StatusSeeOther)
}

// action links the question of an action, if the reader may do it. The pairs name its object.
func (p *screen) action(label, name string, pairs ...string) []views.Link {
	if !p.mayDoTo(name, pairs...) {
		return nil
	}
	return []views.Link{p.to(label, p.at(actionsPrefix+name, paramBack, p.String()).set(pairs...))}
}

func rowActions(links []views.Link, of string) node {
	return when(len(links) > 0, views.RowActions(links, of))
}

// bulk is the form above a list, with pairs of actions and labels. It carries the list's filter for "all that match".
func (p *screen) bulk(param string, total int, buttons ...string) *views.Bulk {
	if !p.mayDoTo("", paramGroup, p.group()) || total == 0 {
		return nil
	}
	b := &views.Bulk{Field: param, Total: grouped(total), Hidden: carried(p.params).set(paramBack, p.String()).hidden()}
	for pair := range slices.Chunk(buttons, 2) {
		b.Buttons = append(b.Buttons, views.Link{Label: pair[1], Href: p.BasePath + actionsPrefix + pair[0]})
	}
	return b
}
