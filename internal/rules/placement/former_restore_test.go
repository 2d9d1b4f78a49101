package placement

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestKeepReplaced(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_800_000_000, 0)
	// store has one checkpoint. Its token is also its time, and the store has issued no token below first.
	store := func(first, token int64, value, rewoundFrom string) map[string][]byte {
		d := &state.Draft{State: state.New()}
		d.Open(now.Add(-time.Minute))
		c := state.Checkpoint{Group: "g", Subscription: "s", Token: uint64(token), SavedAt: time.Unix(token, 0)}
		c.Value = value
		d.PutCheckpoint(state.Name("g", "s"), &c)
		if rewoundFrom != "" {
			f := &state.FormerCheckpoint{Group: "g", Subscription: "s", Cause: model.LostByRestore, Token: 15}
			f.Value = rewoundFrom
			archiveCheckpoint(d, f)
			scheduleRewoundAlarm(d, f)
		}
		records := d.Close()
		require.NoError(t, state.AddGap(records, state.SkippedRange{LastSkipped: uint64(first) - 1}, false))
		records["secret/checkpoint/g/damaged"] = []byte("{")
		return records
	}
	for name, c := range map[string]struct {
		replaced         map[string][]byte
		offered, earlier string
	}{
		"unchanged":                       {store(2, 20, "1005", ""), "", ""},
		"further on":                      {store(2, 20, "1031", ""), "1031", ""},
		"counting down":                   {store(2, 20, "900", ""), "900", ""},
		"older than the backup":           {store(2, 5, "900", ""), "", "900"},
		"an empty disk with new workers":  {store(20, 20, "27", ""), "", "27"},
		"an empty disk with living ones":  {store(20, 20, "27", "1031"), "1031", "27"},
		"a handler that began at the end": {store(20, 20, "9000", "1031"), "1031", "9000"},
	} {
		records := c.replaced
		for range 2 { // a repeated restore loses nothing
			backup := store(2, 10, "1005", "")
			maps.Copy(backup, KeepReplaced(backup, records, now))
			records = backup
			s := state.ReadCheckpoints(records)
			values := map[bool][]string{}
			for f := range s.AllFormerCheckpoints() {
				values[f.Earlier] = append(values[f.Earlier], f.Value)
			}
			assert.Equal(t, c.offered, strings.Join(values[false], " "), name)
			assert.Equal(t, c.earlier, strings.Join(values[true], " "), name)
			assert.Equal(t, c.offered != "", s.CheckpointAlarms.Len() == 1, name)
			assert.Equal(t, "1005", s.Checkpoints.LookUp("g", "s").Value, name)
		}
	}
}
