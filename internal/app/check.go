package app

import (
	"context"
	"errors"
	"fmt"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/state"
)

// LastRelease returns the commit of the only release that a store can be rolled back to.
func LastRelease() string { return state.Baseline() }

// UnsupportedFeature is a feature that the store uses, and that the last release does not have.
type UnsupportedFeature struct {
	state.Feature

	// Records counts the records that use the feature, and Examples names the first few. Encrypted records are not
	// inspected.
	Records  int      `json:"records,omitempty"`
	Examples []string `json:"examples,omitempty"`
}

// CheckBackup returns the features in a backup that the last release would reject or lose.
func CheckBackup(ctx context.Context, b *ledger.Backup) ([]UnsupportedFeature, error) {
	return unsupportedIn(ctx, ledger.CopySide{Store: b})
}

// CheckStore is CheckBackup for the store of a stopped service.
func CheckStore(ctx context.Context, o Options) ([]UnsupportedFeature, error) {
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
	return unsupportedIn(ctx, source)
}

func unsupportedIn(ctx context.Context, source ledger.CopySide) ([]UnsupportedFeature, error) {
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
	all := []UnsupportedFeature{}
	for _, u := range s.FeatureUses() {
		switch {
		case u.Records > 0:
			all = append(all, UnsupportedFeature{u.Feature, u.Records, u.Examples(examples)})
		case encrypted && s.Features.IsInUse(u.Name):
			all = append(all, UnsupportedFeature{Feature: u.Feature})
		}
	}
	for _, f := range s.NewerFeatures() {
		all = append(all, UnsupportedFeature{Feature: f})
	}
	return all, nil
}
