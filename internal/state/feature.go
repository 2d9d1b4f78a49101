package state

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Feature is a capability of coordsvc whose records the baseline does not handle as this version does. `store check`
// lists the features in use before a rollback.
type Feature struct {
	Name string `json:"name"`
	// Since is "after " and the commit of the last release without the feature.
	Since string `json:"since"`
	// Effect says what that release does, and what an operator can do about it.
	Effect string `json:"effect"`
	// Remedy says how to stop using the feature. It is set only if the feature blocks a rollback.
	Remedy string `json:"remedy,omitempty"`
}

// Blocks reports whether a release without the feature must not run the store.
func (f Feature) Blocks() bool { return f.Remedy != "" }

// isReleased reports whether the baseline has a stored feature. Such a feature needs no record any more, because every
// version that may open the store has it. Up to store format 4, Since was the first release with the feature.
func (f Feature) isReleased() bool {
	commit := strings.TrimPrefix(f.Since, "after ")
	return commit != Baseline() && slices.Contains(Releases(), commit)
}

// harm is a reason for which a feature may block a rollback.
type harm string

// Nothing else justifies a block, because the operator may need the rollback urgently.
const (
	losesData   harm = "It would lose data"
	leaksData   harm = "It would leak data"
	doublesWork harm = "It would run work twice"
)

// FeaturesInUse lists the features that the store's records use. It includes their descriptions, so that an older
// version can print those that it does not know.
type FeaturesInUse struct {
	InUse []Feature `json:"in_use"`
}

// FeatureLog is the table of the single FeaturesInUse record.
type FeatureLog struct{ Table[*FeaturesInUse] }

const featuresName = "in-use"

func newFeatureLog() FeatureLog {
	return FeatureLog{newTable[FeaturesInUse](extensionPrefix+"features", timesStay)}
}

// Stored returns the features that the most recent leader found in use.
func (t *FeatureLog) Stored() []Feature {
	if r := t.Get(featuresName); r != nil {
		return r.InUse
	}
	return nil
}

// IsInUse reports whether the newest leader found a feature in use.
func (t *FeatureLog) IsInUse(name string) bool {
	return slices.ContainsFunc(t.Stored(), func(f Feature) bool { return f.Name == name })
}

// featureUsage counts the records of a table that use a feature.
type featureUsage struct {
	feature *Feature
	uses    func(r any) bool
	records int
}

// addWarning registers a feature that can stay during a rollback.
func addWarning[R any](t *Table[*R], name, effect string, uses func(*R) bool) {
	addFeature(t, Feature{Name: name, Effect: effect}, uses)
}

// addBlocker registers a feature that must go before a rollback. Its remedy needs a case in
// TestCompatEachRemedyLiftsItsBlock.
func addBlocker[R any](t *Table[*R], name string, h harm, because, remedy string, uses func(*R) bool) {
	addFeature(t, Feature{Name: name, Effect: string(h) + ", because " + because, Remedy: remedy}, uses)
}

func addFeature[R any](t *Table[*R], f Feature, uses func(*R) bool) {
	f.Since = "after " + Baseline()
	t.usages = append(t.usages, featureUsage{feature: &f, uses: func(r any) bool { return uses(table.As[*R](r)) }})
}

func countUsages(t *anyTable, s *State, old, r any) {
	for i := range t.usages {
		u := &t.usages[i]
		was := u.records > 0
		if old != nil && u.uses(old) {
			u.records--
		}
		if r != nil && u.uses(r) {
			u.records++
		}
		s.featuresChanged = s.featuresChanged || was != (u.records > 0)
	}
}

// FeatureUse is a feature, with the number of records that use it.
type FeatureUse struct {
	Feature

	Records int
	// Examples returns the names of up to limit records that use the feature. It scans the whole table.
	Examples func(limit int) []string
}

func featureUsesOf(t *anyTable) (all []FeatureUse) {
	for _, u := range t.usages {
		all = append(all, FeatureUse{*u.feature, u.records, func(limit int) (names []string) {
			for name, r := range table.Tree(&t.Rows).Scan {
				if u.uses(r) && len(names) < limit {
					names = append(names, labelOf(name, r))
				}
			}
			return names
		}})
	}
	return all
}

// labelOf returns the name by which an operator knows a record.
func labelOf(name string, record any) string {
	if c, is := record.(*Credential); is {
		return c.Name
	}
	return strings.Join(Parts(name), "/")
}

// FeatureUses returns each feature that this version knows, also those without records.
func (s *State) FeatureUses() (all []FeatureUse) {
	for _, t := range s.tables() {
		all = append(all, featureUsesOf(t)...)
	}
	return all
}

// NewerFeatures returns the stored features that this version does not know. A newer version has written them.
func (s *State) NewerFeatures() []Feature {
	known := s.FeatureUses()
	return slices.DeleteFunc(slices.Clone(s.Features.Stored()), func(f Feature) bool {
		return f.isReleased() || slices.ContainsFunc(known, func(u FeatureUse) bool { return u.Name == f.Name })
	})
}

// CheckFeatures returns an error if the store uses a feature that this version lacks and cannot safely ignore.
func (s *State) CheckFeatures() error {
	for _, f := range s.NewerFeatures() {
		if f.Blocks() {
			return fmt.Errorf("it uses %s, which this version lacks. %s Start the newer version again, and do this first: %s",
				f.Name, f.Effect, f.Remedy)
		}
	}
	return nil
}

// RecordFeatures stores which features are in use. Call it last in each ledger entry, so that no entry has a feature
// that the record lacks.
func (d *Draft) RecordFeatures() {
	if !d.featuresChanged {
		return
	}
	d.featuresChanged = false
	var inUse []Feature
	for _, u := range d.FeatureUses() {
		if u.Records > 0 {
			inUse = append(inUse, u.Feature)
		}
	}
	inUse = append(inUse, d.NewerFeatures()...) // their records are kept too
	switch {
	case slices.Equal(inUse, d.Features.Stored()):
	case inUse == nil:
		put(d, &d.Features.Table, featuresName, nil)
	default:
		put(d, &d.Features.Table, featuresName, &FeaturesInUse{inUse})
	}
}
