package coordinator

import (
	"context"
	"fmt"
	"strings"

	"github.com/coordsvc/coordsvc/internal/auth/author"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Acknowledge records that the caller is working on an open incident.
func (c *Coordinator) Acknowledge(ctx context.Context, id, note string) (query.Incident, error) {
	note = strings.TrimSpace(note)
	if len(note) > maxReason {
		return query.Incident{}, model.Invalid("/note",
			fmt.Sprintf("is %d bytes; at most %d are kept", len(note), maxReason))
	}
	known, err := c.reader.Incident(id)
	if err != nil {
		return query.Incident{}, err
	}
	var by string
	if caller := author.Of(ctx); caller != nil {
		by = caller.By
	}
	return commit(ctx, c, known.Group, func(d *state.Draft) (query.Incident, error) {
		r, err := incidents.Acknowledge(d, id, by, model.MaskSecrets(note))
		if err != nil {
			return query.Incident{}, err
		}
		return c.reader.DescribeIncident(&d.State, r), nil
	})
}
