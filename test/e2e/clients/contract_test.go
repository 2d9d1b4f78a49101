//go:build clients

package clients_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/program"
)

func TestContract_PassesRedoclysDefaultRules(t *testing.T) {
	t.Parallel()
	out := in(t, root, "env", "REDOCLY_TELEMETRY=off", "REDOCLY_SUPPRESS_UPDATE_NOTICE=true",
		"bin/generators/typescript/node_modules/.bin/redocly", "lint", "--format", "stylish", "openapi.yaml")
	assert.Contains(t, out, "is valid")
}

// The API's own tests validate with kin-openapi, which allows null in more places than OpenAPI 3.0.3 does.
func TestContract_DefaultsAreAcceptedAndResponsesPassAStrictValidator(t *testing.T) {
	t.Parallel()
	out := in(t, root, "env", "PYTHONPATH=bin/generators/python", program.Python(t),
		"test/e2e/clients/testdata/contract/validate.py", serve(t, "--heartbeat-timeout=3s"), serve(t))
	assert.Regexp(t, `^([4-9]\d|\d{3}) responses are valid`, out)
}
