package api

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestKinds_EverySentinelHasItsKindOfProblem(t *testing.T) {
	t.Parallel()
	mapped := map[string]bool{}
	file, err := parser.ParseFile(token.NewFileSet(), "errors.go", nil, 0)
	require.NoError(t, err)
	ast.Inspect(file, func(n ast.Node) bool {
		if s, ok := n.(*ast.SelectorExpr); ok {
			if pkg, ok := s.X.(*ast.Ident); ok {
				mapped[pkg.Name+"."+s.Sel.Name] = true
			}
		}
		return true
	})
	sentinels := append(sentinelsOf(t, "model"), sentinelsOf(t, "service")...)
	assert.Greater(t, len(sentinels), 15)
	for _, name := range sentinels {
		assert.True(t, mapped[name], "%s is not in the table of errors.go", name)
	}
}

// sentinelsOf lists a package's exported error variables.
func sentinelsOf(t *testing.T, pkg string) []string {
	t.Helper()
	files, err := filepath.Glob("../" + pkg + "/*.go")
	require.NoError(t, err)
	var names []string
	for _, path := range files {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		require.NoError(t, err)
		for _, decl := range file.Decls {
			vars, ok := decl.(*ast.GenDecl)
			if !ok || vars.Tok != token.VAR {
				continue
			}
			for _, spec := range vars.Specs {
				if v, ok := spec.(*ast.ValueSpec); ok && strings.HasPrefix(v.Names[0].Name, "Err") {
					names = append(names, pkg+"."+v.Names[0].Name)
				}
			}
		}
	}
	return names
}

func TestProblemTypesAreThoseOfTheCodeAndTheContract(t *testing.T) {
	t.Parallel()
	used, listed := map[string]bool{}, map[string]bool{}
	files, err := filepath.Glob("*.go")
	require.NoError(t, err)
	for _, file := range files {
		source, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, m := range regexp.MustCompile(`(?:newErrorResponse\(|slug: +)"([a-z-]+)"`).FindAllSubmatch(source, -1) {
			used[string(m[1])] = true
		}
	}
	contract, err := os.ReadFile("../../openapi.yaml")
	require.NoError(t, err)
	for _, p := range ProblemTypes() {
		listed[p.Name] = true
		assert.True(t, regexp.MustCompile(fmt.Sprintf("%#q[^(]*\\(%d\\)", p.Name, p.Status)).Match(contract), p.Name)
	}
	assert.Equal(t, listed, used)
}
