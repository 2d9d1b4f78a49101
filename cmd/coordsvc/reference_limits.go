//go:build reference

package main

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/cli/settings"
)

// limits reads constants from the source code for docs/limits.md, so that they need not be exported.
type limits struct {
	standard types.Importer
	packages map[string]*types.Package
}

func limitsPage() (any, error) {
	return limits{importer.Default(), map[string]*types.Package{}}, nil
}

// Setting returns a flag of the service with its default.
func (limits) Setting(name string) (string, error) {
	for _, s := range settings.Describe().Settings {
		if s.Name == name {
			return code("--" + name + " " + s.Default), nil
		}
	}
	return "", fmt.Errorf("there is no setting %s", name)
}

// Of returns a constant such as "failures.usualWait", whose directory is below internal, or is client.
func (l limits) Of(name string) (string, error) {
	dir, id, _ := strings.Cut(name, ".")
	if dir != "client" {
		dir = "internal/" + dir
	}
	if l.packages[dir] == nil {
		l.packages[dir] = l.check(dir)
	}
	c, found := l.packages[dir].Scope().Lookup(id).(*types.Const)
	if !found || c.Val().Kind() != constant.Int {
		return "", fmt.Errorf("%s has no integer constant %s; is GOROOT set?", dir, id)
	}
	n, _ := constant.Int64Val(c.Val())
	switch {
	case c.Type().String() == "time.Duration":
		return inLargestUnit(time.Duration(n)), nil
	case strings.HasSuffix(id, "Bytes") && n%1024 == 0:
		return fmt.Sprint(n/1024, " KiB"), nil
	}
	return regexp.MustCompile(`\B\d{3}$`).ReplaceAllString(strconv.FormatInt(n, 10), ",$0"), nil
}

// check type-checks a package and ignores its errors. If an error leaves a constant without a value, Of reports it.
func (l limits) check(dir string) *types.Package {
	positions := token.NewFileSet()
	names, _ := filepath.Glob(dir + "/*.go")
	var files []*ast.File
	for _, name := range names {
		if file, err := parser.ParseFile(positions, name, nil, 0); err == nil && !strings.HasSuffix(name, "_test.go") {
			files = append(files, file)
		}
	}
	config := types.Config{Importer: l, IgnoreFuncBodies: true, Error: func(error) {}}
	checked, _ := config.Check(dir, positions, files, nil)
	return checked
}

// Import implements types.Importer. The constants need no package but time.
func (l limits) Import(path string) (*types.Package, error) {
	if path != "time" {
		return nil, fmt.Errorf("%s is not needed", path)
	}
	return l.standard.Import(path)
}

func inLargestUnit(d time.Duration) string {
	for _, unit := range []struct {
		length time.Duration
		name   string
	}{{24 * time.Hour, "d"}, {time.Hour, "h"}, {time.Minute, "min"}} {
		if d%unit.length == 0 {
			return fmt.Sprint(int64(d/unit.length), " ", unit.name)
		}
	}
	return fmt.Sprint(d.Seconds(), " s")
}
