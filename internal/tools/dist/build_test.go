package dist

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

const (
	root = "../../.."
	// Each copy of the tree is one commit, with this tag and time.
	version = "1.2.3"
	epoch   = "1765000000"
)

// full is the long form: every platform, and nothing that the first build compiled helps the second.
var full = os.Getenv("COORDSVC_FULL") != ""

func platforms() []string {
	if full {
		return []string{"linux/amd64", "linux/arm64", "darwin/amd64", "darwin/arm64"}
	}
	return []string{"linux/amd64"}
}

// releaseName is the archive's name without its end, and the directory in it.
func releaseName(platform string) string {
	return "coordsvc_" + version + "_" + strings.ReplaceAll(platform, "/", "_")
}

var (
	once     sync.Once
	building error
	buildLog string
	built    string
)

// TestMain removes what the tests share.
func TestMain(m *testing.M) {
	code := m.Run()
	if built != "" {
		_ = os.RemoveAll(filepath.Dir(built)) // a temporary directory
	}
	os.Exit(code)
}

// release builds once for all tests, and answers the directory.
func release(t *testing.T) string {
	t.Helper()
	once.Do(func() {
		var dir string
		dir, building = os.MkdirTemp("", "coordsvc-dist-") //nolint:usetesting // it outlives the test that is first
		if building != nil {
			return
		}
		built = filepath.Join(dir, "dist")
		copyRepository(t, dir)
		buildLog, building = build(t, dir)
	})
	if building != nil {
		t.Fatalf("make dist: %v\n%s", building, buildLog)
	}
	return built
}

func build(t *testing.T, tree string, environ ...string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "make", "-C", tree, "dist")
	if !full {
		cmd.Args = append(cmd.Args, "PLATFORMS=linux-amd64")
	}
	cmd.Env = append(os.Environ(), environ...)
	text, err := cmd.CombinedOutput()
	return string(text), err
}

// copyRepository copies what is committed or may be, so that nothing that lies about makes the build succeed.
func copyRepository(t *testing.T, to string) {
	t.Helper()
	list := exec.CommandContext(t.Context(), "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	list.Dir = root
	names, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	for name := range strings.SplitSeq(strings.TrimSuffix(string(names), "\x00"), "\x00") {
		copyFile(t, filepath.Join(root, name), filepath.Join(to, name))
	}
	commit := exec.CommandContext(t.Context(), "sh", "-ec", `git init -q -b main; git add -A
		git -c user.name=test -c user.email=test@example.com commit -qm snapshot; git tag v`+version)
	commit.Dir = to
	commit.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null",
		"GIT_AUTHOR_DATE="+epoch+" +0000", "GIT_COMMITTER_DATE="+epoch+" +0000")
	if out, err := commit.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

func inCheckout(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	info, err := os.Lstat(from)
	if os.IsNotExist(err) || err == nil && info.Mode()&fs.ModeSymlink != 0 {
		return // deleted and not committed yet, or a link, of which the repository has none
	}
	if err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(to, content, info.Mode().Perm()); err != nil {
		t.Fatal(err)
	}
}

func TestTwoBuildsInDifferentPlacesAreTheSame(t *testing.T) {
	first := release(t)
	dir := t.TempDir()
	tree := filepath.Join(dir, "elsewhere", "with", "another", "length")
	copyRepository(t, tree)
	again := filepath.Join(tree, "dist")
	// What somebody else has in their environment must not get in.
	environ := []string{"TZ=Asia/Tokyo", "GOFLAGS=-race", "GOAMD64=v3", "LC_ALL=C.UTF-8", "GOOS=plan9"}
	if full {
		environ = append(environ, "GOCACHE="+filepath.Join(dir, "cache"))
	}
	if text, err := build(t, tree, environ...); err != nil {
		t.Fatalf("make dist: %v\n%s", err, text)
	}
	for _, name := range published(t, first) {
		a, b := read(t, filepath.Join(first, name)), read(t, filepath.Join(again, name))
		if !bytes.Equal(a, b) {
			t.Errorf("%s differs between two builds of the same sources, in different places", name)
		}
	}
	if a, b := published(t, first), published(t, again); !slices.Equal(a, b) {
		t.Errorf("one build wrote %v, another %v", a, b)
	}
}

func published(t *testing.T, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	names := make([]string, len(entries))
	for i, e := range entries {
		names[i] = e.Name()
	}
	return names
}

func read(t *testing.T, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return content
}
