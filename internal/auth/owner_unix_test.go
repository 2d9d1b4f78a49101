//go:build unix

package auth

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Root adds a token to the file of a service that runs as somebody else, who must be able to read it afterwards.
func TestKeepOwner_TheOwnerIsKept(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	add(t, path, "alice", Admin)
	uid, gid := os.Geteuid(), os.Getegid()
	if uid == 0 {
		uid, gid = 12345, 12346
	}
	require.NoError(t, os.Chown(path, uid, gid))
	add(t, path, "bob", Viewer)
	info, err := os.Stat(path)
	require.NoError(t, err)
	owner, ok := info.Sys().(*syscall.Stat_t)
	require.True(t, ok)
	assert.Equal(t, []uint32{uint32(uid), uint32(gid)}, []uint32{owner.Uid, owner.Gid})
	assert.Equal(t, os.FileMode(0o600), info.Mode())
}
