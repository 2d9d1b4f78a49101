// Package plaintext turns the bytes of a file or a message into text.
package plaintext

import (
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode returns saved as UTF-8 without a byte order mark. It reads UTF-16 that has such a mark, as PowerShell and .NET
// write it. It leaves invalid UTF-8 as it is, so that the caller's parser can refuse it.
func Decode[T ~string | ~[]byte](saved T) T {
	if len(saved) == 0 || saved[0] < utf8.RuneSelf { // no mark begins like this, so a heartbeat is not copied
		return saved
	}
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), []byte(saved)) // these decoders never fail
	return T(text)
}
