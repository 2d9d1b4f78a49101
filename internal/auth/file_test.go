package auth

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// journal keeps what is logged, for a test that waits before it looks.
type journal struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (j *journal) Write(p []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(p)
}

func (j *journal) String() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.String()
}

// take returns the lines since the last call, as level and message.
func (j *journal) take(t *testing.T) []string {
	t.Helper()
	var lines []string
	for line := range strings.Lines(j.String()) {
		var record struct{ Level, Msg string }
		require.NoError(t, json.Unmarshal([]byte(line), &record))
		lines = append(lines, record.Level+" "+record.Msg)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.text.Reset()
	return lines
}

const (
	inForce = "INFO token file loaded"
	broken  = "ERROR token file is invalid; keeping the last valid version"
	mended  = "WARN token file has warnings"
)

func open(t *testing.T, path string) (*File, *journal) {
	t.Helper()
	log := &journal{}
	f, err := Open(Options{Path: path, Logger: slog.New(slog.NewJSONHandler(log, nil))})
	require.NoError(t, err)
	return f, log
}

func knows(f *File, token string) bool {
	_, ok := f.Verify(token)
	return ok
}

func TestOpen_AFileThatCannotBeUsedIsNotOpened(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	_, err := Open(Options{Path: path})
	require.ErrorIs(t, err, os.ErrNotExist)
	write(t, path, "tokens: []\n")
	_, err = Open(Options{Path: path})
	require.ErrorContains(t, err, "every caller would be refused")
	token := add(t, filepath.Join(t.TempDir(), "tokens.yaml"), "a", Admin)
	write(t, path, list([2]string{}))
	f, err := Open(Options{Path: path})
	require.NoError(t, err)
	assert.False(t, knows(f, token))
	assert.Empty(t, f.Problem())
	assert.Empty(t, f.Warnings())
}

func TestPoll_AChangeIsInForceWithinASecond(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	first := add(t, path, "alice", Admin)
	synctest.Test(t, func(t *testing.T) {
		f, log := open(t, path)
		assert.Equal(t, []string{inForce}, log.take(t))
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		ended := make(chan error, 1)
		go func() { ended <- f.Run(ctx) }()
		look := func() {
			time.Sleep(time.Second)
			synctest.Wait()
		}
		look()
		assert.Empty(t, log.take(t), "nothing changed")

		second := add(t, path, "bob", Viewer)
		assert.False(t, knows(f, second))
		look()
		assert.True(t, knows(f, first))
		assert.True(t, knows(f, second))
		assert.Equal(t, []string{inForce}, log.take(t))

		good := content(t, path)
		swap(t, path, strings.Replace(good, "scope: viewer", "scope: wiever", 1))
		for range 5 {
			look()
			assert.True(t, knows(f, first), "the version before stays in force")
			assert.True(t, knows(f, second))
			assert.Contains(t, f.Problem(), `("bob"): scope: "wiever" is not a scope`)
		}
		assert.Equal(t, []string{broken}, log.take(t), "one line, not one for each look")

		require.NoError(t, os.Remove(path))
		for range 3 {
			look()
		}
		assert.True(t, knows(f, first))
		assert.Contains(t, f.Problem(), "no such file")
		assert.Equal(t, []string{broken}, log.take(t), "another reason is told")

		write(t, path, good)
		look()
		assert.Empty(t, f.Problem())
		assert.Equal(t, []string{inForce}, log.take(t), "the same version is told when there was a problem")

		write(t, path, good)
		look()
		assert.Empty(t, log.take(t), "a file that was touched is the same")

		write(t, path, list([2]string{}))
		look()
		assert.False(t, knows(f, first), "taken out is revoked")
		assert.Equal(t, []string{inForce}, log.take(t))

		stop()
		require.NoError(t, <-ended)
	})
}

// Kubernetes mounts a secret as a link to a link to a directory, and swaps the link in the middle.
func TestPoll_AChangeBehindALinkIsSeen(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	version := func(name string) string {
		require.NoError(t, os.Mkdir(filepath.Join(dir, name), 0o700))
		return add(t, filepath.Join(dir, name, "tokens.yaml"), "alice", Admin)
	}
	first, second := version("..1"), version("..2")
	// Both look alike: what tells them apart is which file it is.
	for _, name := range []string{"..1", "..2"} {
		require.NoError(t, os.Chtimes(filepath.Join(dir, name, "tokens.yaml"), created, created))
	}
	require.NoError(t, os.Symlink("..1", filepath.Join(dir, "..data")))
	path := filepath.Join(dir, "tokens.yaml")
	require.NoError(t, os.Symlink(filepath.Join("..data", "tokens.yaml"), path))
	f, log := open(t, path)
	assert.True(t, knows(f, first))
	f.poll()
	require.NoError(t, os.Symlink("..2", filepath.Join(dir, "..tmp")))
	require.NoError(t, os.Rename(filepath.Join(dir, "..tmp"), filepath.Join(dir, "..data")))
	f.poll()
	assert.False(t, knows(f, first))
	assert.True(t, knows(f, second))
	assert.Equal(t, []string{inForce, inForce}, log.take(t))
}

// What was written within one step of the file system's clock, to the same length and in place, looks the same.
func TestPoll_ASecondChangeWithinOneStepOfTheClockIsSeen(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	first := add(t, path, "alice", Admin)
	before := content(t, path)
	require.NoError(t, os.Remove(path))
	second := add(t, path, "alice", Admin)
	after := content(t, path)
	require.Len(t, after, len(before))
	now := time.Now()
	write(t, path, before)
	require.NoError(t, os.Chtimes(path, now, now))
	f, err := Open(Options{Path: path, Now: func() time.Time { return now.Add(mtimeResolution) }})
	require.NoError(t, err)
	assert.True(t, knows(f, first))
	write(t, path, after)
	require.NoError(t, os.Chtimes(path, now, now))
	f.poll()
	assert.True(t, knows(f, second))
	assert.False(t, knows(f, first))
}

func TestPoll_AnUnchangedFileIsNotReadAgain(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	first := add(t, path, "alice", Admin)
	other := newFile(t)
	add(t, other, "alice", Admin)
	require.NoError(t, os.Chtimes(path, created, created))
	f, _ := open(t, path)
	write(t, path, content(t, other)) // as long as before, in place
	require.NoError(t, os.Chtimes(path, created, created))
	f.poll()
	assert.True(t, knows(f, first))
}

func TestPoll_ModesAreWarnedOfOnce(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	add(t, path, "alice", Admin)
	f, log := open(t, path)
	assert.Equal(t, []string{inForce}, log.take(t))
	require.NoError(t, os.Chmod(path, 0o644))
	f.poll()
	f.poll()
	assert.Equal(t, []string{mended, inForce}, log.take(t))
	require.Len(t, f.Warnings(), 1)
	assert.Contains(t, f.Warnings()[0], "mode 0644")
	add(t, path, "bob", Viewer)
	f.poll()
	assert.Equal(t, []string{inForce}, log.take(t), "the warning is known")
	require.NoError(t, os.Chmod(path, 0o600))
	f.poll()
	assert.Empty(t, f.Warnings())
}

// Whoever asks while versions come and go gets a whole one: what is in all of them is always known, by its own name,
// and what is in none never.
func TestPoll_VersionsChangeUnderReadersWithoutAGap(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	always := add(t, path, "alice", Admin)
	base := content(t, path)
	f, _ := open(t, path)
	stranger, _ := newToken()
	var done atomic.Bool
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for !done.Load() {
				p, ok := f.Verify(always)
				if !ok || p.Name != "alice" || p.Scope != Admin || knows(f, stranger) {
					t.Error("a reader saw half a version")
					return
				}
				_, _ = f.Problem(), f.Warnings()
			}
		})
	}
	for i := range 45 {
		version := base
		if i%3 == 1 {
			version += "  - broken\n"
		}
		swap(t, path, version)
		if i%3 == 2 {
			token := add(t, path, "bob", Viewer)
			f.poll()
			assert.True(t, knows(f, token))
			continue
		}
		f.poll()
		assert.Equal(t, i%3 == 1, f.Problem() != "")
	}
	done.Store(true)
	wg.Wait()
}
