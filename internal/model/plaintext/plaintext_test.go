package plaintext

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestDecode(t *testing.T) {
	t.Parallel()
	for saved, want := range map[string]string{
		"":                            "",
		"a":                           "a",
		"ü":                           "ü",
		"\ufeff":                      "",
		"\ufeffü\r\n":                 "ü\r\n",
		"\xff\xfe\xfc\x00a\x00":       "üa",
		"\xfe\xff\x00\xfc\x00a":       "üa",
		"\xff\xfe\x3d\xd8\x00\xde":    "😀",
		"\xff\xfea\x00b":              "a\ufffd",
		"\xfcber is Latin-1":          "\xfcber is Latin-1",
		"\ufeff\xfcber is also wrong": "\xfcber is also wrong",
	} {
		assert.Equal(t, want, Decode(saved), "%q", saved)
	}
}
