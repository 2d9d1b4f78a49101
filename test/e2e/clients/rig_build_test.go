//go:build clients

package clients_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// preparation is a script that generates or compiles a client. It runs once, in an empty directory, with ROOT set to
// the checkout.
type preparation struct {
	script string

	once sync.Once
	dir  string
	err  error
}

var (
	generatedPython = &preparation{script: `
		cp "$ROOT"/test/e2e/clients/python/*.py .
		ln -s "$ROOT"/bin/generators/python/* .
		java -XX:TieredStopAtLevel=1 -jar openapi_generator_cli/openapi-generator.jar generate -g python \
			--package-name coordsvc_client -i "$ROOT/openapi.yaml" -o .`}
	generatedTypeScript = &preparation{script: `
		cp "$ROOT"/test/e2e/clients/typescript/* "$ROOT"/deploy/examples/typescript/* .
		ln -s "$ROOT/bin/generators/typescript/node_modules" .
		npx openapi-typescript "$ROOT/openapi.yaml" --default-non-nullable false --output coordsvc.d.ts
		npx tsc`}
	typeScriptPackage = &preparation{script: `
		cp -R "$ROOT"/clients/typescript/{src,test,package.json,package-lock.json,tsconfig*.json,README.md} .
		ln -s "$ROOT/bin/node/node_modules" .
		npm run pretest`}
	// The stories start about fifty JVMs. Each maps an archive of its classes, and so needs a third less time.
	javaPackage = &preparation{script: `
		for class in Feeds Balances; do
			awk -v RS='\x60\x60\x60' "/\nclass $class /" "$ROOT"/{clients/java/README,docs/integrate/frameworks}.md |
				sed 1d >$class.java
		done
		` + program.Javac + `*.java "$ROOT"/test/e2e/clients/testdata/stories/Stories.java
		jar cf programs.jar *.class io
		` + strings.Join(program.Java(), " ") + ` -XX:ArchiveClassesAtExit=classes.jsa -cp "$PWD/programs.jar" Stories exits`}
	goWorker = &preparation{script: `
		go -C "$ROOT" build -buildvcs=false -o "$PWD/worker" ./test/e2e/clients/testdata/goworker
		go -C "$ROOT" build -buildvcs=false -o "$PWD/stories" ./test/e2e/clients/testdata/stories/goworker
		go -C "$ROOT" build -buildvcs=false -o "$PWD/projection" ./deploy/examples/projection`}
)

// prepared is the directory above those of the preparations.
var prepared string

func TestMain(m *testing.M) {
	var err error
	if prepared, err = os.MkdirTemp("", "coordsvc-clients"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(prepared) //nolint:errcheck // a temporary directory
	m.Run()
}

func (p *preparation) run() {
	p.once.Do(func() { p.dir, p.err = runScript(p.script) })
}

func runScript(script string) (dir string, err error) {
	checkout, err := program.Root()
	if err != nil {
		return "", err
	}
	if dir, err = os.MkdirTemp(prepared, ""); err != nil {
		return "", err
	}
	shell := exec.Command("bash", "-euc", script) //nolint:noctx // belongs to no test; the package's timeout ends it
	shell.Dir = dir
	shell.Env = append(os.Environ(), "ROOT="+checkout)
	if out, err := shell.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%s\n%w\n%s", script, err, out)
	}
	return dir, nil
}

// path returns the absolute path of a file that the script made.
func (p *preparation) path(t *testing.T, name string) string {
	t.Helper()
	p.run()
	require.NoError(t, p.err)
	return filepath.Join(p.dir, name)
}
