package auth

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPoll_SaysIfAMountedFileWasReplaced(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		what, later           string
		isDirectory, replaced bool
	}{
		{what: "it is unchanged", later: "/srv/tokens.yaml"},
		{what: "its directory was renamed", later: "/opt/tokens.yaml"},
		{what: "an editor has saved a new file", later: "/srv/tokens.yaml//deleted", replaced: true},
		{what: "an editor has kept it as a backup", later: "/srv/tokens.yaml~", replaced: true},
		{what: "its directory is mounted", later: "/srv//deleted", isDirectory: true},
	} {
		path := newFile(t)
		token := add(t, path, "alice", Admin)
		point, err := filepath.EvalSymlinks(path)
		require.NoError(t, err)
		if c.isDirectory {
			point = filepath.Dir(point)
		}
		table := filepath.Join(t.TempDir(), "mountinfo")
		mountFrom := func(source string) { write(t, table, "36 35 98:0 "+source+" "+point+" ro - ext4 /dev/sda ro\n") }
		mountFrom("/srv/tokens.yaml")
		f, log := open(t, path)
		f.mount = mountOf(path, table)
		mountFrom(c.later)
		f.poll()
		f.poll()
		assert.True(t, knows(f, token), c.what)
		if c.replaced {
			assert.Contains(t, f.Problem(), "can no longer see it", c.what)
			assert.Equal(t, 1, strings.Count(log.String(), "token file was replaced"), c.what)
		} else {
			assert.Empty(t, f.Problem(), c.what)
		}
	}
}
