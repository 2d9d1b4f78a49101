package state

import (
	"errors"
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDraft_KeepsUnknownFieldsWhileTheirObjectExists(t *testing.T) {
	t.Parallel()
	const stored = `{"group": "g", "id": "a", "status": "healthy", "big": 9007199254740993, "zone": {"name": "z"},
		"cordon": {"reason": "r", "until": "later"},
		"drops": [{"subscription": "s", "why": 1}, {"subscription": "t", "why": 2}]}`
	d := Draft{State: New()}
	require.NoError(t, d.Load(map[string][]byte{"peer/g/a": []byte(stored)}))
	name := Name("g", "a")
	write := func(change func(*Peer)) string {
		d.Open(time.Now())
		p := *d.Peers.Get(name)
		change(&p)
		d.PutPeer(&p)
		return string(d.Close()["peer/g/a"])
	}

	written := write(func(p *Peer) { p.Incarnation, p.Drops = "2", p.Drops[1:] })
	for _, part := range []string{
		`"incarnation":"2"`, `"big":9007199254740993`, `"zone":{"name":"z"}`, `"until":"later"`,
		`"drops":[{"subscription":"t","why":2}]`,
	} {
		assert.Contains(t, written, part)
	}
	assert.Equal(t, written, string(maps.Collect(d.View().Records())["peer/g/a"]), "a backup has them")

	d.Open(time.Now())
	require.Error(t, d.Try(func(d *Draft) error { d.ForgetPeer(name); return errors.New("refused") }))
	assert.Contains(t, write(func(p *Peer) { p.Cordon = nil }), `"zone"`)
	assert.NotContains(t, write(func(p *Peer) { p.Cordon = &Cordon{} }), "until", "this is another cordon")

	d.Open(time.Now())
	d.ForgetPeer(name)
	d.PutPeer(&Peer{Group: "g", ID: "a"})
	assert.NotContains(t, string(d.Close()["peer/g/a"]), "zone", "this is another peer")
}

func TestLoad_DropsRetiredFieldsAndKeepsOtherUnknownOnes(t *testing.T) {
	t.Parallel()
	const key = "secret/placement/g/s"
	const run = `{"at": "2026-01-02T03:04:05Z", "convicts": true, "position": 7, "colour": "red"}`
	s := New()
	require.NoError(t, s.Load(map[string][]byte{key: []byte(`{"group": "g", "subscription": "s", "first_failing": "v2",
		"position_hint": 1, "bad_runs": [` + run + `], "losses": [{"at": "2026-01-02T03:04:05Z"}]}`)}))
	written := string(maps.Collect(s.Records())[key])
	assert.NotRegexp(t, `first_failing|convicts|"position"|losses`, written)
	assert.Regexp(t, `"colour":"red".*"position_hint":1`, written)
}
