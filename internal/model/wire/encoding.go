package wire

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
)

// WithoutByteOrderMark returns a body as UTF-8 if it begins with the mark of UTF-8 or UTF-16. .NET's StreamWriter and
// PowerShell's files have such a mark. The result may point into data.
func WithoutByteOrderMark(data []byte) []byte {
	var order binary.ByteOrder
	switch {
	case bytes.HasPrefix(data, []byte("\xff\xfe")):
		order = binary.LittleEndian
	case bytes.HasPrefix(data, []byte("\xfe\xff")):
		order = binary.BigEndian
	default:
		return bytes.TrimPrefix(data, []byte("\ufeff"))
	}
	if len(data)%2 != 0 {
		return data
	}
	units := make([]uint16, 0, len(data)/2)
	for i := 2; i < len(data); i += 2 {
		units = append(units, order.Uint16(data[i:]))
	}
	return []byte(string(utf16.Decode(units)))
}
