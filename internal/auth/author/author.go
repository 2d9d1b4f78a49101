// Package author passes the identity of an operator from an HTTP request to the commands that it causes, so that they
// are recorded in the audit log.
package author

import (
	"context"
	"net/http"
	"strings"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
)

const maxUserAgent = 200

type key struct{}

// WithAuthor returns a copy of the request whose context names the author and the action for the audit log.
func WithAuthor(r *http.Request, via model.Via, action string) *http.Request {
	p := auth.From(r.Context())
	var scope auth.Scope
	if p.Authenticated() {
		scope = p.Scope
	}
	agent := r.UserAgent()
	agent = strings.ToValidUTF8(agent[:min(len(agent), maxUserAgent)], "")
	return r.WithContext(context.WithValue(r.Context(), key{}, &model.Author{
		By: p.Name, Scope: string(scope), Address: auth.Address(r).String(), Via: via, UserAgent: agent,
		Action: action, Team: p.Team(),
	}))
}

// Of returns the author in the context, or nil if the context's changes are not audited.
func Of(ctx context.Context) *model.Author {
	a, _ := ctx.Value(key{}).(*model.Author)
	return a
}
