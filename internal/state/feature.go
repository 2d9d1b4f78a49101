package state

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Feature is a capability of coordsvc whose records an older release would reject or lose. `store check` uses it to
// warn before a downgrade.
type Feature struct {
	Name string `json:"name"`
	// Since is the first release that has it.
	Since Release `json:"since"`
	// Effect says what an older release does. Remedy says how to stop using it, and is "" if that is not needed.
	Effect string `json:"effect"`
	Remedy string `json:"remedy,omitempty"`
}

// FeaturesInUse lists the features that the store's records use. It includes their descriptions, so that an older
// version can print those that it does not know.
type FeaturesInUse struct {
	InUse []Feature `json:"in_use"`
}

// FeatureLog is the table of the single FeaturesInUse record.
type FeatureLog struct{ Table[*FeaturesInUse] }

const featuresName = "in-use"

func newFeatureLog() FeatureLog {
	return FeatureLog{newTable[FeaturesInUse](extensionPrefix + "features")}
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

func addFeature[R any](t *Table[*R], f Feature, uses func(*R) bool) {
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
		return f.inBaseline() || slices.ContainsFunc(known, func(u FeatureUse) bool { return u.Name == f.Name })
	})
}

// CheckFeatures returns an error if the store uses a feature that this version lacks and cannot safely ignore.
func (s *State) CheckFeatures() error {
	for _, f := range s.NewerFeatures() {
		if f.Remedy != "" {
			return fmt.Errorf("it uses %s, which needs version %s or later. With that version: %s", f.Name, f.Since,
				f.Remedy)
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
