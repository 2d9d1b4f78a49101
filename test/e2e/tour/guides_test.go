//go:build e2e

package tour_test

import (
	"context"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/test/program"
)

// blocks are the fenced blocks of a guide in one language.
func blocks(t *testing.T, guide, language string) []string {
	t.Helper()
	var found []string
	for _, m := range regexp.MustCompile("(?s)\n```"+language+"\n(.*?)```").FindAllStringSubmatch(page(t, guide), -1) {
		found = append(found, m[1])
	}
	if len(found) == 0 {
		t.Fatalf("%s has no block of %s", guide, language)
	}
	return found
}

// python runs a script.
func python(t *testing.T, script string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, program.Need(t, "python3"), "-")
	cmd.Stdin = strings.NewReader(script)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s\n%s", err, script, out)
	}
}

func TestTheGuideToElectionsWorksAsPasted(t *testing.T) {
	t.Parallel()
	address := serve(t, program.Current(t))
	script := strings.Join(blocks(t, "docs/integrate/elections.md", "sh"), "")
	script = strings.ReplaceAll(script, `"ttl_seconds": 3`, `"ttl_seconds": 20`) // the lease must outlast two calls
	out := paste(t, address, strings.ReplaceAll(script, documented, address))
	inOrder(t, out, []string{
		`"is_leader":true`, `"is_leader":false`, // the first attempts
		`"is_leader":true`,            // the renewal
		`"state":"expired"`,           // what the other waited for
		`"is_leader":true`,            // the next term
		"urn:coordsvc:problem:not-ho", // the first holder comes back
		`"state":"released"`, `"state":"released"`,
		`"total":1`,
	})
	onlyProblem(t, out, "not-holder")
}

// The holder of the guide leads while it renews, by its own clock; another one of the same kind follows it.
func TestTheHolderOfTheGuideKeepsTheRule(t *testing.T) {
	t.Parallel()
	address := serve(t, program.Current(t))
	holder := strings.ReplaceAll(page(t, "deploy/examples/python/election.py"), documented, address)
	python(t, holder+`
a, b, first = Election("e", "a/1", 600), Election("e", "b/1", 600), None
assert not a.leads()
for _ in range(4):
    a.campaign()
    b.campaign()
    first = first or a.epoch
    assert a.leads() and not b.leads() and a.epoch == first
a.ttl = 2
a.campaign()
while not b.leads():
    time.sleep(0.01)
    b.campaign()
assert not a.leads(), "two lead"
a.ttl = 600
assert b.epoch > first
a.campaign()
assert not a.leads()
second = b.epoch
b.resign()
assert not b.leads()
a.campaign()
assert a.leads() and a.epoch > second
SERVER = "http://127.0.0.1:1"
a.campaign()
assert a.leads(), "no answer costs nothing until the deadline"
`)
}

// Each piece of JSON that the walk with curl quotes must be in the output of the block above it.
func TestTheGuideToTakeOversWorksAsPasted(t *testing.T) {
	t.Parallel()
	const mark = "end-of-block"
	address := serve(t, program.Current(t), "--heartbeat-timeout=15s") // the guide waits for the default
	script := strings.Join(blocks(t, "docs/integrate/claims.md", "sh"), "echo "+mark+"\n")
	out := paste(t, address, strings.ReplaceAll(script, documented, address))
	outputs, quoted := strings.Split(out, mark), 0
	for i, step := range strings.Split(page(t, "docs/integrate/claims.md"), "```sh")[1:] {
		step, _, _ = strings.Cut(step, "\n## ")
		for _, m := range regexp.MustCompile("`(\"[^`]+)`").FindAllStringSubmatch(step, -1) {
			assert.Contains(t, outputs[i], m[1])
			quoted++
		}
	}
	assert.Greater(t, quoted, 8)
	inOrder(t, out, []string{
		`"status":"draining"`,
		`"reason":"it runs the fewest subscriptions of all: 1"`, `"target_instance_id":"worker-3"`,
		`"strategy":"least_loaded"`,
		`"applied_at":"20`,
		`"source_instance_id":"coordsvc-plan"`,
	})
	onlyProblem(t, out, "claim-held")
}

// The guide's SQL lets larger and equal tokens through, and tells smaller ones by touching no row.
func TestTheFenceOfTheGuideRefusesOldTokens(t *testing.T) {
	t.Parallel()
	statements := blocks(t, "docs/workers/fencing.md", "sql")
	if len(statements) != 2 {
		t.Fatalf("the guide has %d blocks of SQL, want the table and the statement", len(statements))
	}
	python(t, `
import sqlite3
table, fence = """`+statements[0]+`""", """`+statements[1]+`"""
db = sqlite3.connect(":memory:")
db.execute(table)
def passes(token, subscription="s"):
    return db.execute(fence, {"work_group": "g", "subscription": subscription, "token": token}).rowcount
assert passes(0) == 1, "an owner that never claimed"
assert passes(1) == 1 and passes(1) == 1, "a holder, again and again"
assert passes(0) == 0, "the owner was replaced"
assert passes(7) == 1 and passes(6) == 0 and passes(7) == 1
assert passes(1, "another") == 1, "each subscription has tokens of its own"
assert db.execute("SELECT token FROM fences WHERE subscription = 's'").fetchone() == (7,)
`)
}

func TestTheExampleOfClaimsLeadsAndDrains(t *testing.T) {
	t.Parallel()
	address := serve(t, program.Current(t))
	worker := filepath.Join(t.TempDir(), "worker")
	out := paste(t, address, `
go build -buildvcs=false -ldflags=-s -o `+worker+` `+root+`/deploy/examples/claims || exit
export COORDSVC_SERVER=http://`+address+` HOSTNAME=worker-1
status() { curl -sS "http://`+address+`/v1/peers/worker-1?group=orders" | grep -o '"status":"[a-z]*"'; }
until_it_is() { for _ in $(seq 600); do status | grep -q "$1" && break; sleep 0.1; done; status; }
`+worker+` & worker=$!
until_it_is healthy
kill -TERM $worker
wait $worker && echo "exit code 0"
until_it_is terminated
`)
	inOrder(t, out, []string{`"status":"healthy"`, "exit code 0", `"status":"terminated"`})
	for _, want := range []string{"lead under the epoch ", "finish, for graceful"} {
		if !strings.Contains(out, want) {
			t.Errorf("no %q in\n%s", want, out)
		}
	}
}
