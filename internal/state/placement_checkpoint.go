package state

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Checkpoint is the record of a subscription's checkpoint. It outlasts the subscription's Placement.
type Checkpoint struct {
	model.Checkpoint

	Group        string `json:"group"`
	Subscription string `json:"subscription"`
	// Token and Sequence identify the newest save. An operator's change gets a higher token than the running handler
	// has, so that the handler's later saves are rejected.
	Token    uint64 `json:"token"`
	Sequence int64  `json:"sequence,omitempty"`
	// StoredStep is the last reported state of the step handler.
	StoredStep *Step `json:"step,omitempty"`
	// Rollout is the number of the last rollout for which this checkpoint's previous value was saved.
	Rollout uint64 `json:"rollout,omitempty"`
	// SavedBy is the worker's instance id, or "" for an operator.
	SavedBy string    `json:"saved_by,omitempty"`
	SavedAt time.Time `json:"saved_at"`
	// ValueSave is the save that wrote the value, if later ones have only reported a step. Read it with SaveOfValue.
	ValueSave *Save `json:"value_save,omitempty"`
}

// Save says who wrote a checkpoint's value, and when. By is "" for an operator. At is zero if no one has.
type Save struct {
	By string    `json:"by,omitempty"`
	At time.Time `json:"at,omitzero"`
}

// SaveOfValue returns the save that wrote the checkpoint's value.
func (c *Checkpoint) SaveOfValue() Save { return *cmp.Or(c.ValueSave, &Save{c.SavedBy, c.SavedAt}) }

// Checkpoints is the table of checkpoints, keyed by group and subscription.
type Checkpoints struct {
	Table[*Checkpoint]

	byName, byLateness table.Index
}

func newCheckpoints() Checkpoints {
	t := Checkpoints{Table: newTable[Checkpoint](extensionPrefix+"checkpoint", timesMove)}
	t.byName = addIndex(&t.Table, func(_ *Checkpoint, keys *table.Keys) { keys.Add() })
	t.byLateness = addIndex(&t.Table, (*Checkpoint).latenessKeys)
	return t
}

// In lists the checkpoints of a group, sorted by name.
func (t *Checkpoints) In(group string) List[*Checkpoint] {
	return listOf(t.Span(t.byName).InGroup(group), t.ReadName)
}

// PutCheckpoint writes a checkpoint's record; nil removes it.
func (d *Draft) PutCheckpoint(name string, c *Checkpoint) { put(d, &d.Checkpoints.Table, name, c) }
