//go:build !linux && !darwin && !freebsd

package file

func freeBytes(string) (_ int64, known bool) { return 0, false }
