package consul

import (
	"net/url"
	"slices"
	"strings"

	"github.com/hashicorp/consul/api"
)

// Newer versions of Consul reject some percent-encoded keys in a transaction, such as that of the name "worker 1". The
// store escapes those keys differently, without percent signs. It starts to do so after Consul has rejected a key.
//
// Such a Consul also refuses to delete the unescaped keys from before its upgrade, so they stay as leftovers. If a
// record exists in both forms, the one that was written last wins. To delete the record of a leftover, the store writes
// a tombstone.

// escapedPrefix is the prefix of escaped keys.
const escapedPrefix = "respelled/"

// tombstone is the value of Consul's Flags field that marks a record as deleted.
const tombstone = 1

// isRejected reports whether newer versions of Consul reject a key. It follows validateKVKey in Consul's
// agent/kvs_endpoint.go.
func isRejected(key string) bool {
	if !strings.Contains(key, "%") && !strings.Contains(key, "..") {
		return false
	}
	decoded, err := url.PathUnescape(key)
	isEncoded := err == nil && decoded != key
	return slices.Contains(strings.Split(key, "/"), "..") ||
		isEncoded && (strings.Contains(decoded, "..") || strings.Contains(decoded, " "))
}

// escapeName replaces the characters that Consul rejects. It is reversible, because url.PathEscape leaves no comma in a
// key, and never escapes a dot.
func escapeName(name string) string {
	return escapedPrefix + strings.ReplaceAll(strings.ReplaceAll(name, ".", "%2E"), "%", ",")
}

// recordName returns the ledger's key for a Consul key, whether that is escaped or not.
func (s *Store) recordName(key string) string {
	name := strings.TrimPrefix(key, s.opts.Prefix+records)
	if name, is := strings.CutPrefix(name, escapedPrefix); is {
		return strings.ReplaceAll(strings.ReplaceAll(name, ",", "%"), "%2E", ".")
	}
	return name
}

func (s *Store) isEscaped(key string) bool {
	return strings.HasPrefix(key, s.opts.Prefix+records+escapedPrefix)
}

// startEscaping switches the store to escaped keys. keys must list all keys that Consul has.
func (s *Store) startEscaping(keys []string) {
	s.escapesKeys.Store(true)
	s.leftovers = map[string]bool{}
	for _, key := range keys {
		if isRejected(key) {
			s.leftovers[key] = true
		}
	}
}

// operation returns the transaction operation that stores a record, or deletes it if its value is nil.
func (s *Store) operation(name string, value []byte) *api.KVTxnOp {
	plain := s.opts.Prefix + records + name
	op := &api.KVTxnOp{Verb: api.KVSet, Key: plain, Value: value}
	if s.escapesKeys.Load() && isRejected(plain) {
		op.Key = s.opts.Prefix + records + escapeName(name)
	}
	switch {
	case value != nil:
	case s.leftovers[plain]:
		op.Flags = tombstone
	default:
		op.Verb = api.KVDelete
	}
	return op
}
