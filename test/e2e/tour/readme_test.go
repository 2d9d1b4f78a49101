//go:build e2e

package tour_test

import (
	"testing"

	"github.com/coordsvc/coordsvc/test/program"
)

// The README's two terminals are background jobs here. The clone comes from a commit of the working tree.
func TestReadmeBuildsAndStartsFromAClone(t *testing.T) {
	t.Parallel()
	program.Need(t, "git")
	out := paste(t, "", `
set -e
trap 'tail -n 40 "$dir"/*.log; trap "" TERM; kill 0; wait' EXIT
await() { until grep -qs "$1" "$dir/$2"; do kill -0 $!; sleep 0.1; done; }
unset MAKEFLAGS MAKELEVEL
dir=`+t.TempDir()+`
REPO=$dir/origin
git init -q -b main "$REPO"
git -C `+root+` --git-dir "$REPO/.git" --work-tree . add -A
git -C "$REPO" -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm snapshot
cd "$dir"
export COORDSVC_LISTEN=127.0.0.1:0 COORDSVC_LOG_FORMAT=text COORDSVC_HEARTBEAT_TIMEOUT=20s
(`+blocks(t, "README.md", "bash")[0]+`) >run.log 2>&1 &
await ' listen=127' run.log
COORDSVC_LISTEN=$(grep -o ' listen=[0-9.:]*' run.log | head -1 | cut -d= -f2)
COORDSVC_SERVER=http://$COORDSVC_LISTEN
cd coordsvc
make demo >../demo.log 2>&1 &
await 'heartbeat timeout' demo.log
cat ../demo.log
`)
	inOrder(t, out, []string{"joining the service", "heartbeat timeout 20s"})
}
