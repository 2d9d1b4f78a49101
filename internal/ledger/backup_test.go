package ledger

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/state"
)

func TestReadBackup_RefusesAFileThatIsCutAnywhere(t *testing.T) {
	t.Parallel()
	var file bytes.Buffer
	empty := state.New()
	require.NoError(t, WriteBackup(&file, empty.View(), Origin{}, time.Now()))
	whole := file.Bytes()
	_, err := ReadBackup(bytes.NewReader(whole))
	require.NoError(t, err)
	for n := range whole {
		_, err := ReadBackup(bytes.NewReader(whole[:n]))
		assert.Error(t, err, "%d of %d bytes", n, len(whole))
	}
}
