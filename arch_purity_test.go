package coordsvc_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// impure is barred from the core: it is told the time, keeps no goroutine and does no I/O.
var impure = []string{"context", "sync", "net", "os", "log", "syscall", "math/rand", "runtime", "testing"}

// ours are the packages of this module among imports, relative to it, without duplicates.
func ours(imports []string) []string {
	var in []string
	for _, i := range imports {
		if i == module {
			in = append(in, ".")
		} else if s, ok := strings.CutPrefix(i, module+"/"); ok {
			in = append(in, s)
		}
	}
	slices.Sort(in)
	return slices.Compact(in)
}

func TestTheCoreIsPure(t *testing.T) {
	t.Parallel()
	for _, p := range packages(t) {
		if !slices.Contains([]string{"internal/model", "internal/state", "internal/rules"}, p.rel()) {
			continue
		}
		for _, in := range p.Imports {
			for _, bad := range impure {
				if in == bad || strings.HasPrefix(in, bad+"/") && in != "net/url" {
					t.Errorf("%s imports %s, but must be pure", p.rel(), in)
				}
			}
		}
		for _, name := range p.GoFiles {
			eachNode(t, filepath.Join(p.Dir, name), func(pos token.Position, n ast.Node) {
				if _, ok := n.(*ast.GoStmt); ok && name != "state.go" { // Load decodes tables in parallel
					t.Errorf("%s: the core starts no goroutine", pos)
				}
				if f := timeFunction(n); clock[f] {
					t.Errorf("%s: time.%s: the core takes the time as an argument", pos, f)
				}
			})
		}
	}
}

// clock are the functions of package time that read or wait for the clock.
var clock = map[string]bool{
	"Now": true, "Since": true, "Until": true, "Sleep": true, "After": true, "AfterFunc": true,
	"NewTimer": true, "NewTicker": true, "Tick": true,
}

// timeFunction names the function when n is time.Name, else "".
func timeFunction(n ast.Node) string {
	sel, ok := n.(*ast.SelectorExpr)
	if !ok {
		return ""
	}
	if x, ok := sel.X.(*ast.Ident); !ok || x.Name != "time" {
		return ""
	}
	return sel.Sel.Name
}

func eachNode(t *testing.T, file string, visit func(token.Position, ast.Node)) {
	t.Helper()
	fset := token.NewFileSet()
	f, err := parser.ParseFile(fset, file, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(f, func(n ast.Node) bool {
		if n != nil {
			visit(fset.Position(n.Pos()), n)
		}
		return true
	})
}

// A test that sleeps hopes. In a synctest bubble time.Sleep only moves the fake clock: there it is the way.
func TestNoTestSleepsOutsideABubble(t *testing.T) {
	t.Parallel()
	for _, p := range packages(t) {
		for _, name := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
			file := filepath.Join(p.Dir, name)
			fset := token.NewFileSet()
			f, err := parser.ParseFile(fset, file, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for _, d := range f.Decls {
				sleeps, bubble := false, false
				ast.Inspect(d, func(n ast.Node) bool {
					if timeFunction(n) == "Sleep" {
						sleeps = true
					}
					if x, ok := n.(*ast.Ident); ok && x.Name == "synctest" {
						bubble = true
					}
					return true
				})
				if sleeps && !bubble {
					t.Errorf("%s: time.Sleep outside a synctest bubble: wait on a condition", fset.Position(d.Pos()))
				}
			}
		}
	}
}
