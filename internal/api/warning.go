package api

import (
	"context"
	"net/http"
	"strconv"
	"strings"
)

// maxWarnings keeps an answer's header within the buffers of proxies.
const maxWarnings = 5

// addWarning says that a request was accepted, although it may not do what its sender meant. The form is that of
// RFC 7234, section 5.5, which Kubernetes uses too.
func addWarning(answer http.Header, text string) {
	if len(answer["Warning"]) >= maxWarnings {
		return
	}
	ascii := strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, text)
	answer.Add("Warning", "299 - "+strconv.Quote(ascii))
}

type answerHeaderKey struct{}

// warn is addWarning for a handler of the strict server, which has only a context.
func warn(ctx context.Context, text string) {
	if answer, found := ctx.Value(answerHeaderKey{}).(http.Header); found {
		addWarning(answer, text)
	}
}
