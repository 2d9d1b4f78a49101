package compose

import (
	"bytes"
	"debug/elf"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/moby/buildkit/frontend/dockerfile/instructions"
	"github.com/moby/buildkit/frontend/dockerfile/parser"
	"github.com/moby/patternmatcher"
	"github.com/moby/patternmatcher/ignorefile"
)

const version = "v1.2.3"

func dockerfile(t *testing.T) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "Dockerfile"))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func stages(t *testing.T) []instructions.Stage {
	t.Helper()
	ast, err := parser.Parse(bytes.NewReader(dockerfile(t)))
	if err != nil {
		t.Fatal(err)
	}
	all, _, err := instructions.Parse(ast.AST, nil)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// built is the directory in which the build's steps were run by hand, once for all tests.
var built struct {
	once sync.Once
	dir  string
}

func TestMain(m *testing.M) {
	code := m.Run()
	_ = os.RemoveAll(built.dir) // a temporary directory that stays harms nobody
	os.Exit(code)
}

// binary is the program as the image has it.
func binary(t *testing.T) string {
	t.Helper()
	built.once.Do(func() {
		dir, err := os.MkdirTemp("", "coordsvc-image-") //nolint:usetesting // it outlives the test that made it
		if err != nil {
			t.Fatal(err)
		}
		built.dir = dir
		build(t, dir)
	})
	name := filepath.Join(built.dir, "out", "coordsvc")
	if _, err := os.Stat(name); err != nil {
		t.Fatalf("the build failed: %v", err)
	}
	return name
}

// build runs the build's steps by hand: dir stands for the file system's root, /src and /out are the
// directories used in it.
func build(t *testing.T, dir string) {
	t.Helper()
	work, ran := "", 0
	env := append(os.Environ(), "GOFLAGS=")
	for _, c := range stages(t)[0].Commands {
		switch c := c.(type) {
		case *instructions.WorkdirCommand:
			work = filepath.Join(dir, c.Path)
		case *instructions.ArgCommand:
			for _, arg := range c.Args {
				switch {
				case arg.Key == "VERSION":
					env = append(env, "VERSION="+version)
				case arg.Value == nil:
					env = append(env, arg.Key+"=")
				default:
					t.Fatalf("what is the argument %s here?", arg.Key)
				}
			}
		case *instructions.CopyCommand:
			if c.From != "" || len(c.SourceContents) > 0 {
				t.Fatalf("%s: more than this test can follow", c)
			}
			copyContext(t, c.SourcePaths, filepath.Join(work, c.DestPath))
		case *instructions.RunCommand:
			line := strings.Join(c.CmdLine, " ")
			if strings.Count(line, "/out/") != 1 && !strings.HasPrefix(line, "go mod ") {
				t.Fatalf("%s: more than this test can follow", line)
			}
			step := exec.CommandContext(t.Context(), "sh", "-c",
				strings.ReplaceAll(line, "/out/", filepath.Join(dir, "out")+"/"))
			step.Dir, step.Env = work, env
			if text, err := step.CombinedOutput(); err != nil {
				t.Fatalf("%s: %v\n%s", line, err, text)
			}
			ran++
		default:
			t.Fatalf("%s: more than this test can follow", c.Name())
		}
	}
	if ran < 3 {
		t.Fatalf("the build has only %d steps", ran)
	}
}

// copyContext copies what .dockerignore lets through, by the matcher that Docker uses.
func copyContext(t *testing.T, sources []string, to string) {
	t.Helper()
	rules, err := os.Open(filepath.Join(root, ".dockerignore"))
	if err != nil {
		t.Fatal(err)
	}
	defer rules.Close() //nolint:errcheck // it was only read
	patterns, err := ignorefile.ReadAll(rules)
	if err != nil {
		t.Fatal(err)
	}
	ignore, err := patternmatcher.New(patterns)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range repository(t) {
		ignored, err := ignore.MatchesOrParentMatches(name)
		if err != nil {
			t.Fatal(err)
		}
		if !ignored && (slices.Contains(sources, ".") || slices.Contains(sources, name)) {
			copyFile(t, filepath.Join(root, name), filepath.Join(to, name))
		}
	}
}

// repository lists what is committed or may be, so that nothing that lies about here makes the build succeed.
func repository(t *testing.T) []string {
	t.Helper()
	list := exec.CommandContext(t.Context(), "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	list.Dir = root
	names, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(string(names), "\x00"), "\x00")
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	info, err := os.Lstat(from)
	if os.IsNotExist(err) || err == nil && info.Mode()&fs.ModeSymlink != 0 {
		return // deleted and not committed yet, or a link, of which the repository has none
	}
	content, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(to, content, 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestTheBinaryIsStaticAndReproducible(t *testing.T) {
	first := binary(t)
	again := t.TempDir()
	build(t, again)
	a, err := os.ReadFile(first)
	if err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(filepath.Join(again, "out", "coordsvc"))
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(a, b) {
		t.Error("two builds of the same sources, in different places, differ")
	}
	file, err := elf.NewFile(bytes.NewReader(a))
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range file.Progs {
		if p.Type == elf.PT_INTERP || p.Type == elf.PT_DYNAMIC {
			t.Errorf("the binary has a %s: it needs a loader, which the image does not have", p.Type)
		}
	}
	out, err := exec.CommandContext(t.Context(), first, "version").CombinedOutput()
	if err != nil || !bytes.Contains(out, []byte(version)) {
		t.Errorf("version: %s, %v", out, err)
	}
}

// What the image copies is there after the build, but for the certificates, which the base image has.
func TestWhatTheImageCopiesIsBuilt(t *testing.T) {
	name := binary(t)
	all := stages(t)
	for _, c := range all[len(all)-1].Commands {
		take, ok := c.(*instructions.CopyCommand)
		if !ok {
			continue
		}
		for _, source := range take.SourcePaths {
			if strings.HasPrefix(source, "/etc/ssl/certs/") {
				continue
			}
			if _, err := os.Stat(filepath.Join(filepath.Dir(filepath.Dir(name)), source)); err != nil ||
				take.From != all[0].Name {
				t.Errorf("%s: %v", take, err)
			}
		}
	}
}
