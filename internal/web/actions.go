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

// A GET shows a confirmation page for an action, and a POST to the same URL carries it out. Both build the confirmation
// from the current state, so a POST notices what has changed meanwhile.

const (
	actionsPrefix = "/actions/"
	// maxFormBytes limits the size of a form. Fifty percent-encoded names fit several times.
	maxFormBytes = 256 << 10
	// actionTimeout limits a bulk action. It is below the server's write timeout.
	actionTimeout = 50 * time.Second
)

// confirmation is the confirmation page of an action, together with the function that carries the action out.
type confirmation struct {
	views.Confirm

	// seen is a digest of the state that the page shows. If it differs at the POST, the user must confirm again.
	seen string
	// isOutdated has the same effect, for a form that compares its fields itself.
	isOutdated bool
	// count is the number of affected objects. Above typedAbove, the user must type it to confirm.
	count int
	// needsToken is true if repeating the action would have a second effect. Its form then has a one-time token, so
	// that a double click acts once.
	needsToken bool
	// noChangeMessage is the message for an action that would change nothing, or "".
	noChangeMessage string
	do              func(ctx context.Context) (outcome, error)
}

func newConfirmation(button string, title node, seen ...string) *confirmation {
	return &confirmation{
		Confirm: views.Confirm{Button: button, Title: title},
		seen:    pick(seen == nil, "", digest(seen...)),
	}
}

// outcome is the result of an action.
type outcome struct {
	views.Result

	// objects counts the changed objects.
	objects int
	// secret is a page that shows a secret, instead of a redirect. It is never cached.
	secret node
	// to is the path to redirect to, below the base path. If it is "", the user goes back to the previous page.
	to string
}

func unchanged(title string) outcome {
	return outcome{Result: views.Result{Tone: views.ToneInfo, Title: title}}
}

func successOutcome(title string) outcome {
	return outcome{Result: unchanged(title).Result, objects: 1}
}

// actionKind describes one action that the dashboard offers.
type actionKind struct {
	// audit is the action's name in the audit, which is the same as for the API's call.
	audit string
	ask   func(*form) (*confirmation, error)
}

// actions returns all actions, by the last segment of their URL.
func actions() map[string]actionKind {
	return map[string]actionKind{
		"drain":            {"peer.drain", (*form).askDrain},
		"withdraw":         {"peer.withdraw_drain", (*form).askWithdraw},
		"cancel-drain":     {"peer.cancel_drain", (*form).askCancelDrain},
		"forget":           {"peer.forget", (*form).askForget},
		"cordon":           {"peer.cordon", (*form).askCordon},
		"uncordon":         {"peer.uncordon", (*form).askUncordon},
		"dismiss":          {"orphan.dismiss", (*form).askDismiss},
		"dismiss-job":      {"orphan.dismiss", (*form).askDismissJob},
		"retire-job":       {"member.delete", (*form).askRetireJob},
		"assign":           {"assignment.create", (*form).askAssign},
		"unassign":         {"assignment.withdraw", (*form).askUnassign},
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
		"acknowledge":      {"incident.acknowledge", (*form).askAcknowledge},
		"silence":          {"silence.create", (*form).askSilence},
		"end-silence":      {"silence.end", (*form).askEndSilence},
	}
}

// handleAction handles every request under /actions/.
func (s *site) handleAction(w http.ResponseWriter, r *http.Request, name string) {
	kind, known := actions()[name]
	r = author.WithAuthor(actingAs(r, name), model.ViaDashboard, kind.audit)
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
		s.forbidGroup(w, r)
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
			fmt.Sprintf("It needs the scope %s.", requiredScope(name)),
		)
		return
	}
	var q *confirmation
	f, err := readForm(w, p, name)
	if err == nil {
		q, err = kind.ask(f)
	}
	switch {
	case err != nil:
		s.failWith(w, r, err)
	case f.posted:
		f.handleSubmit(q)
	case !s.switchTheme(w, r, f.view):
		f.renderConfirmation(http.StatusOK, q, "", "")
	}
}

// handleSubmit carries out a confirmed action, unless the state has changed since the user saw it.
func (f *form) handleSubmit(q *confirmation) {
	switch {
	// A double click: the state has changed because of the first click.
	case q.needsToken && f.submissionLog.known(f.onceToken()):
		f.carryOut(q)
	case q.noChangeMessage != "":
		f.redirectAfter(unchanged(q.noChangeMessage))
	case q.Blocked != "":
		f.renderConfirmation(http.StatusConflict, q, "", "")
	case f.values.Get(paramSeen) != q.seen, q.isOutdated:
		f.renderConfirmation(
			http.StatusConflict,
			q,
			"Something has changed meanwhile",
			"Nothing was done. Check this page, and confirm again.",
		)
	case q.count > typedAbove && strings.TrimSpace(f.values.Get(paramTyped)) != strconv.Itoa(q.count):
		f.renderConfirmation(http.StatusUnprocessableEntity, q, "The count does not match",
			fmt.Sprintf("Nothing was done. Type %d to confirm all of them.", q.count))
	default:
		f.carryOut(q)
	}
}

