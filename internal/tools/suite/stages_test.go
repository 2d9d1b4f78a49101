package main

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

// A package that is missing from its stage passes without running its tagged tests.
func TestStagesListEveryPackageWithTaggedTests(t *testing.T) {
	packages := map[string][]string{}
	for _, s := range stages() {
		if s.tag != "" {
			packages[s.tag] = append(packages[s.tag], s.packages...)
		}
	}
	root, tagged := os.DirFS("../../.."), 0
	for _, top := range []string{"client", "cmd", "internal", "test"} {
		err := fs.WalkDir(root, top, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, "_test.go") {
				return err
			}
			text, err := fs.ReadFile(root, name)
			for tag, listed := range packages {
				if bytes.HasPrefix(text, []byte("//go:build "+tag+"\n")) {
					tagged++
					if !slices.Contains(listed, "./"+path.Dir(name)) {
						t.Errorf("no stage runs %s", name)
					}
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if tagged == 0 {
		t.Fatal("found no tagged test")
	}
}
