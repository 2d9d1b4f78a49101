package coordsvc_test

import (
	"go/ast"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// "if x = f(); cond" hides a change in a line that reads as a test. A header may declare variables, or set an error.
func TestNoHeaderChangesState(t *testing.T) {
	t.Parallel()
	for _, p := range packages(t) {
		for _, name := range slices.Concat(p.GoFiles, p.TestGoFiles, p.XTestGoFiles) {
			if strings.HasSuffix(name, ".gen.go") || strings.HasSuffix(name, "_templ.go") {
				continue
			}
			eachNode(t, filepath.Join(p.Dir, name), func(pos token.Position, n ast.Node) {
				if changesState(header(n)) {
					t.Errorf("%s: move the statement in this header to a line of its own", pos)
				}
			})
		}
	}
}

// header returns the init statement of an if or a switch, or nil.
func header(n ast.Node) ast.Stmt {
	switch n := n.(type) {
	case *ast.IfStmt:
		return n.Init
	case *ast.SwitchStmt:
		return n.Init
	}
	return nil
}

func changesState(s ast.Stmt) bool {
	assignment, assigns := s.(*ast.AssignStmt)
	if !assigns {
		return s != nil
	}
	return assignment.Tok != token.DEFINE && !slices.ContainsFunc(assignment.Lhs, func(e ast.Expr) bool {
		id, is := e.(*ast.Ident)
		return is && (id.Name == "_" || id.Name == "ok" || strings.HasSuffix(strings.ToLower(id.Name), "err"))
	})
}
