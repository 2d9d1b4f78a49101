// Package keyfile reads --secret-key-file, and follows its changes. No error or log line has any part of the file.
package keyfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/internal/state/seal"
)

const maxFile = 64 << 10

// Read reads the encryption keys from a file. It returns no keys for an empty path.
func Read(path string) (seal.Keys, error) {
	if path == "" {
		return seal.Keys{}, nil
	}
	file, err := os.Open(path)
	if err != nil {
		return seal.Keys{}, err
	}
	content, err := io.ReadAll(io.LimitReader(file, maxFile))
	if err := errors.Join(err, file.Close()); err != nil {
		return seal.Keys{}, err
	}
	keys, err := seal.Parse(content)
	if err != nil {
		return seal.Keys{}, fmt.Errorf("%s: %w", path, err)
	}
	return keys, nil
}

// File is a key file that is reloaded when it changes. Without a path, it has no keys.
type File struct {
	path    string
	log     *slog.Logger
	current atomic.Pointer[version]
}

// version has the keys in use, and the reason why a newer version of the file was rejected.
type version struct {
	keys    seal.Keys
	problem string
	since   time.Time
}

// Open reads the key file, and returns an error if it is missing or invalid.
func Open(path string, log *slog.Logger) (*File, error) {
	keys, err := Read(path)
	if err != nil {
		return nil, err
	}
	f := &File{path: path, log: log}
	f.adopt(keys)
	return f, nil
}

// Keys returns the keys from the last valid version of the file.
func (f *File) Keys() seal.Keys { return f.current.Load().keys }

// Problem returns why the file's latest content was rejected, and since when. It returns "" if it was accepted.
func (f *File) Problem() (problem string, since time.Time) {
	v := f.current.Load()
	return v.problem, v.since
}

// Run rereads the file each second, until ctx ends.
func (f *File) Run(ctx context.Context) error {
	for tick := time.Tick(time.Second); ; {
		select {
		case <-ctx.Done():
			return nil
		case <-tick:
			f.reread()
		}
	}
}

func (f *File) reread() {
	old := f.current.Load()
	keys, err := Read(f.path)
	if err == nil && !isValidRotation(keys, old.keys) {
		err = fmt.Errorf("%s: has none of the keys in use (%s), so it may have been overwritten; keep one of them "+
			"below the new key", f.path, strings.Join(old.keys.IDs(), ", "))
	}
	switch {
	case err != nil && err.Error() != old.problem:
		f.log.Error("key file is invalid; keeping the last valid version", "error", err)
		f.current.Store(&version{keys: old.keys, problem: err.Error(), since: time.Now()})
	case err == nil && (old.problem != "" || !slices.Equal(keys.IDs(), old.keys.IDs())):
		f.adopt(keys)
	}
}

// isValidRotation reports whether keys may replace old, which requires that they share a key. A file with only new keys
// is probably a mistake, and secrets encrypted with it would be lost when it is corrected.
func isValidRotation(keys, old seal.Keys) bool {
	had := slices.DeleteFunc(old.IDs(), func(id string) bool { return id == seal.None })
	return len(had) == 0 || slices.ContainsFunc(had, func(id string) bool { return slices.Contains(keys.IDs(), id) })
}

func (f *File) adopt(keys seal.Keys) {
	f.current.Store(&version{keys: keys, since: time.Now()})
	if f.path != "" {
		f.log.Info("key file loaded", "path", f.path, "keys", keys.IDs())
	}
}
