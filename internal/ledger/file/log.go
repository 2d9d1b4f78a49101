package file

import (
	"encoding/binary"
	"fmt"

	bolt "go.etcd.io/bbolt"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

// The log has a bucket for each entry, under the entry's number. Plain values would share a page, which bbolt copies
// for each new neighbour.
var (
	logBucket = []byte("ledgerLog") //nolint:gochecknoglobals // a constant, but for its type
	writesKey = []byte("writes")    //nolint:gochecknoglobals // likewise
)

func logKey(number uint64) []byte { return binary.BigEndian.AppendUint64(nil, number) }

// pack returns an entry's encoded writes as the log stores them.
func pack(number uint64, writes []byte) []byte {
	return encode(logKey(number), number, ledger.Compress(writes))
}

// appendToLog adds an entry that pack has returned.
func appendToLog(tx *bolt.Tx, h *head, number uint64, packed []byte) error {
	log, err := tx.CreateBucketIfNotExists(logBucket)
	if err != nil {
		return err
	}
	log.FillPercent = 1 // its keys only rise
	entry, err := log.CreateBucket(logKey(number))
	if err != nil {
		return err
	}
	h.number = number
	h.logged++
	return entry.Put(writesKey, packed)
}

// loggedEntry returns the packed entry under a key of the log, or nil.
func loggedEntry(tx *bolt.Tx, key []byte) []byte {
	if log := tx.Bucket(logBucket); log != nil {
		if entry := log.Bucket(key); entry != nil {
			return entry.Get(writesKey)
		}
	}
	return nil
}

// loggedKeys lists the log's keys, the oldest first.
func loggedKeys(tx *bolt.Tx) (keys [][]byte) {
	if log := tx.Bucket(logBucket); log != nil {
		cursor := log.Cursor()
		for key, _ := cursor.First(); key != nil; key, _ = cursor.Next() {
			keys = append(keys, key)
		}
	}
	return keys
}

// trimLog deletes the entries up to a number.
func trimLog(tx *bolt.Tx, h *head, upTo uint64) error {
	for _, key := range loggedKeys(tx) {
		if binary.BigEndian.Uint64(key) > upTo {
			break
		}
		if err := tx.Bucket(logBucket).DeleteBucket(key); err != nil {
			return err
		}
		h.logged--
	}
	return nil
}

// readLog returns what the log holds, and verifies its checksums.
func readLog(tx *bolt.Tx, h head) (b backlog, err error) {
	keys := loggedKeys(tx)
	if uint64(len(keys)) != h.logged {
		return b, fmt.Errorf("%w: its log holds %d entries and not the %d that were written last", ledger.ErrCorrupt,
			len(keys), h.logged)
	}
	for _, key := range keys {
		number, writes, err := decode(key, loggedEntry(tx, key))
		if err == nil {
			writes, err = ledger.Decompress(writes)
		}
		e := ledger.Entry{Number: number, Writes: map[string][]byte{}}
		if err == nil {
			err = ledger.ReadWrites(writes, func(key string, value []byte) { e.Writes[key] = value })
		}
		if err != nil {
			return b, err
		}
		b.add(e)
	}
	return b, nil
}