func (f *form) carryOut(q *confirmation) {
	ctx, cancel := context.WithTimeoutCause(f.r.Context(), actionTimeout, errTooSlow)
	defer cancel()
	var out outcome
	var err error
	repeated := false
	if token := f.onceToken(); q.needsToken && token != "" {
		out, repeated, err = f.submissionLog.do(ctx, f.Now(), token, q.do)
	} else {
		out, err = q.do(ctx)
	}
	if err != nil {
		f.showFailure(q, err)
		return
	}
	if f.OnAction != nil && !repeated {
		f.OnAction(f.name, out.objects)
	}
	f.title = q.Button
	if out.secret != nil {
		f.renderOnce(f.w, f.r, http.StatusOK, f.layout(out.secret))
		return
	}
	f.redirectAfter(out)
}

var errTooSlow = errors.New("it took too long")

// principal returns the caller's name, or "" without authentication.
func principal(r *http.Request) string {
	return auth.From(r.Context()).Name
}

// showFailure shows the confirmation page again, with the reason why the action failed.
func (f *form) showFailure(q *confirmation, err error) {
	if _, invalid := errors.AsType[*model.InvalidError](err); invalid && q.Fields == nil {
		f.failWith(f.w, f.r, err)
		return
	}
	status, text := describeError(err)
	if wrong, invalid := errors.AsType[*model.InvalidError](err); invalid {
		text = describeInvalid(wrong, q.Fields, f.values)
	}
	if status >= http.StatusInternalServerError {
		f.Logger.Error("action failed", slog.String("action", f.name), slog.Any("error", err))
	}
	if status == http.StatusServiceUnavailable {
		f.w.Header().Set("Retry-After", "5")
	}
	f.renderConfirmation(status, q, "This was not done", text)
}

// renderConfirmation renders the confirmation page. If title is not "", a notice is shown above it.
func (f *form) renderConfirmation(status int, q *confirmation, title, text string) {
	f.title = q.Button
	q.Back = f.BasePath + f.back
	q.Action = f.url(f.view) // the response is shown under this address, which must survive a reload
	q.Notice = when(title != "", views.Live("notice", "alert", banner("notice", views.ToneWarn, all(title), all(text))))
	q.Hidden = slices.Concat(f.set(paramOnce, pick(q.needsToken, rand.Text(), "")).hidden(),
		[]views.Hidden{{Name: paramSeen, Value: q.seen}}, q.Hidden)
	q.Blocked = cmp.Or(q.Blocked, q.noChangeMessage)
	for i := range q.Fields {
		if field := &q.Fields[i]; f.values.Has(field.Name) {
			field.Value = f.values.Get(field.Name)
		}
	}
	if q.count > typedAbove {
		q.Fields = append(
			q.Fields,
			views.Field{Name: paramTyped, Label: fmt.Sprintf("Type %d to confirm", q.count), Required: true, Max: "9"},
		)
	}
	f.render(f.w, f.r, status, f.layout(views.Question(&q.Confirm)))
}

// redirectAfter redirects after an action, so that a reload does not repeat it.
func (f *form) redirectAfter(out outcome) {
	f.keepResult(f.w, out.Result)
	f.w.Header().Set("Location", f.BasePath+cmp.Or(out.to, f.back))
	f.w.WriteHeader(http.StatusSeeOther)
}

// actionLink returns a link to an action's confirmation page, or nothing if the user may not do it. pairs are the query
// parameters that name its object.
func (p *screen) actionLink(label, name string, pairs ...string) []views.Link {
	if !p.mayDoTo(name, pairs...) {
		return nil
	}
	return []views.Link{p.to(label, p.at(actionsPrefix+name, paramBack, p.String()).set(pairs...))}
}

func rowActions(links []views.Link, of string) node {
	return when(len(links) > 0, views.RowActions(links, of))
}

// bulkForm returns the form for bulk actions above a list. buttons has pairs of an action and its label. The form
// includes the list's filter, for "all that match".
func (p *screen) bulkForm(param string, total int, buttons ...string) *views.Bulk {
	if !p.mayDoTo("", paramGroup, p.group()) || total == 0 {
		return nil
	}
	b := &views.Bulk{
		Field: param, Total: formatThousands(total),
		Hidden: objectFields(p.params).set(paramBack, p.String()).hidden(),
	}
	for pair := range slices.Chunk(buttons, 2) {
		b.Buttons = append(b.Buttons, views.Link{Label: pair[1], Href: p.BasePath + actionsPrefix + pair[0]})
	}
	return b
}
