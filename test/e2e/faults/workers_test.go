//go:build clients

package faults

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/program"
)

// programs are built once for all worlds of a test.
type programs struct {
	coordsvc, goWorker, python, classes string
	// env lets Python and Node find our packages.
	env []string
}

func buildPrograms(t *testing.T) *programs {
	t.Helper()
	dir := t.TempDir()
	p := &programs{
		coordsvc: program.Current(t), goWorker: filepath.Join(dir, "goworker"), python: program.Python(t),
		classes: dir, env: []string{"PYTHONPATH=" + program.Path(t, "clients/python/src")},
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-o", p.goWorker, "./testdata/goworker")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	program.Need(t, "javac")
	build = exec.CommandContext(t.Context(), "bash", "-c", program.Javac+`"$ROOT"/test/e2e/faults/testdata/Faults.java`)
	build.Dir = p.classes
	build.Env = append(os.Environ(), "ROOT="+program.Path(t, "."))
	out, err = build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	compiled := program.TypeScriptPackage(t, program.Path(t, "clients/typescript"))
	p.env = append(p.env, "FAULTS_PACKAGE="+filepath.Join(compiled, "built", "src", "index.js"))
	return p
}

// route is how a worker reaches the service.
type route string

const (
	// throughList is a list of the replicas' URLs, with a proxy before each.
	throughList route = "list"
	// direct is that list without proxies. Only such a worker has a lifeline.
	direct         route = "direct"
	throughHAProxy route = "haproxy"
)

var routes = []route{throughList, direct, throughHAProxy}

// slot is a place for one worker. It keeps its language and its route to the service over restarts.
type slot struct {
	*process

	w                     *world
	name, group, language string
	urls                  []string
	// links carry its connections: one to each replica, one to HAProxy, or none on the direct route.
	links []*loopback.Proxy
	// generation is part of the instance id, and version the worker's label.
	generation, version int
}

func (w *world) newSlot(group string, index int, r route, rng *rand.Rand) *slot {
	s := &slot{w: w, group: group, language: w.languages[index]}
	targets := []string{strings.TrimPrefix(w.balancer, w.url(""))}
	if r != throughHAProxy {
		targets = nil
		for _, i := range rng.Perm(len(w.replicas)) {
			targets = append(targets, w.replicas[i].addr)
		}
	}
	for _, target := range targets {
		if r != direct {
			link := loopback.NewProxy(w.t, target)
			s.links = append(s.links, link)
			target = link.Addr()
		}
		s.urls = append(s.urls, w.url(target))
	}
	s.name = fmt.Sprintf("%s-%d-%s-%s", group, index, s.language, r)
	return s
}

// startNew starts a process with a new instance id.
func (s *slot) startNew() {
	s.generation++
	s.startAgain()
}

// startAgain starts a process with the slot's last instance id.
func (s *slot) startAgain() {
	p := s.w.programs
	id := fmt.Sprintf("%s-%d", s.name, s.generation)
	version := fmt.Sprint("v", s.version)
	env := append([]string{"COORDSVC_SERVER=" + strings.Join(s.urls, ","), "FAULTS_DEFECT=" + s.w.defect}, p.env...)
	if s.w.cert != nil {
		env = append(env, "COORDSVC_TLS_CA_FILE="+s.w.cert.File)
	}
	mode := []string{"--each", offered, "--", p.goWorker, "{subscription}"}
	switch s.group {
	case election:
		mode = []string{"--elect", "chief", "--", p.goWorker, "chief"}
	case stepping:
		mode = []string{"--each", offered, "--every", "1s", "--", "sh", "testdata/step.sh", "{subscription}"}
	}
	commands := map[string][]string{
		"go":     {p.goWorker, s.group, id, version},
		"python": {p.python, "-B", "testdata/worker.py", s.group, id, version},
		"node":   {"node", "testdata/worker.mjs", s.group, id, version},
		"java":   program.Java("-cp", p.classes, "Faults", s.group, id, version),
		"agent": append([]string{
			p.coordsvc, "agent", "--group", s.group, "--instance-id", id, "--label", "version=" + version,
		}, mode...),
	}
	s.process = s.w.launch(id, s.group, env, commands[s.language]...)
}

// awaitJoin waits until the service knows the slot's process.
func (s *slot) awaitJoin() {
	s.w.must("GET", "/v1/peers/"+s.id+"?group="+s.group, nil, nil)
}
