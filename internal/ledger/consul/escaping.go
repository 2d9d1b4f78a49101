package consul

import (
	"net/url"
	"slices"
	"strings"

	"github.com/hashicorp/consul/api"
)

// Newer versions of Consul reject some percent-encoded keys in a transaction, such as that of the name "worker 1". The
// store gives those keys a second spelling, without percent signs. It begins to do so only when Consul has rejected
// one, because released versions of coordsvc know only the plain spelling.
//
// Such a Consul does not let anybody delete a plain key either. So the plain keys from before its upgrade stay as
// leftovers. Of two spellings, the one that was written last holds, and a tombstone deletes a leftover's record.

// respelled is the family of the second spelling. A released version does not know it, and so refuses to lead with a
// part of the records.
const escapedPrefix = "respelled/"

// tombstone is the value of a key's flags.
const tombstone = 1

// isRejected is the rule of validateKVKey in Consul's agent/kvs_endpoint.go, for the keys that the store can have.
func isRejected(key string) bool {
	if !strings.Contains(key, "%") && !strings.Contains(key, "..") {
		return false
	}
	decoded, err := url.PathUnescape(key)
	isEncoded := err == nil && decoded != key
	return slices.Contains(strings.Split(key, "/"), "..") ||
		isEncoded && (strings.Contains(decoded, "..") || strings.Contains(decoded, " "))
}

// respell can be reversed, because url.PathEscape leaves no comma in a key, and never escapes a dot.
func escapeName(name string) string {
	return escapedPrefix + strings.ReplaceAll(strings.ReplaceAll(name, ".", "%2E"), "%", ",")
}

// recordName returns the ledger's name for a key in either spelling.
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

// Respells reports whether the second spelling is in use.
func (s *Store) EscapesKeys() bool { return s.escapesKeys.Load() }

// beginRespelling takes all keys that Consul has.
func (s *Store) startEscaping(keys []string) {
	s.escapesKeys.Store(true)
	s.leftovers = map[string]bool{}
	for _, key := range keys {
		if isRejected(key) {
			s.leftovers[key] = true
		}
	}
}

// operation stores a record, or deletes it if its value is nil.
func (s *Store) operation(name string, value []byte) *api.KVTxnOp {
	plain := s.opts.Prefix + records + name
	op := &api.KVTxnOp{Verb: api.KVSet, Key: plain, Value: value}
	if s.EscapesKeys() && isRejected(plain) {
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
