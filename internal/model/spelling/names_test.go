package spelling

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestShorten_KeepsBothEnds(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"orders-7": "orders-7", "orders.partition-17": "orde…on-17", "ääääääääää": "ää…ää",
	} {
		assert.Equal(t, want, Shorten(name, 12))
	}
}

func TestShellWord_QuotesWhatAShellWouldInterpret(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"team/orders-7": "team/orders-7", "a b": "'a b'", "$(id)": "'$(id)'", "it's": `'it'\''s'`, "": "''",
	} {
		assert.Equal(t, want, ShellWord(name))
	}
}
