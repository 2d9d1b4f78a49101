package auth

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// filmedFile keeps its content after each byte that is written, which is what a crash or a reader may find.
type filmedFile struct {
	text   []byte
	frames []string
}

func (f *filmedFile) WriteAt(text []byte, offset int64) (int, error) {
	for i, b := range text {
		if at := int(offset) + i; at < len(f.text) {
			f.text[at] = b
		} else {
			f.text = append(f.text, b)
		}
		f.frames = append(f.frames, string(f.text))
	}
	return len(text), nil
}

func (f *filmedFile) Truncate(size int64) error {
	f.text = f.text[:size]
	f.frames = append(f.frames, string(f.text))
	return nil
}

func (*filmedFile) Sync() error { return nil }

// versionsIn changes a file, and returns its frames and the versions that they show, one after the other.
func versionsIn(t *testing.T, stored, content string) (frames, versions []string) {
	t.Helper()
	file := &filmedFile{text: []byte(stored)}
	require.NoError(t, writeInPlace(file, wholeVersion([]byte(stored)), []byte(content)))
	require.Equal(t, content, string(file.text))
	for _, frame := range file.frames {
		versions = append(versions, string(wholeVersion([]byte(frame))))
	}
	return file.frames, slices.Compact(versions)
}

func TestWriteInPlace_EveryInstantShowsAWholeVersion(t *testing.T) {
	t.Parallel()
	short, long := "tokens: []\n", strings.Repeat("- id: a\n", 20)
	for _, c := range []struct{ old, content string }{{"", short}, {short, long}, {long, short}} {
		frames, versions := versionsIn(t, c.old, c.content)
		require.Equal(t, []string{c.old, c.content}, versions)
		for _, afterCrash := range frames {
			_, versions := versionsIn(t, afterCrash, "third\n")
			require.Equal(t, []string{string(wholeVersion([]byte(afterCrash))), "third\n"}, versions)
		}
	}
}

// That also keeps the file's owner and mode.
func TestRewriteFile_KeepsTheFileThatAContainerHasMounted(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	add(t, path, "alice", Admin)
	mounted := path + ".mounted"
	require.NoError(t, os.Link(path, mounted))
	token := add(t, path, "bob", Admin)
	_, err := Revoke(path, "alice", false)
	require.NoError(t, err)
	tokens, err := Load(mounted)
	require.NoError(t, err)
	assert.Len(t, tokens.Entries(), 1)
	_, known := tokens.Verify(token)
	assert.True(t, known)
}
