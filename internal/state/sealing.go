package state

import (
	"maps"
	"slices"

	"github.com/coordsvc/coordsvc/internal/seal"
)

// keyCheck names a record that exists only to be encrypted. So a wrong key stops the start of a store without webhooks
// too.
const keyCheck = "key-check"

// resealing is the work of writing all secrets again after a change of the key.
type resealing struct {
	// unsealed has a function for each record that is still to be written.
	unsealed []func()
	// Resealing is true from the change of the key until the ledger has stored the last such record.
	Resealing bool
}

// UseKeys sets the keys of the following writes. If a stored secret has another key, it queues them all for Reseal.
func (d *Draft) UseKeys(keys seal.Keys) {
	d.Keys = keys
	if keys.ID() != seal.None && d.Secrets.Get(keyCheck) == nil {
		d.PutSecret(keyCheck, &Secret{Secret: []byte(keyCheck)})
	}
	if len(d.keysInUse) == 1 && d.keysInUse[keys.ID()] {
		return
	}
	exposed := d.keysInUse[seal.None] && keys.ID() != seal.None
	d.keysInUse = map[string]bool{keys.ID(): true}
	d.unsealed = nil
	for _, t := range d.tables() {
		d.unsealed = append(d.unsealed, t.rewrites(d)...)
	}
	d.Resealing = len(d.unsealed) > 0
	if exposed {
		d.forgetSharedSecrets()
	}
}

// forgetSharedSecrets deletes the keys that older backups have in clear. Their users create new ones.
func (d *Draft) forgetSharedSecrets() {
	for _, name := range slices.Sorted(maps.Keys(maps.Collect(d.Secrets.All()))) {
		if name != keyCheck && d.Secrets.holdsSecret(d.Secrets.Get(name)) {
			d.PutSecret(name, nil)
		}
	}
}

// Reseal writes queued records with the current key, until the ledger entry is full.
func (d *Draft) Reseal() {
	for len(d.unsealed) > 0 && !d.Full() {
		d.unsealed[0]()
		d.unsealed = d.unsealed[1:]
	}
}

// Resealed reports whether Reseal has nothing left to write.
func (d *Draft) Resealed() bool { return len(d.unsealed) == 0 }

// rewrites returns a function for each record with a secret. It writes the record as it is by then.
func (t *Table[R]) rewrites(d *Draft) (all []func()) {
	if t.holdsSecret == nil {
		return nil
	}
	for name, r := range t.All() {
		if t.holdsSecret(r) {
			all = append(all, func() { write(d, t, name, t.Get(name)) })
		}
	}
	return all
}

func (t *Table[R]) isSecret(r *R) bool { return t.holdsSecret != nil && t.holdsSecret(r) }

// pack encodes a record as a store has it.
func (t *Table[R]) pack(c *codec, keys seal.Keys, stored string, r *R) []byte {
	if t.isSecret(r) {
		return keys.Seal(stored, c.pack(r))
	}
	return c.pack(r)
}

func always[R any](*R) bool { return true }
