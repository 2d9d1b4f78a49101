package issuers

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"time"
)

// KeyStore persists the issuers' keys, so that a leader that starts while an issuer is down can still authenticate its
// workers.
type KeyStore interface {
	// IssuerKeys returns the stored keys. leads is false unless this replica is the leader.
	IssuerKeys() (stored []byte, leads bool)
	StoreIssuerKeys(ctx context.Context, keys []byte) error
}

const (
	storeEvery = 5 * time.Second
	// maxStoredBytes keeps the keys within one ledger entry of every store. It allows about a hundred keys.
	maxStoredBytes = 48 << 10
)

// storedKeys has the key sets by the names of their sources.
func (s *Source) storedKeys() (sets map[string]*keySet) {
	if text, leads := s.opts.Store.IssuerKeys(); leads && json.Unmarshal(text, &sets) == nil {
		return sets
	}
	return nil
}

// storeKeys writes the keys whenever they differ from the stored ones. It drops those of issuers that are not in use.
func (s *Source) storeKeys(ctx context.Context) {
	for tick := time.Tick(storeEvery); ; {
		select {
		case <-ctx.Done():
			return
		case <-tick:
		}
		stored, leads := s.opts.Store.IssuerKeys()
		if !leads {
			continue
		}
		if present := s.encodeKeys(); !bytes.Equal(present, stored) {
			_ = s.opts.Store.StoreIssuerKeys(ctx, present) // the store logs its own errors, and the next round retries
		}
	}
}

// encodeKeys encodes the keys for the store, or returns nil if there are none. It leaves out the issuers that do not
// fit.
func (s *Source) encodeKeys() (text []byte) {
	var inUse []*issuer
	if s.HasAccounts() {
		inUse = append(inUse, s.apiServer, s.clusterIssuer)
	}
	for _, name := range s.listedNames() {
		inUse = append(inUse, s.issuerOf(name))
	}
	stored := s.storedKeys()
	sets := map[string]*keySet{}
	for _, i := range inUse {
		keys := cmp.Or(i.keys.Load(), stored[i.name])
		if keys == nil {
			continue
		}
		sets[i.name] = keys
		if longer, err := json.Marshal(sets); err == nil && len(longer) <= maxStoredBytes {
			text = longer
		} else {
			delete(sets, i.name)
		}
	}
	return text
}
