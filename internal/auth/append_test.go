package auth

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAppend_TheFirstTokenMakesTheFile(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	token, err := appendToken(path, "orders worker", Worker, []string{"orders", "no: yes"}, []string{"w-[0-9]*", `a\*`},
		created.Add(time.Millisecond))
	require.NoError(t, err)
	info, err := os.Stat(path)
	require.NoError(t, err)
	assert.Equal(t, os.FileMode(0o600), info.Mode())
	assert.True(t, strings.HasPrefix(content(t, path), fileHeader))
	tokens, err := Load(path)
	require.NoError(t, err)
	want := Principal{
		Name: "orders worker", Scope: Worker, Groups: []string{"orders", "no: yes"},
		Instances: []string{"w-[0-9]*", `a\*`},
	}
	assert.Equal(t, []Entry{{Principal: want, CreatedAt: created}}, tokens.Entries())
	got, ok := tokens.Verify(token)
	assert.True(t, ok)
	assert.Equal(t, want, got.Principal)
	assert.NotContains(t, content(t, path), token[len(token)-secretLength:])
	assertAlone(t, path)
}

// assertAlone sees to it that nothing but the file was left in its directory.
func assertAlone(t *testing.T, path string) {
	t.Helper()
	names, err := os.ReadDir(filepath.Dir(path))
	require.NoError(t, err)
	if assert.Len(t, names, 1) {
		assert.Equal(t, filepath.Base(path), names[0].Name())
	}
}

func TestAppend_KeepsExistingContent(t *testing.T) {
	t.Parallel()
	indentless := strings.ReplaceAll(strings.ReplaceAll(good, "  - id", "- id"), "    ", "  ")
	for name, old := range map[string]string{
		"comments everywhere": "# first\n" + list([2]string{"name:", "# of orders\n    name:"}) +
			"  # last\n\n# the end",
		"no line end":           strings.TrimSuffix(list([2]string{}), "\n"),
		"no indent":             "tokens:\n" + indentless,
		"a deep indent":         "tokens:\n" + strings.ReplaceAll("\n"+good, "\n", "\n     "),
		"only comments":         "# nobody yet\n",
		"only the key":          "tokens:\n",
		"the key and a comment": "tokens: # nobody yet\n",
		"null":                  "tokens: ~ # nobody yet\n",
		"entries in braces": "tokens:\n  - {id: ab12cd34, name: a, scope: viewer, hash: \"" + someHash +
			"\", created_at: 2026-01-02T03:04:05Z}\n",
		"a document's start": "---\n" + list([2]string{}),
		"carriage returns":   strings.ReplaceAll(list([2]string{}), "\n", "\r\n"),
		"empty":              "",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := newFile(t)
			write(t, path, old)
			before, faults := decode([]byte(old))
			require.Empty(t, faults)
			if name == "null" {
				_, err := appendToken(path, "b", Admin, nil, nil, created)
				require.ErrorContains(t, err, "cannot append to it; write tokens as a block list")
				assert.Equal(t, old, content(t, path))
				return
			}
			first, second := add(t, path, "b", Admin), add(t, path, "c", Viewer)
			assert.True(t, strings.HasPrefix(content(t, path), old))
			if name == "carriage returns" {
				assert.NotRegexp(t, "[^\r]\n", content(t, path))
			}
			tokens, err := Load(path)
			require.NoError(t, err)
			assert.Len(t, tokens.Entries(), len(before.entries)+2)
			for token, want := range map[string]string{first: "b", second: "c"} {
				p, ok := tokens.Verify(token)
				assert.True(t, ok)
				assert.Equal(t, want, p.Name)
			}
		})
	}
}

func TestAppend_AFileThatNothingCanBeAddedToIsLeftAsItIs(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ old, want string }{
		"a list in brackets": {
			"tokens: []\n", "cannot append to it; write tokens as a block list",
		},
		"a file in braces": {"{tokens: }\n", "cannot append to it"},
		"an end":           {list([2]string{}) + "...\n", "cannot append to it"},
		"a broken file": {
			list([2]string{"scope: worker", "scope: w"}), `token 1 ("orders-worker"): scope: "w" is not a scope`,
		},
		"another binding": {
			list([2]string{"orders-worker", "b"}),
			`token 1 ("b", line 2) and the new token ("b") have one name but differ in scope`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := newFile(t)
			write(t, path, c.old)
			token, err := appendToken(path, "b", Admin, nil, nil, created)
			var invalid *InvalidError
			require.ErrorAs(t, err, &invalid)
			require.ErrorContains(t, err, c.want)
			assert.Empty(t, token)
			assert.Equal(t, c.old, content(t, path))
			assertAlone(t, path)
		})
	}
}

