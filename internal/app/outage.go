package app

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/coordsvc/coordsvc/internal/auth"
)

// causesOfOutage names the unavailable dependencies, if the caller may read the dashboard's system page.
func (p *parts) causesOfOutage(r *http.Request) (causes []string) {
	reader := auth.Unrestricted()
	if p.gate != nil {
		reader, _ = p.gate.Authenticate(r) // an unknown caller gets the principal without rights
	}
	reader = reader.For(auth.Viewer)
	if !reader.Scope.Allows(auth.Viewer) || reader.Team().Restricted() || len(reader.Instances) > 0 {
		return []string{"The command `coordsvc status` names the cause. It needs a viewer's token."}
	}
	told := map[string]bool{} // avoids duplicates, because the store and the elector may be one server
	for _, part := range p.coordinator.Health() {
		if !part.Ready && !told[part.Reason] {
			told[part.Reason] = true
			reason := strings.TrimPrefix(part.Reason, "unavailable: ")
			causes = append(causes, fmt.Sprintf("The %s (%s) is unavailable: %s", part.Name, part.Kind, reason))
		}
	}
	return causes
}
