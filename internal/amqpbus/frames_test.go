package amqpbus

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzWithReadableHeaders(f *testing.F) {
	start := "\x02\x00\x01\x00\x00\x00\x00" + "\x00\x3c\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02"
	f.Add([]byte(start + "\xa0\x00\x01t" + "\x00\x00\x00\x08\x01aS\x00\x00\x00\x01b" + "\xce"))
	f.Add([]byte(start + "\x20\x00" + "\x00\x00\x00\x08\x01aA\x00\x00\x00\x01?" + "\xce"))
	f.Fuzz(func(t *testing.T, frame []byte) {
		once := withReadableHeaders(bytes.Clone(frame))
		if !bytes.Equal(once, frame) {
			require.Contains(t, string(once), headerUnreadable)
			require.Equal(t, once, withReadableHeaders(bytes.Clone(once)), "the replacement is readable")
		}
	})
}
