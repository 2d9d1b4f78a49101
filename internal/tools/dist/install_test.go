package dist

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// block is the nth fenced block in a language on a page.
func block(t *testing.T, page, language string, n int) string {
	t.Helper()
	text := read(t, filepath.Join(root, page))
	return string(regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllSubmatch(text, -1)[n][1])
}

const endsItsJobs = "trap 'kill $(jobs -p) || :; wait' EXIT\n"

// paste runs a script in an empty directory outside the checkout. Its background jobs end with it.
func paste(t *testing.T, script string, environ ...string) string {
	t.Helper()
	environ = append(environ, "DIST="+release(t))
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-exc", endsItsJobs+script)
	shell.Dir, shell.Env = t.TempDir(), append(os.Environ(), environ...)
	shell.WaitDelay = time.Second
	out, err := shell.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

// pasteOnEachLinux is paste for a script that names amd64. It runs the arm64 artefacts with QEMU. The agent starts its
// own program, so the kernel must know the emulator. Since Linux 6.7, a user namespace can keep that to itself.
func pasteOnEachLinux(t *testing.T, script string, environ ...string) {
	t.Helper()
	t.Run("amd64", func(t *testing.T) { paste(t, script, environ...) })
	if !full {
		return
	}
	const emulate = `mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
grep -v '^#' /usr/lib/binfmt.d/qemu-aarch64.conf >/proc/sys/fs/binfmt_misc/register
`
	t.Run("arm64", func(t *testing.T) {
		inside := "SCRIPT=" + endsItsJobs + emulate + strings.ReplaceAll(script, "amd64", "arm64")
		paste(t, `unshare --map-root-user --mount bash -exc "$SCRIPT"`, append(environ, inside)...)
	})
}

const (
	installPage = "docs/run/install.md"
	serves      = `
coordsvc serve --listen 127.0.0.1:0 --log-format text 2>log &
until address=$(grep -osm1 ' listen=[0-9.:]*' log); do kill -0 $!; sleep 0.1; done
export COORDSVC_SERVER=http://${address#*=}
`
)

// quickStart is the README's, with the program on the path. It also reads the files that the program embeds.
func quickStart(t *testing.T) string {
	t.Helper()
	agents := regexp.MustCompile(`(?m)^coordsvc agent .*`).FindAllString(string(read(t, filepath.Join(root, "README.md"))), -1)
	return "\nmkdir empty && cd empty" + serves + strings.Join(agents, "\n") + `
until coordsvc workload show shop | grep 'running *worker-1'; do kill -0 $one; sleep 1; done
kill -9 $one
until [ $(coordsvc workload show shop | grep -c 'running *worker-2') = 4 ]; do kill -0 $two; sleep 1; done
for path in groups/shop static/app.css docs/runbooks.md; do curl -fsS -o /dev/null "$COORDSVC_SERVER/$path"; done
kill $two; wait $two
`
}

func TestInstallFromAnArchive(t *testing.T) {
	pasteOnEachLinux(t, `cp "$DIST"/SHA256SUMS "$DIST"/*linux_amd64.tar.gz .
`+block(t, installPage, "bash", 1)+`
ls -d $(grep -o ']([^)#]*' README.md | cut -c3-)
"$HELM" template coordsvc deploy/helm/coordsvc --set store=embedded >rendered
grep 'chart: "coordsvc-`+version+`"' rendered
grep 'image: .*:`+version+`' rendered`+quickStart(t), "HELM="+inCheckout(t, "bin/kubernetes-tools/bin/helm"))
}

// Both install below a directory, so that the machine stays as it is.
func TestInstallFromASystemPackage(t *testing.T) {
	commands := strings.Split(block(t, installPage, "bash", 0), "\n")
	for i, c := range []struct{ tool, flags, query, remove string }{
		{"dpkg", `--root "$to" --log /dev/null --force-not-root --force-script-chrootless --force-bad-path --force-architecture`, "-s", "-r"},
		{"rpm", `--dbpath "$to/db" $([ $1 = -q ] || echo --nodeps --noscripts) $([ $1 != -U ] || echo --ignorearch --badreloc --relocate /="$to")`, "-q", "-e"},
	} {
		t.Run(c.tool, func(t *testing.T) {
			pasteOnEachLinux(t, `cp "$DIST"/*linux_amd64.{deb,rpm} .
to=$PWD/root; mkdir -p "$to/var/lib/dpkg"
`+c.tool+`() { command `+c.tool+` `+c.flags+` "$@"; }
`+commands[i]+`
`+c.tool+` `+c.query+` coordsvc | grep -F `+version+`
grep -x 'ExecStart=/usr/bin/coordsvc serve' "$to/usr/lib/systemd/system/coordsvc.service"
[ "$(stat -c %a "$to/etc/coordsvc/coordsvc.env")" = 600 ]
ls "$to"/usr/share/{man/man1/coordsvc.1,bash-completion/completions/coordsvc,coordsvc/THIRD_PARTY_NOTICES}
PATH=$to/usr/bin:$PATH`+quickStart(t)+c.tool+` `+c.remove+` coordsvc
[ ! -e "$to/usr/bin/coordsvc" ]`)
		})
	}
}

// steps runs the first program of a language's page, until it has counted on from a checkpoint.
func steps(t *testing.T, page string) string {
	t.Helper()
	return serves + block(t, page, "sh", 0) + `
until coordsvc workload checkpoint feeds feed-3 | grep ' [2-9]$'; do kill -0 $!; sleep 1; done
kill $!; wait $! || :
`
}

func TestInstallEachLanguagesPackage(t *testing.T) {
	for name, c := range map[string]struct{ fence, file, before, version string }{
		"python":     {"python", "worker.py", "python3 -m venv venv; . venv/bin/activate", "pip show coordsvc"},
		"typescript": {"js", "worker.mjs", "export npm_config_audit=false", "npm ls"},
		"java":       {"java", "Feeds.java", "", `jar xf "$CLASSPATH" META-INF && cat META-INF/maven/*/*/pom.properties`},
	} {
		t.Run(name, func(t *testing.T) {
			page := "clients/" + name + "/README.md"
			paste(t, `cp "$DIST"/coordsvc-* .; printenv WORKER >`+c.file+"\n"+c.before+"\n"+block(t, page, "bash", 0)+
				c.version+" | grep -F "+version+steps(t, page),
				"WORKER="+block(t, page, c.fence, 0), "PATH="+filepath.Dir(program(t))+":"+os.Getenv("PATH"))
		})
	}
}

func TestLinksOfThePackagesReadmesLeadToTheServicesManual(t *testing.T) {
	paste(t, `python3 -m zipfile -e "$DIST"/*.whl .; tar -xzf "$DIST"/*.tgz`+serves+`
links=$(grep -oh ']([^)#][^)]*' ./*.dist-info/METADATA package/README.md | cut -c3-)
for link in $links; do
	[[ $link == https://* ]] || curl -fsS -o /dev/null "$COORDSVC_SERVER/${link#http://127.0.0.1:8080/}"
done
`, "PATH="+filepath.Dir(program(t))+":"+os.Getenv("PATH"))
}

// A replace directive, or an embedded file that Git ignores, breaks only this way of building.
func TestInstallFromAGitURL(t *testing.T) {
	const page = "docs/workers/go.md"
	repo := t.TempDir()
	copyRepository(t, repo)
	out := paste(t, `
# A new module cache keeps the snapshot out of the real one, which serves as the first proxy.
export GOPROXY="file://$(go env GOMODCACHE)/cache/download,$(go env GOPROXY)"
export GOMODCACHE=$PWD/modules GOBIN=$PWD/bin PATH=$PWD/bin:$PATH GOFLAGS="$GOFLAGS -modcacherw" CGO_ENABLED=0
`+block(t, installPage, "bash", 2)+`
coordsvc version
mkdir worker && cd worker
printenv WORKER >main.go
`+block(t, page, "bash", 0)+steps(t, page)+quickStart(t), "REPO=file://"+repo, "WORKER="+block(t, page, "go", 0))
	if !strings.Contains(out, "\ncoordsvc v"+version) {
		t.Errorf("the version is not the tag:\n%s", out)
	}
}
