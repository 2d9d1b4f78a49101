package dist

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// block is the nth fenced block in a language on a page under docs/.
func block(t *testing.T, page, language string, n int) string {
	t.Helper()
	text := read(t, filepath.Join(root, "docs", page))
	return string(regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllSubmatch(text, -1)[n][1])
}

// serves runs the installed program in an empty directory, and reads a page and a file that it embeds.
const serves = `
mkdir empty && cd empty
coordsvc serve --listen 127.0.0.1:0 --log-format text 2>log &
trap 'kill $!; wait' EXIT
until address=$(grep -osm1 ' listen=[0-9.:]*' log); do kill -0 $!; sleep 0.1; done
export COORDSVC_SERVER=http://${address#*=}
coordsvc heartbeat --instance-id first-worker
curl -fsS "$COORDSVC_SERVER/" | grep -c first-worker
curl -fsS -o /dev/null "$COORDSVC_SERVER/static/app.css"
`

func paste(t *testing.T, script string, environ ...string) string {
	t.Helper()
	shell := exec.CommandContext(t.Context(), "bash", "-exc", script)
	shell.Dir, shell.Env = t.TempDir(), append(os.Environ(), environ...)
	out, err := shell.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

func TestInstallFromAnArchive(t *testing.T) {
	paste(t, `cp "$DIST"/SHA256SUMS "$DIST"/*linux_amd64.tar.gz .
`+block(t, "install.md", "sh", 1)+`
ls -d $(grep -o ']([^)#]*' README.md | cut -c3-)
PATH=$PWD:$PATH`+serves, "DIST="+release(t))
}

// A replace directive, or an embedded file that Git ignores, breaks only this way of building.
func TestInstallFromAGitURL(t *testing.T) {
	release(t) // downloads and compiles the dependencies
	repo := t.TempDir()
	copyRepository(t, repo)
	out := paste(t, `
(cd "${REPO#file://}" && git init -q -b main && git add -A &&
	git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm snapshot)
# A new module cache keeps the snapshot out of the real one, which serves as the first proxy.
export GOPROXY="file://$(go env GOMODCACHE)/cache/download,$(go env GOPROXY)"
export GOMODCACHE=$PWD/modules GOBIN=$PWD/bin PATH=$PWD/bin:$PATH GOFLAGS='-trimpath -modcacherw' CGO_ENABLED=0
`+block(t, "install.md", "sh", 0)+`
coordsvc version
mkdir worker && cd worker
`+block(t, "guides/go.md", "sh", 0)+`
printenv WORKER >main.go
go build main.go`+serves, "REPO=file://"+repo, "WORKER="+block(t, "guides/go.md", "go", 0))
	if !strings.Contains(out, "\ncoordsvc v0.0.0-") {
		t.Errorf("the version names no commit:\n%s", out)
	}
}
