//go:build !unix

package auth

import "os"

// keepOwner does nothing: on this platform, a file inherits its directory's owner.
func keepOwner(*os.File, os.FileInfo) error { return nil }
