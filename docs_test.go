package coordsvc_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
)

var (
	fence    = regexp.MustCompile("(?s)(?m:^) *```.*?\n *```(?m:$)")
	codeSpan = regexp.MustCompile("`([^`\n]+)`")
	link     = regexp.MustCompile(`!?\[[^\]]*\]\(([^)\s]+)\)`)
	heading  = regexp.MustCompile(`(?m)^#{1,6} +(.+?) *$`)
	// A code span is a path when it starts in one of these rooms, or is a bare name of a kind of file we write.
	room     = regexp.MustCompile(`^(cmd|client|deploy|internal|web|test|docs|scripts|\.ci)(/[\w.*{}-]+)+/?$`)
	fileName = regexp.MustCompile(`^[\w.-]+\.(go|md|yaml|yml|templ|mod|sum)$`)
)

// documents are the markdown files of the repository.
func documents(t *testing.T) map[string]string {
	t.Helper()
	docs := map[string]string{}
	root := os.DirFS(".")
	err := fs.WalkDir(root, ".", func(p string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (p == "bin" || p == "dist" ||
			d.Name() == ".git" || d.Name() == "node_modules" || d.Name() == "testdata") {
			return fs.SkipDir
		}
		if filepath.Ext(p) != ".md" {
			return nil
		}
		raw, err := fs.ReadFile(root, p)
		docs[p] = string(raw)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if docs["README.md"] == "" {
		t.Fatal("no README.md among the documents")
	}
	return docs
}

func TestPathsNamedInDocumentsExist(t *testing.T) {
	t.Parallel()
	names := map[string]bool{}
	err := filepath.WalkDir(".", func(p string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && d.Name() == ".git" {
			return fs.SkipDir
		}
		names[filepath.Base(p)] = true
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	checked := 0
	for doc, text := range documents(t) {
		for _, m := range codeSpan.FindAllStringSubmatch(fence.ReplaceAllString(text, ""), -1) {
			span := m[1]
			switch {
			case room.MatchString(span):
				found, err := filepath.Glob(strings.TrimSuffix(span, "/"))
				if err != nil || len(found) == 0 {
					t.Errorf("%s names `%s`, which does not exist", doc, span)
				}
			case fileName.MatchString(span):
				if !names[span] {
					t.Errorf("%s names `%s`; no file of the repository is called that", doc, span)
				}
			default:
				continue
			}
			checked++
		}
	}
	if checked == 0 {
		t.Fatal("no path found in any document: the pattern is broken")
	}
}

func TestLinksInDocumentsResolve(t *testing.T) {
	t.Parallel()
	docs := documents(t)
	for doc, text := range docs {
		for _, m := range link.FindAllStringSubmatch(fence.ReplaceAllString(text, ""), -1) {
			target, anchor, _ := strings.Cut(m[1], "#")
			if strings.Contains(target, "://") || strings.HasPrefix(target, "mailto:") {
				continue
			}
			to := doc
			if target != "" {
				to = filepath.Join(filepath.Dir(doc), target)
			}
			if _, err := os.Stat(to); err != nil {
				t.Errorf("%s links to %s, which does not exist", doc, m[1])
				continue
			}
			if anchor != "" && !slices.Contains(anchors(docs[to]), anchor) {
				t.Errorf("%s links to %s; there is no such heading", doc, m[1])
			}
		}
	}
}

// anchors are the headings as links name them: lower case, hyphens for spaces, punctuation gone.
func anchors(text string) []string {
	var all []string
	for _, m := range heading.FindAllStringSubmatch(fence.ReplaceAllString(text, ""), -1) {
		all = append(all, strings.Map(func(r rune) rune {
			switch {
			case r == ' ':
				return '-'
			case unicode.IsLetter(r), unicode.IsDigit(r), r == '-', r == '_':
				return unicode.ToLower(r)
			}
			return -1
		}, m[1]))
	}
	return all
}

func TestEveryThreatNamesTestsThatExist(t *testing.T) {
	t.Parallel()
	var source []byte
	patterns := []string{"internal/*/*_test.go", "internal/*/*/*_test.go", "test/e2e/*_test.go", "test/e2e/*/*_test.go"}
	for _, pattern := range patterns {
		files, _ := filepath.Glob(pattern) // the patterns are valid
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			source = append(source, text...)
		}
	}
	_, table, _ := strings.Cut(documents(t)["docs/threats.md"], "| threat | control | tests |\n| --- | --- | --- |\n")
	table = strings.TrimSpace(table)
	for row := range strings.SplitSeq(table, "\n") {
		names := regexp.MustCompile(`\bTest\w+`).FindAllString(row, -1)
		if names == nil {
			t.Errorf("no test in the row %q", row)
		}
		for _, name := range names {
			if !bytes.Contains(source, []byte("\nfunc "+name+"(")) {
				t.Errorf("there is no test %s", name)
			}
		}
	}
}

// The README's commands are targets of the Makefile, and every target that a document names exists.
func TestMakeTargetsNamedInDocumentsExist(t *testing.T) {
	t.Parallel()
	makefile, err := os.ReadFile("Makefile")
	if err != nil {
		t.Fatal(err)
	}
	target := regexp.MustCompile("(?m)(?:`|^\\s*)make ([a-z0-9][a-z0-9-]*)")
	for doc, text := range documents(t) {
		for _, m := range target.FindAllStringSubmatch(text, -1) {
			if !strings.Contains(string(makefile), "\n"+m[1]+":") {
				t.Errorf("%s names `make %s`; the Makefile has no such target", doc, m[1])
			}
		}
	}
}
