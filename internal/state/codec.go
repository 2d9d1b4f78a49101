package state

import (
	"bytes"
	"fmt"

	jsonv1 "github.com/go-json-experiment/json/v1"
	"github.com/klauspost/compress/zstd"
)

// packAbove is the size in bytes above which a record is compressed. A peer's record lists each subscription several
// times, so it compresses well.
const packAbove = 4 << 10

// codec encodes records as JSON, and compresses the large ones with Zstandard. The first bytes of a stored value show
// which form it has.
type codec struct {
	packer   *zstd.Encoder
	unpacker *zstd.Decoder
}

func newCodec() *codec {
	packer, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		panic(err) // only invalid options fail, and these are constant
	}
	unpacker, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	if err != nil {
		panic(err)
	}
	return &codec{packer, unpacker}
}

func marshal(record any) []byte {
	if events, is := record.(*EntryEvents); is {
		return events.marshal()
	}
	value, err := jsonv1.Marshal(record) // writes like encoding/json, and faster
	if err != nil {
		panic(fmt.Sprintf("encode %T: %v", record, err)) // a bug in the rule that built the record
	}
	return value
}

func (c *codec) pack(record any) []byte {
	value := marshal(record)
	if _, repetitive := record.(*EntryRuns); len(value) <= packAbove && !repetitive {
		return value
	}
	return c.packer.EncodeAll(value, nil)
}

func (c *codec) unpack(value []byte) ([]byte, error) {
	if !bytes.HasPrefix(value, []byte{0x28, 0xb5, 0x2f, 0xfd}) {
		return value, nil
	}
	return c.unpacker.DecodeAll(value, nil)
}
