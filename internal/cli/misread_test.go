package cli

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWarnOfLiterals(t *testing.T) {
	for pattern, warns := range map[string]bool{
		"p-{a..c}": true, "p-{eu,us}": true, "p-{0..$N}": true, "p-{0..3": true, "p-[0-3]": true, "p-{0..{1..3}}": true,
		"p-{0..3}": false, "p": false, "p[eu]": false,
	} {
		var said bytes.Buffer
		(&streams{err: &said}).warnOfLiterals(pattern)
		assert.Equal(t, warns, said.Len() > 0, pattern)
	}
}

func TestWarnOfIgnoredVariables(t *testing.T) {
	s := newFakeService(t, answer{status: 200, body: "{}"})
	env := []string{"COORDSVC_GROUP=orders", "COORDSVC_SERVER=" + s.URL}
	_, _, said := execute(t, env, "heartbeat", "--instance-id", "a")
	assert.Equal(t, "coordsvc: COORDSVC_GROUP is ignored; use --group\n", said)
	_, _, said = execute(t, env, "heartbeat", "--instance-id", "a", "--group", "orders")
	assert.Empty(t, said)
}
