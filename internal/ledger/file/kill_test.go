package file

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

// writesOf returns the writes of the entry at a position in an endless sequence. A fold of them spans several entries.
func writesOf(position int) map[string][]byte {
	random := rand.New(rand.NewPCG(uint64(position), 0))
	writes := map[string][]byte{"position": []byte(strconv.Itoa(position))}
	for range 40 {
		key := strconv.Itoa(random.IntN(300))
		writes[key] = bytes.Repeat([]byte{byte(position)}, random.IntN(5)*8000)
		if random.IntN(5) == 0 {
			writes[key] = nil
		}
	}
	return writes
}

func positionIn(records map[string][]byte) int {
	position, _ := strconv.Atoi(string(records["position"])) // a new store is at 0
	return position
}

// appendUntilKilled prints the position of each stored entry, and whether the next one folds.
func appendUntilKilled(t *testing.T, dir string) {
	t.Helper()
	s := open(t, dir)
	records, number, err := s.Load(t.Context(), "1")
	require.NoError(t, err)
	for position := positionIn(records) + 1; err == nil; position++ {
		number++
		require.NoError(t, s.Append(t.Context(), "1", ledger.Entry{Number: number, Writes: writesOf(position)}))
		_, err = fmt.Fprintln(os.Stdout, position, s.backlog.foldsUpTo > 0 || s.backlog.isFoldDue())
	}
}

// killInAFold runs appendUntilKilled in another process, and returns the last position that it has printed.
func killInAFold(t *testing.T, dir string) (stored int) {
	t.Helper()
	writer := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$") //nolint:gosec // this binary
	writer.Env = append(os.Environ(), "COORDSVC_WRITES_TO="+dir)
	out, err := writer.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, writer.Start())
	for lines := bufio.NewScanner(out); lines.Scan(); {
		var folds bool
		_, err := fmt.Sscan(lines.Text(), &stored, &folds)
		require.NoError(t, err, lines.Text())
		if folds && rand.N(2) == 0 {
			time.Sleep(rand.N(10 * time.Millisecond))
			require.NoError(t, writer.Process.Kill())
		}
	}
	require.ErrorContains(t, writer.Wait(), "killed")
	return stored
}

// `make crash` sets COORDSVC_KILLS.
func TestAppend_AKillInAFoldLosesNothing(t *testing.T) {
	t.Parallel()
	if dir := os.Getenv("COORDSVC_WRITES_TO"); dir != "" {
		appendUntilKilled(t, dir)
		return
	}
	kills, err := strconv.Atoi(cmp.Or(os.Getenv("COORDSVC_KILLS"), "4"))
	require.NoError(t, err)
	dir, want := t.TempDir(), map[string][]byte{}
	for range kills {
		stored := killInAFold(t, dir)
		s, err := Open(t.Context(), Options{Dir: dir})
		require.NoError(t, err)
		found, _, err := s.Load(t.Context(), "2")
		require.NoError(t, err)
		require.GreaterOrEqual(t, positionIn(found), stored)
		for positionIn(want) < positionIn(found) {
			for key, value := range writesOf(positionIn(want) + 1) {
				want[key] = value
				if value == nil {
					delete(want, key)
				}
			}
		}
		require.True(t, assert.ObjectsAreEqual(want, found), "the records differ at %d", positionIn(found))
		if rand.N(4) > 0 {
			s.backlog = backlog{} // so that Close leaves the log, and the next writer inherits it
		}
		require.NoError(t, s.Close())
	}
}
