package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestGCPercentFallsAsTheHeapGrows(t *testing.T) {
	t.Parallel()
	for live, want := range map[uint64]int{
		0: 300, 32 << 20: 200, 64 << 20: 100, 256 << 20: 100, 512 << 20: 50,
		4 << 30: 33,
	} {
		assert.Equal(t, want, gcPercent(live), "%d bytes", live)
	}
}
