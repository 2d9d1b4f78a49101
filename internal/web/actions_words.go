package web

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// refusal is an action that cannot be asked for, in words for its page.
type refusal struct {
	status      int
	title, text string
}

func (e *refusal) Error() string { return e.title + ": " + e.text }

// inWords says why something was not done and what to do about it. Nothing of the service's inside is told.
func inWords(err error) (status int, text string) {
	var wrong *model.InvalidError
	var gone *refusal
	switch {
	case errors.As(err, &wrong):
		parts := make([]string, len(wrong.Fields))
		for i, f := range wrong.Fields {
			parts[i] = capital(strings.ReplaceAll(strings.TrimPrefix(f.Pointer, "/"), "_", " ")) + " " + f.Detail
		}
		return http.StatusUnprocessableEntity, strings.Join(parts, "; ") + "."
	case errors.As(err, &gone):
		return gone.status, gone.title + ". " + gone.text
	case errors.Is(err, model.ErrNotFound):
		return http.StatusNotFound,
			"It is gone: forgotten, deleted or replaced by somebody else meanwhile. Go back to see what is there."
	case errors.Is(err, model.ErrLeaving):
		return http.StatusConflict, "It has announced its shutdown already; there is nothing to ask of it."
	case errors.Is(err, model.ErrNotDraining):
		return http.StatusConflict,
			"It is not draining any more: the drain was cancelled, or the peer came back. Nothing is left to do."
	case errors.Is(err, model.ErrPeerTerminated):
		return http.StatusConflict,
			"Its drain is over, and a terminated peer cannot be brought back. Start the worker again, or forget the peer."
	case errors.Is(err, model.ErrPlanChanged):
		return http.StatusConflict, capital(err.Error()) + ". Nothing was assigned. Go back, and make another plan."
	case errors.Is(err, model.ErrEnded):
		return http.StatusConflict, "It has ended already. Nothing is left to do."
	case errors.Is(err, webhook.ErrWebhookDisabled):
		return http.StatusConflict, "The webhook is disabled. Enable it first; what waits is delivered then."
	case errors.Is(err, model.ErrLimit):
		return http.StatusTooManyRequests,
			"A limit of the service is reached. Wait until something has been worked off, then try again."
	case errors.Is(err, model.ErrUnavailable), errors.Is(err, model.ErrGap):
		return http.StatusServiceUnavailable,
			"The store that must keep it is away, so it may or may not have been written. Try again in a moment; doing it twice does no harm."
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded), errors.Is(err, errTooSlow):
		return http.StatusServiceUnavailable,
			"It took too long and was cut short. Go back to see how far it got, then try again."
	}
	return http.StatusInternalServerError, "The service failed; its log says why."
}

// sentence makes a sentence of texts and names. Names are set apart, because they may hold anything.
func sentence(pieces ...views.Piece) views.Sentence { return pieces }

func words(s string) views.Piece { return views.Piece{Text: s} }

func named(s string) views.Piece { return views.Piece{Text: s, Name: true} }

// done is the result of something that was done to one thing.
func done(title string) views.Result { return views.Result{Tone: views.ToneInfo, Title: title} }

// alreadySo is a question about something that is so.
func alreadySo(title, text string) *views.Result {
	return &views.Result{Tone: views.ToneInfo, Title: title, Text: text}
}

// The isolates keep a name's direction to itself, where no element can.
const isolate, popIsolate = "\u2068", "\u2069"

// short keeps a name in a sentence from filling a line.
func short(name string) string {
	const most = 60
	if runes := []rune(name); len(runes) > most {
		name = string(runes[:most-1]) + "…"
	}
	return isolate + name + popIsolate
}
