package auth

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// someHash is the hash of a token that nobody has.
const someHash = "sha256:00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"

// good is an entry that the faults of others are made of.
const good = "  - id: ab12cd34\n    name: orders-worker\n    scope: worker\n    groups: [orders]\n    instances: [\"orders-*\"]\n" +
	"    hash: " + someHash + "\n    created_at: 2026-01-02T03:04:05Z\n"

// list is a file with these entries, each of them good but for one replacement.
func list(replacements ...[2]string) string {
	var text strings.Builder
	text.WriteString("tokens:\n")
	for _, r := range replacements {
		text.WriteString(strings.Replace(good, r[0], r[1], 1))
	}
	return text.String()
}

func TestLoad_AFileIsReadWithItsEntriesInOrder(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	write(t, path, "# who may call\n"+
		list([2]string{}, [2]string{
			"  - id: ab12cd34\n    name: orders-worker\n    scope: worker\n    groups: [orders]\n    instances: [\"orders-*\"]\n",
			"  - id: 01234567\n    name: alice\n    scope: admin\n",
		}))
	tokens, err := Load(path)
	require.NoError(t, err)
	assert.Empty(t, tokens.Warnings())
	assert.Equal(t, []Entry{
		{
			Principal: Principal{
				Name: "orders-worker", Scope: Worker, Groups: []string{"orders"}, Instances: []string{"orders-*"},
			}, CreatedAt: created,
		},
		{Principal: Principal{Name: "alice", Scope: Admin}, CreatedAt: created},
	}, tokens.Entries())
}

func TestLoad_ResolvesYAMLAnchors(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	write(t, path, list([2]string{"[orders]", "&shared [&one orders]"},
		[2]string{
			"ab12cd34\n    name: orders-worker\n    scope: worker\n    groups: [orders]",
			"ab12cd35\n    name: other\n    scope: worker\n    groups: *shared",
		}, [2]string{
			"ab12cd34\n    name: orders-worker\n    scope: worker\n    groups: [orders]",
			"ab12cd36\n    name: third\n    scope: worker\n    groups: [*one]",
		}))
	tokens, err := Load(path)
	require.NoError(t, err)
	for _, e := range tokens.Entries() {
		assert.Equal(t, []string{"orders"}, e.Groups)
	}
}

