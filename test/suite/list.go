package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// test is a test function, an example or a fuzz target.
type test struct {
	// pkg is its package's directory, such as ./internal/rules.
	pkg, name string
	// tags are the words of its file's build constraint.
	tags []string
	// startsProcesses is true if its package's tests reach code of ours that imports os/exec.
	startsProcesses bool
	// timed is true if it has that tag, or reaches a call of the package timed.
	timed bool
}

// listed is a package as go list describes it.
type listed struct {
	ImportPath, Dir                    string
	Module                             struct{ Path string }
	Error                              *struct{ Err string }
	TestGoFiles, XTestGoFiles          []string
	Imports, TestImports, XTestImports []string
}

// listTests returns all tests of a stage's packages.
func listTests(dir string, s stage) (all []test, err error) {
	ours, err := goList(dir, s.tags, "./...")
	if err != nil {
		return nil, err
	}
	asked := ours
	if s.packages != "./..." {
		if asked, err = goList(dir, s.tags, strings.Fields(s.packages)...); err != nil {
			return nil, err
		}
	}
	imports := map[string][]string{}
	for _, p := range ours {
		imports[p.ImportPath] = p.Imports
	}
	for _, p := range asked {
		tests, err := readTests(p)
		if err != nil {
			return nil, err
		}
		startsProcesses := reaches(imports, slices.Concat(p.Imports, p.TestImports, p.XTestImports), "os/exec")
		for _, t := range tests {
			t.startsProcesses = startsProcesses
			all = append(all, t)
		}
	}
	return all, nil
}

func goList(dir, tags string, patterns ...string) (all []listed, err error) {
	fields := "-json=ImportPath,Dir,Module,Error,TestGoFiles,XTestGoFiles,Imports,TestImports,XTestImports"
	out, err := output(dir, "go", append([]string{"list", "-e", fields, "-tags", tags}, patterns...)...)
	for packages := json.NewDecoder(bytes.NewReader(out)); err == nil && packages.More(); {
		var p listed
		err = packages.Decode(&p)
		if p.Error != nil {
			return nil, fmt.Errorf("package %s: %s", p.ImportPath, p.Error.Err)
		}
		all = append(all, p)
	}
	return all, err
}

// output runs a program. Its error has what the program has printed about it.
func output(dir, name string, args ...string) ([]byte, error) {
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	var complaint strings.Builder
	cmd.Stderr = &complaint
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w: %s", name, args[0], err, strings.TrimSpace(complaint.String()))
	}
	return out, nil
}

// reaches reports whether the edges lead from one of the starts to the goal.
func reaches(edges map[string][]string, starts []string, goal string) bool {
	seen := map[string]bool{}
	for queue := slices.Clone(starts); len(queue) > 0; queue = queue[1:] {
		if !seen[queue[0]] {
			seen[queue[0]] = true
			queue = append(queue, edges[queue[0]]...)
		}
	}
	return seen[goal]
}

// measuresTime stands for the package timed among the names that a function uses.
const measuresTime = "timed.Within"

func readTests(p listed) (tests []test, err error) {
	uses := map[string][]string{}
	for _, name := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
		mode := parser.ParseComments | parser.SkipObjectResolution
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, mode)
		if err != nil {
			return nil, err
		}
		for _, declared := range file.Decls {
			f, isFunction := declared.(*ast.FuncDecl)
			if !isFunction {
				continue
			}
			uses[f.Name.Name] = append(uses[f.Name.Name], namesIn(f)...)
			if f.Recv == nil && isTest(f.Name.Name) {
				pkg := "." + strings.TrimPrefix(p.ImportPath, p.Module.Path)
				tests = append(tests, test{pkg: pkg, name: f.Name.Name, tags: tagsOf(file)})
			}
		}
	}
	for i, t := range tests {
		tests[i].timed = slices.Contains(t.tags, "timed") || reaches(uses, []string{t.name}, measuresTime)
	}
	return tests, nil
}

func isTest(name string) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
	return name != "TestMain" && slices.ContainsFunc([]string{"Test", "Example", "Fuzz"}, hasPrefix)
}

// namesIn returns the functions and methods that a function calls. Methods of the same name count as one.
func namesIn(f *ast.FuncDecl) (names []string) {
	for node := range ast.Preorder(f) {
		call, isCall := node.(*ast.CallExpr)
		if !isCall {
			continue
		}
		switch called := call.Fun.(type) {
		case *ast.Ident:
			names = append(names, called.Name)
		case *ast.SelectorExpr:
			names = append(names, called.Sel.Name)
			if from, is := called.X.(*ast.Ident); is && from.Name == "timed" && called.Sel.Name != "LeastWork" {
				names = append(names, measuresTime)
			}
		}
	}
	return names
}

func tagsOf(file *ast.File) []string {
	if len(file.Comments) == 0 {
		return nil
	}
	constraint, found := strings.CutPrefix(file.Comments[0].List[0].Text, "//go:build ")
	if !found {
		return nil
	}
	return strings.Fields(constraint)
}
