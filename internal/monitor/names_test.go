package monitor

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNameSet_TakeReturnsEachNameOnce(t *testing.T) {
	t.Parallel()
	var delivered nameSet
	delivered.add("b")
	delivered.add("a", "b")
	assert.Equal(t, []string{"a", "b"}, delivered.take())
	assert.Empty(t, delivered.take())
}
