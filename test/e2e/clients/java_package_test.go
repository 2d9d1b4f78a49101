//go:build clients

package clients

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

func TestTheJavaPackagesPassTheirLintersAndTests(t *testing.T) {
	t.Parallel()
	mvn := exec.CommandContext(t.Context(), program.Need(t, "mvn"), "-B", "-q", "-Plint", "verify")
	mvn.Dir = program.Path(t, "clients/java")
	mvn.Env = append(os.Environ(), "COORDSVC_BINARY="+program.Current(t))
	out, err := mvn.CombinedOutput()
	require.NoError(t, err, "%s", out)
}
