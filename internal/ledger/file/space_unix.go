//go:build linux || darwin || freebsd

package file

import "syscall"

// freeBytes returns the space that a directory's file system has left for an ordinary user.
func freeBytes(dir string) (_ int64, known bool) {
	var fs syscall.Statfs_t
	err := syscall.Statfs(dir, &fs)
	// Some network file systems report no size at all.
	return int64(fs.Bavail) * int64(fs.Bsize), err == nil && fs.Blocks > 0 //nolint:unconvert // the types vary
}
