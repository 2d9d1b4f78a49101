package app

import (
	"net/http"
	"strings"

	"github.com/coordsvc/coordsvc/internal/standby"
)

// leads is the term that answers; nil while this replica does not lead, or is in doubt.
func (p *parts) leads() *term {
	if t := p.leading.Load(); t != nil && p.elector.IsLeader() {
		return t
	}
	return nil
}

// leader is how who leads is reached: another replica, or this one once it answers.
func (p *parts) leader() standby.Leader {
	if p.leading.Load() == nil && p.elector.IsLeader() {
		return standby.Leader{}
	}
	return p.reach()
}

// buildHandler makes what answers while this replica leads, and passes on to the one that does.
func (p *parts) buildHandler() http.Handler {
	base := p.options.BasePath
	callers := behindProxies(atRootToo(http.HandlerFunc(p.answerCaller), base), p.options.TrustedProxies)
	replicas := atRootToo(http.HandlerFunc(p.answerReplica), base)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if standby.PassedOn(r) {
			replicas.ServeHTTP(w, r)
			return
		}
		callers.ServeHTTP(w, r)
	})
}

func (p *parts) answerCaller(w http.ResponseWriter, r *http.Request) {
	switch t := p.leads(); {
	case p.answeredHere(r):
		p.current.Load().api.ServeHTTP(w, r)
	case p.clustered() && p.standby.JustWoke():
		standby.Refuse(w, r, "This replica stood still, and may have held the request for long. Nothing was done.")
	case t != nil:
		t.api.ServeHTTP(w, r)
	default:
		if t := p.lastKnown(r); t != nil {
			t.api.ServeHTTP(w, r)
			return
		}
		p.standby.ServeHTTP(w, r)
	}
}

// lastKnown is the term that answers pages while nobody leads and it was the last to: they say as of when. Nil: it is
// not asked for a page, or somebody leads.
func (p *parts) lastKnown(r *http.Request) *term {
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead
	if !reads || strings.HasPrefix(strings.TrimPrefix(r.URL.Path, p.options.BasePath), "/v1/") ||
		p.leader() != (standby.Leader{}) {
		return nil
	}
	return p.leading.Load()
}

// answerReplica answers what another replica passes on. What this one cannot answer goes back: nothing goes in circles.
func (p *parts) answerReplica(w http.ResponseWriter, r *http.Request) {
	if t := p.leading.Load(); t != nil && !p.standby.JustWoke() {
		if asked, ok := p.standby.Accept(r); ok {
			if r.URL.Path == standby.WordPath {
				p.hear(w, r)
				return
			}
			t.api.ServeHTTP(w, asked)
			return
		}
	}
	standby.RefuseUnbegun(w)
}

// answeredHere reports whether a request needs no leader.
func (p *parts) answeredHere(r *http.Request) bool {
	path := strings.TrimPrefix(r.URL.Path, p.options.BasePath)
	return p.contract.Local(path) || strings.HasPrefix(path, "/static/")
}

func (p *parts) repeatable(r *http.Request) bool {
	return p.contract.Repeatable(r.Method, strings.TrimPrefix(r.URL.EscapedPath(), p.options.BasePath))
}
