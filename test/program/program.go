package program

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
)

// Root returns the root of the checkout, above the directory in which a test runs.
func Root() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for at := dir; at != filepath.Dir(at); at = filepath.Dir(at) {
		if _, err := os.Stat(filepath.Join(at, "go.mod")); err == nil {
			return at, nil
		}
	}
	return "", fmt.Errorf("there is no go.mod in %s or above it", dir)
}

// Path returns the absolute path of a file of the checkout.
func Path(tb testing.TB, name string) string {
	tb.Helper()
	root, err := Root()
	if err != nil {
		tb.Fatal(err)
	}
	return filepath.Join(root, name)
}

// Current is Coordsvc for a test, which fails if the build does.
func Current(tb testing.TB) string {
	tb.Helper()
	path, err := Coordsvc()
	if err != nil {
		tb.Fatal(err)
	}
	return path
}

// Coordsvc builds the service at the first call, and returns the path of its program.
func Coordsvc() (string, error) { return built() }

var built = sync.OnceValues(build) //nolint:gochecknoglobals // once for a process is what is meant

func build() (path string, err error) {
	root, err := Root()
	if err != nil {
		return "", err
	}
	path = filepath.Join(root, "bin", "test", "coordsvc")
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return "", err
	}
	lock, err := os.OpenFile(path+".lock", os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return "", err
	}
	// Closing it unlocks it.
	defer func() { err = errors.Join(err, lock.Close()) }()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", fmt.Errorf("lock %s: %w", lock.Name(), err)
	}
	cmd := exec.Command("go", "build", "-buildvcs=false", "-o", path, "./cmd/coordsvc") //nolint:noctx,gosec // before any test; the path is ours
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the service: %w\n%s", err, out)
	}
	return path, nil
}
