// Package author carries an operator from a request to the commands that it causes. Those commands go into the audit.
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

// Mark returns a request whose changes are audited under an action.
func Mark(r *http.Request, via model.Via, action string) *http.Request {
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

// Of returns nil for a context whose changes are not audited.
func Of(ctx context.Context) *model.Author {
	a, _ := ctx.Value(key{}).(*model.Author)
	return a
}
