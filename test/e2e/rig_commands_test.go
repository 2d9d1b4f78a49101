//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// operated is the result of a command.
type operated struct {
	out, err string
	code     int
}

func operate(t *testing.T, servers string, args ...string) operated {
	t.Helper()
	var out, said strings.Builder
	cmd := command(t.Context(), args...)
	cmd.Env = append(cmd.Env, "COORDSVC_SERVER="+servers)
	cmd.Stdout = &out
	cmd.Stderr = &said
	_ = cmd.Run() // the code tells
	return operated{out.String(), said.String(), cmd.ProcessState.ExitCode()}
}

// prints runs a command that must succeed. It returns the output on one line, with single spaces.
func (s *service) prints(args ...string) string {
	s.t.Helper()
	got := operate(s.t, s.url, args...)
	require.Zero(s.t, got.code, got.err)
	return strings.Join(strings.Fields(got.out), " ")
}
