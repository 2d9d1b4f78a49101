package seal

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
)

const maxFile = 64 << 10

// Read returns no keys for an empty path.
func Read(path string) (Keys, error) {
	if path == "" {
		return Keys{}, nil
	}
	file, err := os.Open(path)
	if err != nil {
		return Keys{}, err
	}
	content, err := io.ReadAll(io.LimitReader(file, maxFile))
	if err := errors.Join(err, file.Close()); err != nil {
		return Keys{}, err
	}
	keys, err := Parse(content)
	if err != nil {
		return Keys{}, fmt.Errorf("%s: %w", path, err)
	}
	return keys, nil
}

// File is a key file in force. Without a path, it has no keys.
type File struct {
	path    string
	log     *slog.Logger
	current atomic.Pointer[version]
}

// version is what is in force, and why a newer version is not.
type version struct {
	keys    Keys
	problem string
	since   time.Time
}

// Open fails if the file cannot be used.
func Open(path string, log *slog.Logger) (*File, error) {
	keys, err := Read(path)
	if err != nil {
		return nil, err
	}
	f := &File{path: path, log: log}
	f.adopt(keys)
	return f, nil
}

// Keys are those of the last valid version.
func (f *File) Keys() Keys { return f.current.Load().keys }

// Problem says why the newest version is not in force, or is "". since is when that began.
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
	if err == nil && !keys.follow(old.keys) {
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

// follow reports whether keys can be the next version of old. A file with only new keys is more likely a mistake, and
// the secrets would be lost with the correction of it.
func (k Keys) follow(old Keys) bool {
	had := slices.DeleteFunc(old.IDs(), func(id string) bool { return id == None })
	return len(had) == 0 || slices.ContainsFunc(had, func(id string) bool { return slices.Contains(k.IDs(), id) })
}

func (f *File) adopt(keys Keys) {
	f.current.Store(&version{keys: keys, since: time.Now()})
	if f.path != "" {
		f.log.Info("key file loaded", "path", f.path, "keys", keys.IDs())
	}
}