func TestAppend_RejectsAnInvalidEntryWithoutWriting(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		name              string
		scope             Scope
		groups, instances []string
		want              string
	}{
		"no name": {
			"", Admin, nil, nil, "name: is empty; name the token's user, such as orders-worker",
		},
		"no UTF-8":            {"a\xff", Admin, nil, nil, "name: is not UTF-8"},
		"no scope":            {"a", "", nil, nil, `scope: "" is not a scope; use worker, members, viewer, operator or admin`},
		"another scope":       {"a", "root", nil, nil, `scope: "root" is not a scope`},
		"an empty group":      {"a", Admin, []string{"x", ""}, nil, "groups: is empty; name a group"},
		"an empty pattern":    {"a", Admin, nil, []string{""}, "instances: is empty; write an id or a pattern"},
		"a malformed pattern": {"a", Admin, nil, []string{"[a"}, `instances: "[a" has a class that is not closed`},
		"two faults":          {"", "x", nil, nil, `such as orders-worker; scope: "x" is not a scope`},
	} {
		path := newFile(t)
		token, err := appendToken(path, c.name, c.scope, c.groups, c.instances, created)
		var invalid *InvalidError
		if assert.ErrorAs(t, err, &invalid, name) {
			assert.ErrorContains(t, err, c.want, name)
		}
		assert.Empty(t, token, name)
		assert.NoFileExists(t, path, name)
	}
}

func TestAppend_OfManyTokensAddedAtOnceNoneIsLost(t *testing.T) {
	t.Parallel()
	const many = 20
	path := newFile(t)
	var wg sync.WaitGroup
	tokens, errs := make([]string, many), make([]error, many)
	for i := range many {
		wg.Go(func() { tokens[i], errs[i] = appendToken(path, "alice", Operator, nil, nil, created) })
	}
	wg.Wait()
	require.NoError(t, errors.Join(errs...))
	loaded, err := Load(path)
	require.NoError(t, err)
	assert.Len(t, loaded.Entries(), many)
	for _, token := range tokens {
		_, ok := loaded.Verify(token)
		assert.True(t, ok)
	}
	assert.Equal(t, 1, strings.Count(content(t, path), fileHeader))
	assertAlone(t, path)
}

func TestAppend_WaitsForAStaleLockFileAndReportsIt(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	lock := filepath.Join(filepath.Dir(path), ".tokens.yaml.new")
	write(t, lock, "")
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		_, err := appendToken(path, "alice", Admin, nil, nil, created)
		require.ErrorContains(t, err,
			lock+" exists: another command is adding a token, or was killed; delete it if none runs")
		assert.Equal(t, lockAttempts*lockRetryDelay, time.Since(began))
		assert.NoFileExists(t, path)
		assert.FileExists(t, lock, "it is not ours")

		later := time.AfterFunc(3*time.Second, func() { assert.NoError(t, os.Remove(lock)) })
		defer later.Stop()
		_, err = appendToken(path, "alice", Admin, nil, nil, created)
		assert.NoError(t, err)
	})
}

func TestAppend_ALinkStaysOneAndTheModeIsKept(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	target, link := filepath.Join(dir, "real.yaml"), filepath.Join(t.TempDir(), "tokens.yaml")
	add(t, target, "alice", Admin)
	require.NoError(t, os.Chmod(target, 0o640))
	require.NoError(t, os.Symlink(target, link))
	token := add(t, link, "bob", Viewer)
	to, err := os.Readlink(link)
	require.NoError(t, err)
	assert.Equal(t, target, to)
	tokens, err := Load(target)
	require.NoError(t, err)
	_, ok := tokens.Verify(token)
	assert.True(t, ok)
	info, err := os.Stat(target)
	require.NoError(t, err)
	assert.Equal(t, os.FileMode(0o640), info.Mode())
}

func TestAppend_ADirectoryThatIsNotThereIsNamed(t *testing.T) {
	t.Parallel()
	_, err := appendToken(filepath.Join(t.TempDir(), "gone", "tokens.yaml"), "alice", Admin, nil, nil, created)
	require.ErrorIs(t, err, os.ErrNotExist)
	assert.ErrorContains(t, err, "gone")
	dir := t.TempDir()
	_, err = appendToken(dir, "alice", Admin, nil, nil, created)
	assert.ErrorContains(t, err, "is not a regular file")
}
