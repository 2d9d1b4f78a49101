package web

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// pageError is an error whose text is ready for an error page.
type pageError struct {
	status      int
	title, text string
}

func (e *pageError) Error() string { return e.title + ": " + e.text }

// describeError returns the status and the message for a failed action. The message says what to do, and reveals no
// internals.
func describeError(err error) (status int, text string) {
	var wrong *model.InvalidError
	var gone *pageError
	switch {
	case errors.As(err, &wrong):
		return http.StatusUnprocessableEntity, describeInvalid(wrong, nil, nil)
	case errors.As(err, &gone):
		return gone.status, gone.title + ". " + gone.text
	case errors.Is(err, model.ErrNotFound):
		return http.StatusNotFound,
			"It no longer exists. Go back to see the current state."
	case errors.Is(err, model.ErrOtherGroup):
		return http.StatusForbidden, "Your token does not allow this. Choose one of its groups."
	case errors.Is(err, model.ErrLeaving):
		return http.StatusConflict, "It has announced its shutdown already."
	case errors.Is(err, model.ErrNotDraining):
		return http.StatusConflict,
			"It is not draining any more: the drain was cancelled, or the worker came back. Nothing is left to do."
	case errors.Is(err, model.ErrPeerTerminated):
		return http.StatusConflict,
			"Its drain has ended, so it cannot be cancelled. Start the worker again, or forget the worker."
	case errors.Is(err, model.ErrPlanChanged):
		return http.StatusConflict, capitalise(err.Error()) + ". Nothing was assigned. Go back, and make another plan."
	case errors.Is(err, model.ErrUnmovable), errors.Is(err, model.ErrNotPlaced):
		return http.StatusConflict, capitalise(err.Error()) + "."
	case errors.Is(err, model.ErrEnded):
		return http.StatusConflict, "It has ended already. Nothing is left to do."
	case errors.Is(err, webhook.ErrWebhookDisabled):
		return http.StatusConflict, "The webhook is disabled. Enable it first. Its pending deliveries are then sent."
	case errors.Is(err, model.ErrLimit):
		return http.StatusTooManyRequests, capitalise(err.Error()) + "."
	case errors.Is(err, model.ErrUnavailable), errors.Is(err, model.ErrGap):
		return http.StatusServiceUnavailable,
			"The store is unavailable, so the change may or may not be saved. Try again; doing it twice does no harm."
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded), errors.Is(err, errTooSlow):
		return http.StatusServiceUnavailable,
			"It timed out. Go back to see how far it got, then try again."
	}
	return http.StatusInternalServerError, "The service failed. Its log has the cause."
}

// describeInvalid says what is wrong with a form, by the labels of its fields.
func describeInvalid(wrong *model.InvalidError, fields []views.Field, typed url.Values) string {
	return strings.Join(each(wrong.Fields, func(e model.FieldError) string {
		key, item, _ := strings.Cut(strings.TrimPrefix(e.Pointer, "/"), "/")
		field := views.Field{Label: capitalise(enumWords(key))}
		if i := slices.IndexFunc(fields, func(f views.Field) bool { return cmp.Or(f.Key, f.Name) == key }); i >= 0 {
			field = fields[i]
		}
		if n, err := strconv.Atoi(item); err == nil {
			item = "number " + strconv.Itoa(n+1)
		}
		value := typed.Get(field.Name)
		if limit, err := strconv.Atoi(field.Max); err == nil && len(value) > limit { // the API counts bytes
			e.Detail = "is too long"
		} else if field.Required && strings.TrimSpace(value) == "" {
			e.Detail = "is required"
		}
		return pick(key == paramURL, "The URL", field.Label) + pick(item == "", "", ": "+item) + " " + e.Detail
	}), "; ") + "."
}

// notFoundError returns the error for a record that does not exist.
func notFoundError(noun string) error {
	return &pageError{
		http.StatusNotFound,
		"No such " + noun,
		"It never existed, or it was removed. Ended records are kept only for a while.",
	}
}

// nameNotFound replaces ErrNotFound by an error that names the kind of record.
func nameNotFound(err error, noun string) error {
	return pick(errors.Is(err, model.ErrNotFound) || errors.Is(err, model.ErrOtherGroup), notFoundError(noun), err)
}

// withShortName formats a plain-text sentence with a shortened name in place of its %s.
func withShortName(sentence, name string) string { return fmt.Sprintf(sentence, shortName(name)) }
