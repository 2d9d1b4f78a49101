package throttle

import (
	"bytes"
	"io"
	"net/http"
	"strconv"
	"time"
)

// maxRefusal limits how much of an error response's body is kept.
const maxRefusal = 16 << 10

// Transport retries a request that was answered with 429 Too Many Requests.
type Transport struct {
	Next http.RoundTripper
	// BusyText, if set, is a text in the body of a 5xx response that also means that the server is busy.
	BusyText string
}

// RoundTrip implements http.RoundTripper.
func (t Transport) RoundTrip(r *http.Request) (response *http.Response, err error) {
	Repeat(r.Context(), func() (bool, time.Duration) {
		response, err = t.Next.RoundTrip(r) //nolint:bodyclose // refuses or the caller closes it
		if err != nil || !t.isBusy(response) {
			return false, 0
		}
		seconds, _ := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 16)
		r = cloneForRetry(r)
		return r != nil, time.Duration(seconds) * time.Second
	})
	return response, err
}

// isBusy reports whether a response says that the server is busy. If it has to read the body, it replaces that with a
// copy, and frees the connection.
func (t Transport) isBusy(r *http.Response) bool {
	tooMany := r.StatusCode == http.StatusTooManyRequests
	if !tooMany && (t.BusyText == "" || r.StatusCode < http.StatusInternalServerError) {
		return false
	}
	text, _ := io.ReadAll(io.LimitReader(r.Body, maxRefusal)) // the status is enough for the caller
	_ = r.Body.Close()
	r.Body = io.NopCloser(bytes.NewReader(text))
	return tooMany || bytes.Contains(text, []byte(t.BusyText))
}

// cloneForRetry returns a copy of a request with a fresh body, or nil if the body cannot be read again.
func cloneForRetry(r *http.Request) *http.Request {
	if r.Body == nil {
		return r
	}
	if r.GetBody == nil {
		return nil
	}
	body, err := r.GetBody()
	if err != nil {
		return nil
	}
	again := r.Clone(r.Context())
	again.Body = body
	return again
}
