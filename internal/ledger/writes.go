package ledger

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/klauspost/compress/zstd"
)

// A log is a sequence of writes. A write is a key and a value, each after its length plus one. The length 0 instead of
// a value deletes the key. Stored logs are zstd frames, which can be concatenated too.

// AppendWrites appends the encoded writes to log. The encoding is deterministic, so that a retry produces the same
// bytes.
func AppendWrites(log []byte, writes map[string][]byte) []byte {
	for _, key := range slices.Sorted(maps.Keys(writes)) {
		log = binary.AppendUvarint(log, uint64(len(key))+1)
		log = append(log, key...)
		if value := writes[key]; value == nil {
			log = append(log, 0)
		} else {
			log = binary.AppendUvarint(log, uint64(len(value))+1)
			log = append(log, value...)
		}
	}
	return log
}

var errTruncated = fmt.Errorf("%w: the log ends within a write", ErrCorrupt)

// ReadWrites calls apply for each write of a log, in order. A nil value deletes its key.
func ReadWrites(log []byte, apply func(key string, value []byte)) error {
	for len(log) > 0 {
		key, rest, keyErr := cutField(log)
		value, rest, valueErr := cutField(rest)
		if errors.Join(keyErr, valueErr) != nil {
			return errTruncated
		}
		apply(string(key), slices.Clone(value))
		log = rest
	}
	return nil
}

// Replay returns the records that result from a log's writes.
func Replay(log []byte) (map[string][]byte, error) {
	records := map[string][]byte{}
	return records, ReadWrites(log, func(key string, value []byte) { Overlay(records, key, value) })
}

// Overlay applies one write to records. A nil value is a deletion.
func Overlay(records map[string][]byte, key string, value []byte) {
	if value == nil {
		delete(records, key)
	} else {
		records[key] = value
	}
}

func cutField(log []byte) (field, rest []byte, err error) {
	length, n := binary.Uvarint(log)
	switch {
	case n <= 0 || length > uint64(len(log)-n)+1:
		return nil, nil, errTruncated
	case length == 0:
		return nil, log[n:], nil
	}
	end := n + int(length-1)
	return log[n:end], log[end:], nil
}

//nolint:gochecknoglobals // they hold only buffers
var (
	compressor = sync.OnceValue(func() *zstd.Encoder {
		// Two, so that a compaction does not block the writer.
		encoder, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(2),
			zstd.WithWindowSize(1<<20))
		return encoder
	})
	decompressor = sync.OnceValue(func() *zstd.Decoder {
		decoder, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
		return decoder
	})
)

// Compress packs a log for storage.
func Compress(log []byte) []byte { return compressor().EncodeAll(log, nil) }

// Decompress unpacks one or more results of Compress.
func Decompress(frames []byte) ([]byte, error) {
	log, err := decompressor().DecodeAll(frames, nil)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return log, nil
}
