package app

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Release identifies a released version by its commit.
type Release = state.Release

// Releases returns the releases, the oldest first.
func Releases() []Release { return state.Releases() }

// UnsupportedFeature is a feature that the store uses, and that an older release does not have.
type UnsupportedFeature struct {
	state.Feature

	// Records counts the records that use the feature, and Examples names the first few. Encrypted records are not
	// inspected.
	Records  int      `json:"records,omitempty"`
	Examples []string `json:"examples,omitempty"`
}

// CheckBackup returns the features in a backup that an older release would reject or lose.
func CheckBackup(ctx context.Context, b *ledger.Backup, release state.Release) ([]UnsupportedFeature, error) {
	return unsupportedIn(ctx, ledger.CopySide{Store: b}, b.Store, release)
}

// CheckStore is CheckBackup for the store of a stopped service.
func CheckStore(ctx context.Context, o Options, release state.Release) ([]UnsupportedFeature, error) {
	from := o.withOnlyStore(o.store())
	if err := from.checkDataDir(); err != nil {
		return nil, err
	}
	source, leave, err := holdElection(ctx, &from)
	defer leave()
	if err != nil {
		return nil, fmt.Errorf("%w. To check a running service, give --server instead of its settings", err)
	}
	if source.Keys, err = o.keys(); err != nil {
		return nil, err
	}
	return unsupportedIn(ctx, source, from.store(), release)
}

func unsupportedIn(
	ctx context.Context, source ledger.CopySide, store string, release state.Release,
) ([]UnsupportedFeature, error) {
	records, _, err := source.Store.Load(ctx, source.Session)
	if err != nil {
		return nil, fmt.Errorf("read the store: %w", err)
	} else if len(records) == 0 {
		return nil, errors.New("the store holds nothing; check --cluster")
	}
	encrypted := len(state.DropUnreadable(records, source.Keys)) > 0
	s := state.New()
	s.Keys = source.Keys
	if err := s.Load(records); err != nil {
		return nil, fmt.Errorf("read the store: %w", err)
	}
	const examples = 5
	all := storeFeatures(store)
	if ledger.EscapesKeys(source.Store) {
		all = append(all, UnsupportedFeature{Feature: state.Feature{
			Name: "the keys for a Consul that validates them", Since: state.Format6, Effect: "It cannot lead.",
			Remedy: "Move to another store, or to a new cluster on an older Consul, with `coordsvc store copy`.",
		}})
	}
	for _, u := range s.FeatureUses() {
		switch {
		case u.Name == state.Encryption && (encrypted || u.Records > 0):
			all = append(all, UnsupportedFeature{Feature: u.Feature})
		case u.Records > 0:
			all = append(all, UnsupportedFeature{u.Feature, u.Records, u.Examples(examples)})
		case encrypted && s.Features.IsInUse(u.Name):
			all = append(all, UnsupportedFeature{Feature: u.Feature})
		}
	}
	for _, f := range s.NewerFeatures() {
		all = append(all, UnsupportedFeature{Feature: f})
	}
	return slices.DeleteFunc(all, func(l UnsupportedFeature) bool { return release.Has(l.Feature) }), nil
}

// storeFeatures reports the kind of store itself as an unsupported feature, unless every release supports it.
func storeFeatures(store string) []UnsupportedFeature {
	since := storeNamed(store).since
	if since == "" {
		return []UnsupportedFeature{}
	}
	return []UnsupportedFeature{{Feature: state.Feature{
		Name: "the " + store + " store", Since: since, Effect: "It does not start.",
		Remedy: "Move to another store with `coordsvc store copy`.",
	}}}
}

// CheckpointsFeature is the name of the checkpoints feature. Steps cannot run on a release that lacks it.
const CheckpointsFeature = state.CheckpointsFeature
