package state

import (
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/seal"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// keyCheck names the record that says which key all secrets are encrypted with. It is written last, so that an
// interrupted key rotation resumes after a crash. It is encrypted itself, so that a wrong key prevents the start even
// if the store has no other secrets.
const keyCheck = "key-check"

// keyRotation tracks the re-encryption of all secrets after the key has changed.
type keyRotation struct {
	// target is the id of the key that the secrets are being re-encrypted with.
	target string
	// unsealed has a function for each record that is still to be written.
	unsealed   []func()
	unfinished bool
}

// UseKeys sets the encryption keys for later writes. If any stored secret may have another key, it queues all secrets
// for re-encryption.
func (d *Draft) UseKeys(keys seal.Keys) {
	d.Keys = keys
	if d.target == keys.ID() {
		return
	}
	d.target = keys.ID()
	exposed := d.keysInUse[seal.None] && d.target != seal.None
	d.keysInUse[d.target] = true
	if len(d.keysInUse) == 1 && d.recordedKeyID() == d.target {
		return
	}
	d.keysInUse = map[string]bool{d.target: true}
	d.unfinished = true
	d.unsealed = nil
	for _, t := range d.tables() {
		d.unsealed = append(d.unsealed, secretRewriters(d, t)...)
	}
	if exposed { // older backups have the session key unencrypted, so the next login creates a new one
		d.PutSecret(SessionKey, nil)
	}
}

func (d *Draft) recordedKeyID() string {
	if r := d.Secrets.Get(keyCheck); r != nil {
		return string(r.Secret)
	}
	return seal.None
}

// Reseal writes queued records with the current key, until the ledger entry is full.
func (d *Draft) Reseal() {
	for len(d.unsealed) > 0 && !d.Full() {
		d.unsealed[0]()
		d.unsealed = d.unsealed[1:]
	}
}

// Resealed reports whether all secrets have been re-encrypted, so that the caller should call EndResealing.
func (d *Draft) Resealed() bool { return d.unfinished && len(d.unsealed) == 0 }

// EndResealing records that all secrets now have the current key, and adds an audit record that names the given
// replica.
func (d *Draft) EndResealing(replica string) {
	d.unfinished = false
	if old := d.recordedKeyID(); old != d.target {
		d.PutAudit(&AuditRecord{
			Author: model.Author{Address: replica, Via: model.ViaFile, Action: "key.change"},
			Changes: []model.Change{{
				Kind: "encryption", Name: "secret-key-file",
				Before: fmt.Appendf(nil, `{"key_id":%q}`, old), After: fmt.Appendf(nil, `{"key_id":%q}`, d.target),
			}},
		})
	}
	if d.target == seal.None {
		d.PutSecret(keyCheck, nil)
	} else {
		d.PutSecret(keyCheck, &Secret{Secret: []byte(d.target)})
	}
}

// SealRecords encrypts the unencrypted secrets among a store's records, before they are copied to another store. It
// fails if other records need a key that is missing, because the new store would then need two key files.
func SealRecords(records map[string][]byte, keys seal.Keys) error {
	if keys.ID() == seal.None {
		return nil
	}
	s := New()
	s.Keys = keys
	byFamily := s.tablesByFamily()
	for stored, value := range records {
		t, name, err := tableOf(byFamily, stored)
		if err != nil { // the copy or the next start reports an unknown record
			continue
		}
		_, secret, err := s.decodeRecord(t, stored, name, value)
		if err != nil {
			return fmt.Errorf("read the record %q: %w", stored, err)
		}
		switch {
		case !secret || seal.IDOf(value) != seal.None:
		case name == SessionKey:
			ForgetSessions(records)
		default:
			records[stored] = keys.Seal(stored, value)
		}
	}
	return nil
}

// DropUnreadable deletes the records that need a key which is missing, and counts them by their family.
func DropUnreadable(records map[string][]byte, keys seal.Keys) map[string]int {
	dropped := map[string]int{}
	for stored, value := range records {
		if _, err := keys.Open(stored, value); errors.Is(err, seal.ErrKey) {
			delete(records, stored)
			family, _, _ := strings.Cut(strings.TrimPrefix(stored, extensionPrefix), "/")
			dropped[family]++
		}
	}
	if s := New(); dropped[s.Webhooks.Family()] > 0 { // no rule would empty the queues of the dropped webhooks
		queues := s.Unsent.Family() + "/"
		maps.DeleteFunc(records, func(stored string, _ []byte) bool { return strings.HasPrefix(stored, queues) })
	}
	return dropped
}

// ForgetSessions ends all dashboard sessions in a store's records.
func ForgetSessions(records map[string][]byte) {
	secrets := newSecrets()
	delete(records, secrets.StoredKey(SessionKey))
}

// secretRewriters returns one function for each record with a secret. The function rewrites the record's latest version
// with the current key.
func secretRewriters(d *Draft, t *anyTable) (all []func()) {
	if t.holdsSecret == nil {
		return nil
	}
	for name, r := range table.Tree(&t.Rows).Scan {
		if t.holdsSecret(r) {
			all = append(all, func() { write(d, t, name, table.Get(&t.Rows, name)) })
		}
	}
	return all
}

func isSecret(t *anyTable, r any) bool { return t.holdsSecret != nil && t.holdsSecret(r) }

// pack encodes a record for the store, and encrypts it if it holds a secret.
func pack(t *anyTable, c *table.Codec, keys seal.Keys, name, stored string, r any) []byte {
	value := c.Pack(table.WithUnknown(&t.Rows, name, r))
	if isSecret(t, r) {
		return keys.Seal(stored, value)
	}
	return value
}

func always[R any](*R) bool { return true }
