package table

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/klauspost/compress/zstd"
)

// PackAbove is the size in bytes above which a record is compressed. A peer's record lists each subscription several
// times, so it compresses well.
const PackAbove = 4 << 10

// Codec encodes records as JSON, and compresses the large ones with Zstandard. The first bytes of a stored value show
// which form it has.
type Codec struct {
	packer   *zstd.Encoder
	unpacker *zstd.Decoder
}

// NewCodec returns a codec. It compresses only one value at a time, so concurrent callers block each other.
func NewCodec() *Codec {
	packer, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		panic(err) // only invalid options fail, and these are constant
	}
	unpacker, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	if err != nil {
		panic(err)
	}
	return &Codec{packer, unpacker}
}

// Marshaler is a record that writes its own JSON, which the codec does not check.
type Marshaler interface{ MarshalRecord() []byte }

// Repetitive marks a record that compresses so well that it is compressed at any size.
type Repetitive interface{ Repetitive() }

func marshal(record any) []byte {
	if own, is := record.(Marshaler); is {
		return own.MarshalRecord()
	}
	value, err := json.Marshal(record)
	if err != nil {
		panic(fmt.Sprintf("encode %T: %v", record, err)) // a bug in the rule that built the record
	}
	return value
}

// Pack encodes a record.
func (c *Codec) Pack(record any) []byte {
	value := marshal(record)
	if _, repetitive := record.(Repetitive); len(value) <= PackAbove && !repetitive {
		return value
	}
	return c.packer.EncodeAll(value, nil)
}

// Unpack returns the JSON of a value that Pack has encoded.
func (c *Codec) Unpack(value []byte) ([]byte, error) {
	if !bytes.HasPrefix(value, []byte{0x28, 0xb5, 0x2f, 0xfd}) {
		return value, nil
	}
	return c.unpacker.DecodeAll(value, nil)
}
