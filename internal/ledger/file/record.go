package file

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	bolt "go.etcd.io/bbolt"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

// The bbolt buckets, and the keys in headBucket. Store format 1 uses other buckets.
var (
	recordsBucket = []byte("ledger")     //nolint:gochecknoglobals // a constant, but for its type
	headBucket    = []byte("ledgerHead") //nolint:gochecknoglobals // likewise
	headKey       = []byte("head")       //nolint:gochecknoglobals // likewise
	loadKey       = []byte("load")       //nolint:gochecknoglobals // likewise
)

// A stored record is a CRC-32C over its key and the rest (4 bytes), the number of the entry that wrote it
// (8), and its value.
const (
	checksumSize = 4
	prefixSize   = checksumSize + 8
)

func encode(key []byte, number uint64, value []byte) []byte {
	stored := make([]byte, prefixSize+len(value))
	binary.BigEndian.PutUint64(stored[checksumSize:], number)
	copy(stored[prefixSize:], value)
	binary.BigEndian.PutUint32(stored, checksum(key, stored[checksumSize:]))
	return stored
}

func decode(key, stored []byte) (number uint64, value []byte, err error) {
	if len(stored) < prefixSize || binary.BigEndian.Uint32(stored) != checksum(key, stored[checksumSize:]) {
		return 0, nil, fmt.Errorf("%w: the record %q fails its checksum", ledger.ErrCorrupt, key)
	}
	return binary.BigEndian.Uint64(stored[checksumSize:]), stored[prefixSize:], nil
}

func checksum(key, rest []byte) uint32 {
	table := crc32.MakeTable(crc32.Castagnoli)
	return crc32.Update(crc32.Checksum(key, table), table, rest)
}

// putRecord replaces or deletes a record, and updates the head's summary.
func putRecord(tx *bolt.Tx, h *head, key []byte, v version) error {
	bucket := tx.Bucket(recordsBucket)
	if old := bucket.Get(key); old != nil {
		number, _, err := decode(key, old)
		if err != nil {
			return err
		}
		h.remove(key, number)
	}
	if v.value == nil {
		return bucket.Delete(key)
	}
	h.add(key, v.number)
	return bucket.Put(key, encode(key, v.number, v.value))
}

// head summarises the store's content, so that Load can detect missing or outdated records.
type head struct {
	number uint64
	count  uint64
	// fingerprint is the XOR of all records' fingerprints, so it can be updated one record at a time.
	fingerprint uint64
	// logged counts the entries in the log, whose writes count and fingerprint ignore.
	logged uint64
}

func (h *head) add(key []byte, number uint64) {
	h.count++
	h.fingerprint ^= fingerprint(key, number)
}

func (h *head) remove(key []byte, number uint64) {
	h.count--
	h.fingerprint ^= fingerprint(key, number)
}

// fingerprint hashes a record's key and entry number. It can omit the value, which the record's own checksum covers.
func fingerprint(key []byte, number uint64) uint64 {
	const offset, prime = 14695981039346656037, 1099511628211 // FNV-1a
	h := uint64(offset)
	for _, b := range binary.BigEndian.AppendUint64(append([]byte(nil), key...), number) {
		h = (h ^ uint64(b)) * prime
	}
	return h
}

func (h head) put(tx *bolt.Tx) error {
	var value []byte
	for _, n := range []uint64{h.count, h.fingerprint} {
		value = binary.BigEndian.AppendUint64(value, n)
	}
	if h.logged > 0 { // versions that would overlook the log refuse this longer head
		value = binary.BigEndian.AppendUint64(value, h.logged)
	}
	return tx.Bucket(headBucket).Put(headKey, encode(headKey, h.number, value))
}

var errUnknownFormat = fmt.Errorf(
	"%w: its format is unknown to this version; use the version that wrote it, or a newer one", ledger.ErrCorrupt)

func headOf(tx *bolt.Tx) (head, error) {
	bucket := tx.Bucket(headBucket)
	if bucket == nil {
		return head{},
			fmt.Errorf("%w: it has an unreleased, earlier format of coordsvc",
				ledger.ErrCorrupt)
	}
	number, value, err := decode(headKey, bucket.Get(headKey))
	if err != nil {
		return head{}, err
	}
	h := head{number: number}
	switch len(value) {
	case 24:
		h.logged = binary.BigEndian.Uint64(value[16:])
	case 16:
	default:
		return head{}, errUnknownFormat
	}
	h.count, h.fingerprint = binary.BigEndian.Uint64(value), binary.BigEndian.Uint64(value[8:])
	return h, nil
}

// putLoad stores the entry number at which Load started a term, and the number of the last real entry before it.
func putLoad(tx *bolt.Tx, number, entry uint64) error {
	return tx.Bucket(headBucket).Put(loadKey, encode(loadKey, number, binary.BigEndian.AppendUint64(nil, entry)))
}

// newestEntry returns the number of the last real entry, ignoring the numbers that Load has skipped. Versions up to
// e4b7771 did not record those.
func newestEntry(tx *bolt.Tx, h head) uint64 {
	loaded, entry, err := decode(loadKey, tx.Bucket(headBucket).Get(loadKey))
	if err != nil || loaded != h.number || len(entry) != 8 {
		return h.number
	}
	return binary.BigEndian.Uint64(entry)
}
