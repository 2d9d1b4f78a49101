package auth

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// The commands change the token file in place, because a container that has mounted only this file would never see
// another one under its name. After each step, and in the middle of one, the file has a whole version:
//
//	step                              the file                                  its content is
//	--------------------------------  ----------------------------------------  --------------
//	append a copy of the new version  old, and a part of the next row           old
//	(once that is complete)           old, mark, padding, mark, new, mark, sum  new
//	overwrite the beginning           anything, mark, new, mark, sum            new
//	cut off the rest                  the new version alone                     new

// changeMark is no valid YAML, so a version of coordsvc that does not know it keeps the tokens that it has.
const changeMark = "\x01 an unfinished change by `coordsvc token`, whose next change finishes it\n"

// copyToAppend returns the first step's text. The padding keeps the copy clear of the place where it will be written.
func copyToAppend(old, content []byte) []byte {
	padding := bytes.Repeat([]byte{' '}, max(len(content)-len(old), 0))
	return slices.Concat([]byte(changeMark), padding, []byte(changeMark), content, []byte(changeMark), sumOf(content))
}

func sumOf(content []byte) []byte { return fmt.Appendf(nil, "%x", sha256.Sum256(content)) }

// wholeVersion returns the content of a file that may be in the middle of a change.
func wholeVersion(stored []byte) []byte {
	parts := bytes.Split(stored, []byte(changeMark))
	if n := len(parts); n > 2 && bytes.Equal(parts[n-1], sumOf(parts[n-2])) {
		return parts[n-2]
	}
	if i := bytes.LastIndexByte(stored, changeMark[0]); len(parts) == 1 && i >= 0 &&
		bytes.HasPrefix([]byte(changeMark), stored[i:]) { // the first mark is incomplete
		return stored[:i]
	}
	return parts[0]
}

// rewriteFile replaces a file's content with the result of change, atomically and durably. Concurrent callers are
// serialised.
func rewriteFile(path string, change func(old []byte) ([]byte, error)) (err error) {
	target, err := filepath.EvalSymlinks(path) // so that all names of the file have one lock
	if errors.Is(err, fs.ErrNotExist) {
		target = path
	} else if err != nil {
		return fmt.Errorf("token file: %w", err)
	}
	lock := filepath.Join(filepath.Dir(target), "."+filepath.Base(target)+".new")
	if err := createExclusive(lock); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.Remove(lock)) }()
	old, _, err := readFile(target)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	content, err := change(old)
	if err != nil {
		return err
	}
	file, err := os.OpenFile(target, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("token file: %w", err)
	}
	if err := errors.Join(writeInPlace(file, old, content), file.Close()); err != nil {
		return fmt.Errorf("token file: %w", err)
	}
	return syncDirectory(filepath.Dir(target))
}

// writable is the part of os.File that a change needs.
type writable interface {
	WriteAt(text []byte, offset int64) (int, error)
	Truncate(size int64) error
	Sync() error
}

func writeInPlace(file writable, old, content []byte) error {
	if err := settle(file, old); err != nil { // an earlier change may have been interrupted
		return err
	}
	if err := writeDurably(file, copyToAppend(old, content), len(old)); err != nil {
		return errors.Join(err, file.Truncate(int64(len(old))))
	}
	return settle(file, content)
}

// settle reduces a file to its content.
func settle(file writable, content []byte) error {
	if err := writeDurably(file, content, 0); err != nil {
		return err
	}
	return errors.Join(file.Truncate(int64(len(content))), file.Sync())
}

func writeDurably(file writable, text []byte, offset int) error {
	if _, err := file.WriteAt(text, int64(offset)); err != nil {
		return err
	}
	return file.Sync()
}

// A command waits for another one for up to lockAttempts times lockRetryDelay, which is ten seconds.
const (
	lockAttempts   = 1000
	lockRetryDelay = 10 * time.Millisecond
)

// createExclusive creates an empty file. If it already exists, createExclusive waits for it to be removed.
func createExclusive(path string) error {
	for range lockAttempts {
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err == nil {
			return file.Close()
		}
		if !errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("token file: %w", err)
		}
		<-time.After(lockRetryDelay)
	}
	return fmt.Errorf(
		"token file: %s exists: another command is adding a token, or was killed; delete it if none runs",
		path)
}

// syncDirectory makes a new name in a directory durable.
func syncDirectory(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("token file: %w", err)
	}
	if err := errors.Join(dir.Sync(), dir.Close()); err != nil {
		return fmt.Errorf("token file: %w", err)
	}
	return nil
}