func TestLoad_ErrorsHaveTheLineAndARemedy(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		file string
		want []string
	}{
		"empty": {
			"",
			[]string{"tokens.yaml: holds no token", "every caller would be refused", "coordsvc token new --auth-file"},
		},
		"only a comment":    {"# nothing\n", []string{"holds no token"}},
		"only the key":      {"tokens:\n", []string{"holds no token"}},
		"an empty list":     {"tokens: []\n", []string{"holds no token"}},
		"null":              {"---\n", []string{"holds no token"}},
		"no YAML":           {"tokens: ]\n", []string{"this is not YAML", "line 1"}},
		"an unknown anchor": {"tokens: *x\n", []string{"this is not YAML", "unknown anchor"}},
		"two documents": {
			list([2]string{}) + "---\n" + list([2]string{}), []string{"more than one document; keep one"},
		},
		"a list": {
			"- a\n", []string{"tokens.yaml:1: the file must be a mapping with the key `tokens`"},
		},
		"a text": {"hello\n", []string{"the file must be a mapping"}},
		"another key": {
			"token:\n", []string{`tokens.yaml:1: "token" is not a key of a token file; the keys are tokens, service_accounts, identities`},
		},
		"the key twice":       {list([2]string{}) + "tokens: []\n", []string{`tokens.yaml:9: "tokens" appears twice`}},
		"no list":             {"tokens: abc\n", []string{"tokens must be a list; `coordsvc token new` adds"}},
		"an entry of text":    {"tokens:\n  - abc\n", []string{"tokens.yaml:2: token 1: must be a mapping"}},
		"an entry of nothing": {"tokens:\n  -\n", []string{"token 1: must be a mapping"}},
		"an unknown key": {
			list([2]string{"scope:", "skope:"}),
			[]string{
				`tokens.yaml:4: token 1 ("orders-worker"): "skope" is not a key of a token; the keys are id, name`,
				"scope is missing",
			},
		},
		"a repeated key": {
			list([2]string{"    scope: worker\n", "    scope: worker\n    scope: admin\n"}),
			[]string{`tokens.yaml:5: token 1 ("orders-worker"): "scope" appears twice`},
		},
		"the second entry": {
			list([2]string{}, [2]string{"scope: worker", "scope: wroker"}),
			[]string{
				`tokens.yaml:11: token 2 ("orders-worker"): scope: "wroker" is not a scope; use worker, members, viewer, operator or admin`,
			},
		},
		"no id": {list([2]string{"id: ab12cd34\n    ", ""}), []string{"id is missing"}},
		"an odd id": {
			list([2]string{"ab12cd34", "ab12cd3u"}), []string{"id must be 8 characters of 0123456789abc"},
		},
		"no name": {
			list([2]string{"    name: orders-worker\n", ""}),
			[]string{"token 1: name is missing; `coordsvc token new` writes whole entries"},
		},
		"an empty name": {
			list([2]string{"orders-worker", `""`}), []string{"name: is empty; name the token's user"},
		},
		"a name of spaces": {
			list([2]string{"orders-worker", `" x"`}), []string{`name: " x" begins or ends with a space`},
		},
		"a control character": {
			list([2]string{"orders-worker", `"a\nb"`}), []string{`name: "a\nb" contains a control character`},
		},
		"a long name": {
			list([2]string{"orders-worker", strings.Repeat("a-", 128)}), []string{"has 256 bytes, at most 255"},
		},
		"a name that is null": {list([2]string{"orders-worker", ""}), []string{"name has no value; give it one"}},
		"a name that is a list": {
			list([2]string{"orders-worker", "[a]"}), []string{"name must be a plain value"},
		},
		"a binary name": {
			list([2]string{"orders-worker", "!!binary aGVsbG8="}), []string{"name must be a plain value"},
		},
		"no scope": {list([2]string{"    scope: worker\n", ""}), []string{"scope is missing"}},
		"an empty list of them": {
			list([2]string{"[orders]", "[]"}),
			[]string{"groups must be a list with at least one item; leave it out for all"},
		},
		"one group as text": {list([2]string{"[orders]", "orders"}), []string{"groups must be a list"}},
		"an empty group": {
			list([2]string{"[orders]", `[""]`}),
			[]string{"groups: is empty; name a group, or leave groups out for all"},
		},
		"a null group":   {list([2]string{"[orders]", `[~]`}), []string{"groups has no value"}},
		"a nested group": {list([2]string{"[orders]", `[[a]]`}), []string{"groups must be a plain value"}},
		"null instances": {list([2]string{`["orders-*"]`, ""}), []string{"instances must be a list"}},
		"a malformed pattern": {
			list([2]string{"orders-*", "orders-[0-"}),
			[]string{
				`tokens.yaml:6: token 1 ("orders-worker"): instances: "orders-[0-" has a class that is not closed`,
			},
		},
		"a pattern's end": {
			list([2]string{`"orders-*"`, `'orders\'`}),
			[]string{`instances: "orders\\" ends with a backslash; write \\ for`},
		},
		"an empty pattern": {
			list([2]string{"orders-*", ""}), []string{"instances: is empty; write an id or a pattern such as orders-*"},
		},
		"no hash": {list([2]string{"    hash: " + someHash + "\n", ""}), []string{"hash is missing"}},
		"a hash without sha256": {
			list([2]string{"sha256:", ""}), []string{"hash must be sha256: and 64 hexadecimal digits"},
		},
		"a short hash":         {list([2]string{"sha256:00", "sha256:"}), []string{"hash must be sha256:"}},
		"a hash of other text": {list([2]string{"sha256:00", "sha256:xx"}), []string{"hash must be sha256:"}},
		"no time": {
			list([2]string{"    created_at: 2026-01-02T03:04:05Z\n", ""}), []string{"created_at is missing"},
		},
		"a date": {
			list([2]string{"2026-01-02T03:04:05Z", "2026-01-02"}),
			[]string{"tokens.yaml:8: ", "created_at must be a time such as 2026-01-02T03:04:05Z"},
		},
		"one id twice": {
			list([2]string{}, [2]string{}),
			[]string{
				`tokens.yaml:9: token 1 ("orders-worker", line 2) and token 2 ("orders-worker", line 9) have the same id "ab12cd34"`,
			},
		},
		"one name, two scopes": {
			list([2]string{}, [2]string{
				"ab12cd34\n    name: orders-worker\n    scope: worker",
				"ab12cd35\n    name: orders-worker\n    scope: viewer",
			}),
			[]string{
				`tokens.yaml:9: token 1 ("orders-worker", line 2) and token 2 ("orders-worker", line 9) have one name but differ in scope, groups or instances`,
				"give one another name",
			},
		},
		"several faults": {
			list([2]string{"worker\n    scope: worker", "worker\n    scope: w"}, [2]string{"orders-*", "["}),
			[]string{`token 1 ("orders-worker"): scope: "w"`, `token 2 ("orders-worker"): instances: "["`},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := newFile(t)
			write(t, path, c.file)
			_, err := Load(path)
			var invalid *InvalidError
			require.ErrorAs(t, err, &invalid)
			assert.True(t, strings.HasPrefix(err.Error(), path+":"), err)
			for _, want := range c.want {
				assert.ErrorContains(t, err, want)
			}
		})
	}
}

