package app

import (
	"fmt"
	"net/http"

	"github.com/coordsvc/coordsvc/internal/auth"
)

// causesOfOutage names the parts that are unavailable, to a caller that may read the page System.
func (p *parts) causesOfOutage(r *http.Request) (causes []string) {
	if p.gate != nil {
		reader, err := p.gate.Authenticate(r)
		if err != nil || !reader.Scope.Allows(auth.Viewer) || reader.Team().Bound() || len(reader.Instances) > 0 {
			return []string{"The command `coordsvc status` names the cause. It needs a viewer's token."}
		}
	}
	for _, part := range p.coordinator.Health() {
		if !part.Ready {
			causes = append(causes, fmt.Sprintf("The %s (%s) is unavailable: %s", part.Name, part.Kind, part.Reason))
		}
	}
	return causes
}
