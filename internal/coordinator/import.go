package coordinator

import (
	"cmp"
	"context"
	"fmt"
	"strconv"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
	"github.com/coordsvc/coordsvc/internal/state"
)

const maxImported = 1000

// Import is one batch of a group's export, which is to be imported.
type Import struct {
	Group         string
	Subscriptions []state.ExportedSubscription
	FormerValues  []state.FormerCheckpoint
	HighestToken  uint64
	DryRun        bool
}

// ImportResult counts what an import has changed. NeedsHandoff is true if this cluster's fencing tokens may be lower
// than those of the exporting cluster.
type ImportResult struct {
	placement.ImportCounts

	NeedsHandoff bool
}

// Import stores a batch of an export. That can take several ledger entries, so after an error a part may be stored, and
// the caller should repeat the call.
func (c *Coordinator) Import(ctx context.Context, in Import) (ImportResult, error) {
	err := cmp.Or(c.checkIDs(idField{"/group", in.Group}), c.checkImport(&in))
	if err != nil {
		return ImportResult{}, err
	}
	v := c.View()
	tooLow := v.Number < in.HighestToken
	_, foreign := v.Terms.GapOf(in.HighestToken) // the exporting cluster may have issued higher tokens since the export
	effect := ImportResult{placement.CountImport(v, c.opts.Now(), in.Group, in.Subscriptions), tooLow || foreign}
	switch {
	case in.DryRun:
		return effect, nil
	case tooLow:
		return effect, model.Invalid("/highest_token", "is above this cluster's fencing tokens. Hand leadership over, "+
			"which raises them. If that does not help, this cluster's clock is behind the other's")
	}
	for rest := in.Subscriptions; err == nil && len(rest) > 0; {
		left := rest
		rest, err = commit(
			ctx,
			c,
			state.Name(in.Group, "members"),
			func(d *state.Draft) ([]state.ExportedSubscription, error) {
				return c.rules.Placement().Import(d, in.Group, left)
			},
		)
	}
	for rest := in.FormerValues; err == nil && len(rest) > 0; {
		left := rest
		rest, err = commit(
			ctx,
			c,
			state.Name(in.Group, "members"),
			func(d *state.Draft) ([]state.FormerCheckpoint, error) {
				return c.rules.Placement().ImportFormerCheckpoints(d, in.Group, left)
			},
		)
	}
	return effect, err
}

func (c *Coordinator) checkImport(in *Import) error {
	tooMany := func(pointer string, n int) error {
		if n > maxImported {
			return model.Invalid(pointer, fmt.Sprintf("has %d items; it may have %d", n, maxImported))
		}
		return nil
	}
	err := cmp.Or(
		tooMany("/subscriptions", len(in.Subscriptions)),
		tooMany("/former_checkpoints", len(in.FormerValues)),
	)
	if err != nil {
		return err
	}
	var wrong model.FieldErrors
	for i := range in.Subscriptions {
		c.checkExported(&wrong, "/subscriptions/"+strconv.Itoa(i), &in.Subscriptions[i])
	}
	for i := range in.FormerValues {
		f := &in.FormerValues[i]
		at := "/former_checkpoints/" + strconv.Itoa(i)
		c.checkExported(&wrong, at,
			&state.ExportedSubscription{
				Member: model.Member{Subscription: f.Subscription}, Checkpoint: f.Checkpoint, Pause: f.Pause,
			})
		if !f.Cause.Known() {
			wrong.Add(at+"/cause", "is not the cause of a former value")
		}
	}
	return wrong.Err()
}

func (c *Coordinator) checkExported(wrong *model.FieldErrors, at string, e *state.ExportedSubscription) {
	c.opts.Limits.CheckListed(wrong, at, e.Member, e.IsMember)
	if fault := model.ValidateCheckpoint(e.Checkpoint.Value); e.Checkpoint.Value != "" && fault != "" {
		wrong.Add(at+"/checkpoint_json", fmt.Sprintf("of %.80q %s", e.Subscription, fault))
	}
	if e.Pause != nil && len(e.Pause.Reason) > maxPauseReason {
		wrong.Add(at+"/pause_reason", fmt.Sprintf("may have %d bytes", maxPauseReason))
	}
	if e.Step != nil && min(e.Step.Every, e.Step.Took) < 0 {
		wrong.Add(at+"/step", "has a negative duration")
	}
}
