package client

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestNewOffer_ALargeRangeTakesNoMoreMemory(t *testing.T) { //nolint:paralleltest // it counts all allocations
	allocations := func(pattern string) float64 {
		handlers := map[string]Handler{pattern: func(context.Context, *Share) error { return nil }}
		return testing.AllocsPerRun(10, func() {
			o, err := newHandlerTable(handlers)
			require.NoError(t, err)
			_, index := o.handlerOf("p-1")
			require.Equal(t, "1", index)
		})
	}
	assert.LessOrEqual(t, allocations("p-{0..9999}"), allocations("p-{0..1}"))
}
