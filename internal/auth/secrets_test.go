package auth

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// People paste tokens where they do not belong, and files with them are broken in every way. Whatever is said about
// such a file, the token is not in it, nor is a hash.
func TestLoad_NoErrorAndNoLogShowsATokenOrAHash(t *testing.T) {
	t.Parallel()
	canary, id := newToken()
	sum := sha256.Sum256([]byte(canary))
	digits := hex.EncodeToString(sum[:])
	hidden := []string{canary[len(canary)-secretLength:], digits, canary[len(prefix)+idLength+1:][:20]}
	safe := func(t *testing.T, what, text string) {
		t.Helper()
		for _, h := range hidden {
			assert.NotContains(t, strings.ToLower(text), h, what)
		}
	}
	for _, secret := range []string{
		canary, strings.ToUpper(canary), "Bearer " + canary, canary[len(prefix):], canary[len(canary)-secretLength:],
		canary[:40] + strings.Repeat(" ", 80), digits, "sha256:" + digits, strings.Repeat("é", 30) + canary,
	} {
		for i, file := range brokenFiles(secret, digits) {
			t.Run(fmt.Sprintf("%.12s/%d", strconv.Quote(secret), i), func(t *testing.T) {
				t.Parallel()
				path := newFile(t)
				add(t, path, "alice", Admin)
				f, log := open(t, path)
				swap(t, path, file)
				f.poll()
				require.NotEmpty(t, f.Problem(), file)
				safe(t, "problem", f.Problem())
				_, err := Load(path)
				require.Error(t, err)
				safe(t, "load", err.Error())
				_, err = appendToken(path, "bob", Admin, nil, nil, created)
				require.Error(t, err)
				safe(t, "append", err.Error())
				assert.False(t, knows(f, canary))
				safe(t, "log", log.String())
				safe(t, "state", fmt.Sprintf("%v %+v", f.Warnings(), f.options))
			})
		}
		for _, p := range []Principal{
			{Name: secret, Scope: Admin},
			{Name: "a", Scope: Scope(secret)},
			{Name: "a", Scope: Admin, Groups: []string{secret}},
			{Name: "a", Scope: Admin, Instances: []string{secret}},
			{Name: "a", Scope: Admin, Instances: []string{secret + "["}},
		} {
			_, err := appendToken(newFile(t), p.Name, p.Scope, p.Groups, p.Instances, created)
			require.Error(t, err, "%+v", p)
			safe(t, "arguments", err.Error())
		}
	}
	assert.NotContains(t, hidden, id)
}

// brokenFiles are files that have the secret in a place where it does not belong.
func brokenFiles(secret, digits string) []string {
	quoted := strconv.Quote(secret)
	withHash := strings.Replace(good, someHash, "sha256:"+digits, 1)
	files := []string{
		secret + "\n",
		quoted + ": x\n",
		secret + ":\n",
		"tokens: " + quoted + "\n",
		"tokens: *" + secret + "\n",
		"tokens: [" + quoted,
		"tokens:\n\t- " + secret + "\n",
		"tokens:\n  - " + secret + "\n",
		"tokens:\n  - " + quoted + ": 1\n",
		"%" + secret + "\n---\ntokens: []\n",
		list([2]string{}) + "---\n" + quoted + "\n",
		list([2]string{}) + secret + "\n",
		"tokens:\n" + withHash + withHash,
		"tokens:\n" + withHash +
			strings.Replace(strings.Replace(withHash, "scope: worker", "scope: viewer", 1), "ab12cd34", "ab12cd35", 1),
	}
	for _, value := range []string{
		"ab12cd34", "orders-worker", "scope: worker", "[orders]", `["orders-*"]`, someHash, "2026-01-02T03:04:05Z",
		"id:", "    scope: worker\n",
	} {
		replacement := quoted
		switch value {
		case "scope: worker":
			replacement = "scope: " + quoted
		case "[orders]", `["orders-*"]`:
			replacement = "[" + quoted + "]"
		case "id:":
			replacement = quoted + ":"
		case "    scope: worker\n":
			replacement = "    scope: worker\n    " + quoted + ": " + quoted + "\n"
		case someHash:
			replacement = strconv.Quote(strings.TrimPrefix(secret, "sha256:"))
		}
		files = append(files, list([2]string{value, replacement}))
		if value == "[orders]" || value == `["orders-*"]` {
			files = append(files, list([2]string{value, quoted}))
		}
	}
	return files
}

func TestOpen_AVersionInForceLogsNoTokenAndNoHash(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	secret := add(t, path, "alice", Admin)
	f, log := open(t, path)
	require.True(t, knows(f, secret))
	sum := sha256.Sum256([]byte(secret))
	for _, hidden := range []string{secret, secret[len(secret)-secretLength:], hex.EncodeToString(sum[:])} {
		assert.NotContains(t, log.String(), hidden)
	}
	assert.Contains(t, log.String(), `"tokens":1,"names":1`)
}

// How long Verify takes must not tell how much of a token is right, nor whether its id is known. That cannot be timed
// in a test; this holds its form: one comparison, in constant time, before anything depends on what was found.
func TestVerifyComparesInConstantTimeWhateverItFound(t *testing.T) {
	t.Parallel()
	var comparisons []token.Pos
	var lookup token.Pos
	var returns []token.Pos
	verify := function(t, "tokens.go", "Verify")
	ast.Inspect(verify, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			if text := source(n.Fun); text == "subtle.ConstantTimeCompare" {
				comparisons = append(comparisons, n.Pos())
			}
		case *ast.IndexExpr:
			lookup = n.Pos()
		case *ast.ReturnStmt:
			returns = append(returns, n.Pos())
		case *ast.BinaryExpr:
			for _, side := range []ast.Expr{n.X, n.Y} {
				assert.NotContains(t, []string{"sum", "e.hash", "token", "id"}, source(side),
					"compared in a time that tells something")
			}
		}
		return true
	})
	require.Len(t, comparisons, 1)
	require.NotZero(t, lookup)
	assert.Less(t, lookup, comparisons[0])
	assert.False(t, slices.ContainsFunc(returns, func(p token.Pos) bool { return lookup < p && p < comparisons[0] }),
		"an unknown id returns early")
}

func TestImports_TheFoundationStandsOnLittle(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("*.go")
	require.NoError(t, err)
	const model = "github.com/coordsvc/coordsvc/internal/model"
	more, err := filepath.Glob("../model/glob/*.go")
	require.NoError(t, err)
	require.NotEmpty(t, more)
	for _, file := range append(files, more...) {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
		require.NoError(t, err)
		for _, spec := range parsed.Imports {
			name, err := strconv.Unquote(spec.Path.Value)
			require.NoError(t, err)
			first, _, _ := strings.Cut(name, "/")
			ours := name == model || name == model+"/glob" || name == model+"/plaintext"
			assert.True(t, !strings.Contains(first, ".") || name == "go.yaml.in/yaml/v4" || ours,
				"%s imports %s", file, name)
			assert.NotEqual(t, "math/rand", strings.TrimSuffix(name, "/v2"), "%s: tokens come from crypto/rand", file)
		}
	}
}

func function(t *testing.T, file, name string) *ast.FuncDecl {
	t.Helper()
	parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
	require.NoError(t, err)
	for _, d := range parsed.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Name.Name == name {
			return f
		}
	}
	t.Fatalf("%s has no function %s", file, name)
	return nil
}

// source is an expression of names and dots as it is written, else "".
func source(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return source(e.X) + "." + e.Sel.Name
	case *ast.SliceExpr:
		return source(e.X)
	}
	return ""
}
