// Package consul keeps the ledger in Consul's key-value store. An entry is one transaction, which checks who leads and
// that the newest entry, the head, is the one that this writer saw last. So a late or repeated write has no effect.
//
// Any failure to get a response is ledger.ErrUnavailable, and the writer retries. If a response was lost, the entry's
// hash in the head shows that the write has succeeded.
package consul
