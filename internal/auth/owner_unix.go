//go:build unix

package auth

import (
	"os"
	"syscall"
)

// keepOwner gives a file the owner of another one. Root may add a token to a file that the service reads as another
// user.
func keepOwner(file *os.File, like os.FileInfo) error {
	mine, err := file.Stat()
	if err != nil {
		return err
	}
	is := mine.Sys().(*syscall.Stat_t)
	should := like.Sys().(*syscall.Stat_t)
	if is.Uid == should.Uid && is.Gid == should.Gid {
		return nil
	}
	return file.Chown(int(should.Uid), int(should.Gid))
}