func TestLoad_ManyFaultsAreCutShort(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	write(t, path, "tokens:\n"+strings.Repeat("  - abc\n", 1000))
	_, err := Load(path)
	require.ErrorContains(t, err, "and 992 more")
	assert.Less(t, len(err.Error()), 8*(len(path)+100))
}

func TestLoad_EntriesOfOneNameMayDifferInTheOrderOfTheirBinding(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	write(t, path, list([2]string{"[orders]", "[a, b]"},
		[2]string{
			"ab12cd34\n    name: orders-worker\n    scope: worker\n    groups: [orders]",
			"ab12cd35\n    name: orders-worker\n    scope: worker\n    groups: [b, a]",
		}))
	tokens, err := Load(path)
	require.NoError(t, err)
	assert.Len(t, tokens.Entries(), 2)
	assert.Len(t, tokens.byName, 1)
}

func TestLoad_AFileThatCannotBeReadSaysWhy(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	_, err := Load(filepath.Join(dir, "gone"))
	require.ErrorIs(t, err, os.ErrNotExist)
	_, err = Load(dir)
	require.ErrorContains(t, err, "is not a regular file; name the file that")
	large := filepath.Join(dir, "large")
	require.NoError(t, os.WriteFile(large, nil, 0o600))
	require.NoError(t, os.Truncate(large, maxFileBytes+1))
	_, err = Load(large)
	assert.ErrorContains(t, err, "has more than 16777216 bytes")
}

func TestLoad_AFileThatOthersCanReadIsAcceptedAndReported(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	token := add(t, path, "alice", Admin)
	for mode, warned := range map[os.FileMode]bool{
		0o600: false, 0o400: false, 0o640: false, 0o604: true, 0o620: true, 0o666: true,
	} {
		require.NoError(t, os.Chmod(path, mode))
		tokens, err := Load(path)
		require.NoError(t, err)
		_, ok := tokens.Verify(token)
		assert.True(t, ok)
		if !warned {
			assert.Empty(t, tokens.Warnings(), mode)
			continue
		}
		assert.Equal(t, []string{
			fmt.Sprintf("%s has mode %04o: other users can read or change it; make it 0600, or 0640 for a group",
				path, mode),
		}, tokens.Warnings())
	}
}

