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
)

const (
	// maxWait is the longest that a read may wait. A proxy must allow more; see docs/details/proxies.md.
	maxWait = time.Minute
	// waitMargin is how long after its wait an answer may take to be written.
	waitMargin = 10 * time.Second
)

// longPoll answers within a context that ends with the wait, with the client, or with the term. Only so many requests
// may wait at once; each holds a connection and a goroutine that sleeps.
func (a *API) longPoll(c echo.Context, wait string, answer func() (any, error)) (any, error) {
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
	// The server's own limit for an answer may be shorter. The deadline is real time: it belongs to the connection.
	deadline := time.Now().Add(d + waitMargin)
	if err := http.NewResponseController(c.Response()).SetWriteDeadline(deadline); err != nil &&
		!errors.Is(err, http.ErrNotSupported) {
		return nil, fmt.Errorf("set the write deadline: %w", err)
	}
	c.SetRequest(c.Request().WithContext(ctx))
	return answer()
}

// readWait reads seconds, or a duration with its unit.
func readWait(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil {
		seconds, notNumber := strconv.ParseFloat(text, 64)
		if notNumber != nil {
			return 0, model.Invalid("/wait", fmt.Sprintf("%q is not a time; give seconds (30) or a unit (30s, 1m)",
				text))
		}
		d = duration(seconds)
	}
	if d < 0 || d > maxWait {
		return 0, model.Invalid("/wait", fmt.Sprintf("is %q; it must be from 0 to %v seconds", text, maxWait.Seconds()))
	}
	return d, nil
}
