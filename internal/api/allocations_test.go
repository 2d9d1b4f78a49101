//go:build !race

package api

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// A variable that moves to the heap is easily overlooked. The race detector would add allocations, because it drops
// pooled values at random.
func TestHeartbeat_AllocatesLittle(t *testing.T) {
	assert.LessOrEqual(t, allocations(t, nil), 6.0)
}