func TestVerify_OnlyTheTokenItselfVerifies(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	first, second := add(t, path, "alice", Operator), add(t, path, "alice", Operator)
	other := add(t, path, "bob", Viewer)
	stranger, _ := newToken()
	tokens, err := Load(path)
	require.NoError(t, err)
	for token, want := range map[string]Principal{
		first: {Name: "alice", Scope: Operator}, second: {Name: "alice", Scope: Operator},
		other: {Name: "bob", Scope: Viewer},
	} {
		got, ok := tokens.Verify(token)
		assert.True(t, ok)
		assert.Equal(t, want, got.Principal)
	}
	cut := len(prefix) + idLength
	last := byte('0')
	if first[len(first)-1] == last {
		last = '1'
	}
	for name, token := range map[string]string{
		"nothing": "", "a stranger's": stranger, "another's secret": first[:cut] + other[cut:],
		"one character off": first[:len(first)-1] + string(last), "upper case": strings.ToUpper(first),
		"an end": first + "=", "the hash": someHash,
		"an unknown id with zeros": prefix + "00000000_" + strings.Repeat("0", secretLength),
	} {
		got, ok := tokens.Verify(token)
		assert.False(t, ok, name)
		assert.Equal(t, Principal{}, got.Principal, name)
	}
}

// A file is either refused with a reason, or all that is in it is right; nothing that looks like a secret shows; and
// what can be added to keeps what it has.
func FuzzTokenFile(f *testing.F) {
	for _, seed := range []string{
		"", "tokens:\n", "tokens: []\n", fileHeader + list([2]string{}),
		list([2]string{}, [2]string{"ab12cd34", "ab12cd35"}),
		"tokens:\n- {id: ab12cd34, name: a, scope: admin, hash: '" + someHash +
			"', created_at: 2026-01-02T03:04:05+01:00}",
		"{tokens: [{id: 01234567, name: a, scope: admin, hash: '" + someHash + "', created_at: 2026-01-02T03:04:05Z}]}",
		"tokens: &a [*a]", list([2]string{"orders-worker", "coordsvc_ab12cd34_0123456789abcdef"}),
		list([2]string{"[orders]", "&g [orders]"}) + "...\n", "%YAML 1.1\n---\ntokens: ~", "? [a]\n: b",
		"tokens:\n  - <<: {name: a}", list([2]string{}) + "# the end", "\ufefftokens:", "a: !!binary x",
		list([2]string{}) + goodAccount, goodAccount + list([2]string{}),
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		doc, faults := decode(content)
		if err := newInvalidError("f", faults); err != nil {
			require.NotEmpty(t, err.Error())
			require.Equal(t, redacted(err.Error()), err.Error())
			return
		}
		for _, e := range doc.entries {
			require.Empty(t, e.validate())
			require.True(t, validID(e.id))
			require.NotZero(t, e.line)
		}
		require.Empty(t, findConflicts(doc.entries))
		added := entry{
			Entry: Entry{
				Principal: Principal{Name: "added by fuzzing", Scope: Viewer, Groups: []string{"a b", "1"}},
				CreatedAt: created,
			},
			id: "zzzzzzzz", hash: hash{1},
		}
		after, err := withEntry("f", content, added)
		if err != nil {
			var refused *InvalidError
			require.ErrorAs(t, err, &refused)
			return
		}
		before, rest := cutBefore(content, doc.afterList)
		require.Equal(t, string(content), string(before)+string(rest))
		require.True(t, strings.HasPrefix(string(after), string(before)))
		require.True(t, strings.HasSuffix(string(after), string(rest)))
		again, faults := decode(after)
		require.Empty(t, faults)
		require.True(t, isAppended(again.entries, doc.entries, added))
	})
}

func TestLoad_OffsetsOfTimesAreKept(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	write(t, path, list([2]string{"05Z", "05+01:00"}))
	tokens, err := Load(path)
	require.NoError(t, err)
	assert.True(t, tokens.Entries()[0].CreatedAt.Equal(created.Add(-time.Hour)))
}
