package kubernetes

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestValidCluster(t *testing.T) {
	t.Parallel()
	for name, valid := range map[string]bool{
		"coordsvc": true, "team-a.coordsvc": true, strings.Repeat("a", 200): true,
		strings.Repeat("a", 201): false, "": false, "Orders": false, "a_b": false, "a..b": false, "a.": false,
		"a/b": false, "a?watch": false, "a\n": false,
	} {
		assert.Equal(t, valid, ValidCluster(name), name)
	}
}
