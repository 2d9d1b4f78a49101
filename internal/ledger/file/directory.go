package file

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// The files of a data directory.
const (
	Database = "coordsvc.db"
	// Creating is the temporary name of a database that is being created. The file is renamed when it is complete, so
	// that a crash never leaves a partial database.
	Creating = "coordsvc.db.creating"
	Marker   = "INITIALIZED"
	Lock     = "LOCK"
)

const lockRetry = 20 * time.Millisecond

var (
	// ErrInUse means that another process has the data directory open.
	ErrInUse = errors.New("data directory is in use")
	// ErrMissing means that the directory was initialised, but its database is gone.
	ErrMissing = errors.New("database is missing")
)

// Directory is an open and locked data directory.
type Directory struct {
	path string
	lock *os.File
}

// Database is the path of the database.
func (d Directory) Database() string { return filepath.Join(d.path, Database) }
func (d Directory) marker() string   { return filepath.Join(d.path, Marker) }

// openDirectory creates the directory when needed and takes its lock, waiting up to timeout.
func openDirectory(ctx context.Context, path string, timeout time.Duration) (Directory, error) {
	if err := makeDirectory(path); err != nil {
		return Directory{}, fmt.Errorf("data directory %s cannot be created: %w", path, err)
	}
	return OpenExisting(ctx, path, timeout)
}

func makeDirectory(path string) error {
	if _, err := os.Stat(path); err == nil || !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return err
	}
	return syncDirectory(filepath.Dir(path))
}

// OpenExisting locks a directory that must already exist.
func OpenExisting(ctx context.Context, path string, timeout time.Duration) (Directory, error) {
	file, err := os.OpenFile(filepath.Join(path, Lock), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return Directory{}, fmt.Errorf("data directory %s is not writable: %w", path, err)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		locked, err := tryLock(file)
		if err != nil {
			return Directory{}, errors.Join(fmt.Errorf("data directory %s cannot be locked: %w", path, err),
				file.Close())
		}
		if locked {
			return Directory{path: path, lock: file}, nil
		}
		select {
		case <-time.After(lockRetry):
		case <-ctx.Done():
			return Directory{}, errors.Join(InUse(path), file.Close())
		}
	}
}

// InUse returns the error for a directory that another process has open.
func InUse(path string) error {
	return fmt.Errorf("%w: %s is open in another process; stop that one first, or use another directory",
		ErrInUse, path)
}

// Prepare creates the database and the marker file, unless they exist. It returns ErrMissing if only the marker exists.
func (d Directory) Prepare(now time.Time, create func(path string) error) error {
	info, err := os.Stat(d.Database())
	switch {
	case err == nil && info.Mode().IsRegular():
		return d.ensureMarker(now)
	case err == nil:
		return fmt.Errorf("%s is not a regular file", d.Database())
	case !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("look for the database: %w", err)
	}
	if since, initialised := d.initialisedAt(); initialised {
		return fmt.Errorf("%w: the database %s is gone although this directory was initialised at %s; restore it, or remove %s to start empty",
			ErrMissing, d.Database(), since, d.marker())
	}
	if err := errors.Join(d.Replace(create), d.Sync()); err != nil {
		return fmt.Errorf("create the database %s: %w", d.Database(), err)
	}
	return d.ensureMarker(now)
}

// Replace builds a database in a temporary file, and then renames it over the current one. Call Sync to make the rename
// durable.
func (d Directory) Replace(create func(path string) error) error {
	creating := filepath.Join(d.path, Creating)
	if err := os.RemoveAll(creating); err != nil {
		return err
	}
	if err := create(creating); err != nil {
		return errors.Join(err, os.RemoveAll(creating))
	}
	return os.Rename(creating, d.Database())
}

// Sync makes the names in the directory durable.
func (d Directory) Sync() error { return syncDirectory(d.path) }

// ensureMarker writes the marker file if it is missing, which happens after a crash during the first start.
func (d Directory) ensureMarker(now time.Time) error {
	if _, initialised := d.initialisedAt(); initialised {
		return nil
	}
	text := "coordsvc keeps its data here.\ninitialised_at: " + now.UTC().Format(time.RFC3339) + "\n"
	if err := writeDurably(d.marker(), []byte(text)); err != nil {
		return fmt.Errorf("write the marker %s: %w", d.marker(), err)
	}
	return nil
}

// initialisedAt returns the marker's content. Only the marker's existence matters, and its content is for people.
func (d Directory) initialisedAt() (since string, initialised bool) {
	text, err := os.ReadFile(d.marker())
	if errors.Is(err, fs.ErrNotExist) {
		return "", false
	}
	if _, at, found := strings.Cut(string(text), "initialised_at: "); found {
		return strings.TrimSpace(at), true
	}
	return "an unknown time", true
}

// Close lets others open the directory.
func (d Directory) Close() error { return d.lock.Close() }

func writeDurably(path string, data []byte) error {
	temporary := path + ".creating"
	file, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(temporary, path); err != nil {
		return err
	}
	return syncDirectory(filepath.Dir(path))
}

// syncDirectory makes new names in a directory durable.
func syncDirectory(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
