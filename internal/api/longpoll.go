package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/labstack/echo/v4"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

const (
	// maxWait is the longest that a read may wait. A proxy must allow more; see docs/details/proxies.md.
	maxWait = time.Minute
	// waitMargin is the time for writing the response after the wait has ended.
	waitMargin = 10 * time.Second
)

// longPoll calls a handler with a context that ends when the wait is over, the client leaves or the leader's term ends.
// The number of waiting requests is limited, because each takes a connection and a goroutine.
func (a *API) longPoll(c echo.Context, wait string, response func() (any, error)) (any, error) {
	d, err := readWait(wait)
	if err != nil {
		return nil, err
	}
	ctx, leave, err := a.polls.join(c.Request().Context(), cmp.Or(c.Param("group"), c.QueryParam("group")))
	if err != nil {
		return nil, err
	}
	defer leave()
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	// Extend the server's write timeout, which may be shorter than the wait. A connection's deadline uses the real
	// clock.
	deadline := time.Now().Add(d + waitMargin)
	if err := http.NewResponseController(c.Response()).SetWriteDeadline(deadline); err != nil &&
		!errors.Is(err, http.ErrNotSupported) {
		return nil, fmt.Errorf("set the write deadline: %w", err)
	}
	c.SetRequest(c.Request().WithContext(ctx))
	return response()
}

// readWait parses a number of seconds, or a duration with a unit.
func readWait(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil {
		seconds, notNumber := strconv.ParseFloat(text, 64)
		if notNumber != nil {
			return 0, model.Invalid("/wait", fmt.Sprintf("%q is not a time; give seconds (30) or a unit (30s, 1m)",
				text))
		}
		d = wire.Duration(seconds)
	}
	if d < 0 || d > maxWait {
		return 0, model.Invalid("/wait", fmt.Sprintf("is %q; it must be from 0 to %v seconds", text, maxWait.Seconds()))
	}
	return d, nil
}
