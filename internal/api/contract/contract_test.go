package contract

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc"
)

func TestRepeatableAndLocalCallsOfTheContract(t *testing.T) {
	t.Parallel()
	c, err := Read(coordsvc.OpenAPI)
	require.NoError(t, err)
	assert.True(t, c.Repeatable("POST", "/v1/elections/a%2Fb/renew"))
	assert.False(t, c.Repeatable("DELETE", "/v1/peers/a%2Fv1%2Fclaims%2Fb"))
	assert.ElementsMatch(t, slices.Collect(maps.Keys(c.local)),
		strings.Fields("/livez /healthz /readyz /metrics /openapi.yaml /docs /docs/style.css /v1/leader"))
}

func TestReadRefusesACallWithoutItsAccessRule(t *testing.T) {
	t.Parallel()
	for _, keys := range []string{
		"x-coordsvc-binding: {covers: all}",
		"x-coordsvc-scopes: [worker]",
		"x-coordsvc-scopes: [worker], x-coordsvc-binding: {covers: instance, group: body.group}",
		"x-coordsvc-scopes: [worker], x-coordsvc-binding: {covers: all, group: body.group}",
	} {
		_, err := Read([]byte("paths: {/a: {get: {operationId: getA, " + keys + "}}}"))
		assert.ErrorContains(t, err, "getA needs", keys)
	}
}
