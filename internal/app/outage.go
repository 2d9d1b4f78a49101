package app

import (
	"fmt"
	"net/http"

	"github.com/coordsvc/coordsvc/internal/auth"
)

// causesOfOutage names the parts that are unavailable. Their errors have addresses, so only a reader of the page System
// gets those.
func (p *parts) causesOfOutage(r *http.Request) (causes []string) {
	detailed := p.gate == nil
	if !detailed {
		reader, err := p.gate.Authenticate(r)
		detailed = err == nil && reader.Scope.Allows(auth.Viewer) && !reader.Team().Bound()
	}
	for _, part := range p.coordinator.Health() {
		switch {
		case part.Ready:
		case detailed:
			causes = append(causes, fmt.Sprintf("The %s (%s) is unavailable: %s", part.Name, part.Kind, part.Reason))
		default:
			causes = append(causes, fmt.Sprintf("The %s is unavailable.", part.Name))
		}
	}
	return causes
}
