//go:build !unix

package file

import "os"

// tryLock leaves the exclusion to bbolt's own lock on the database file, which is taken right after this one.
func tryLock(*os.File) (bool, error) { return true, nil }
