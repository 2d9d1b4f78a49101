//go:build e2e

package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var recordRelease = flag.Bool("record-release", false, "write the stores in testdata/released with the released program")

// The Makefile builds the program.
const releasedData, releasedProgram = "../../testdata/released/", "../../bin/released/coordsvc"

// timeless are settings under which a store does not change for ten years.
var timeless = []string{"--heartbeat-timeout", "1h", "--peer-retention", "87600h"}

func (s *service) post(want int, path string, body object) object {
	s.t.Helper()
	return s.call(want, http.MethodPost, path, body)
}

// fillStore writes records of many kinds, a compressed one among them.
func fillStore(s *service) {
	s.post(201, "/v1/webhooks", object{"url": "http://127.0.0.1:1/", "event_types": []string{"orphan.*"}})
	s.post(201, "/v1/silences", object{"instance_id": "back", "duration_seconds": 60, "reason": "maintenance"})
	many := []string{"twice"}
	for i := range 200 {
		many = append(many, fmt.Sprint("partition-", i))
	}
	s.beat("large/ü", object{"subscriptions": many, "labels": object{"zone": "a"}})
	s.beat("survivor", object{"subscriptions": []string{"twice"}})
	for _, id := range []string{"back", "gone"} {
		s.beat(id, object{"subscriptions": []string{id + "-1", id + "-2"}, "incarnation": "1"})
		s.post(202, "/v1/shutdowns", object{"instance_id": id, "intent": "preemption", "metadata": object{"node": 7}})
		s.beat(id, object{"subscriptions": []string{}, "in_flight_count": 0})
	}
	s.beat("back", object{"subscriptions": []string{"back-1", "back-2"}, "incarnation": "2"})
	s.post(201, "/v1/claims", object{"instance_id": "survivor", "subscription": "gone-1"})
	s.post(200, fmt.Sprint("/v1/plans/", s.post(201, "/v1/plans", object{})["id"], "/apply"), object{})
	s.post(201, "/v1/peers/back/directives", object{"type": "drain"})
	s.post(200, "/v1/elections/report/acquire", object{"identity": "survivor", "ttl_seconds": 3600})
}

// contents is what the API shows of a store, without the fields that follow the clock or the newest heartbeat.
func contents(s *service) map[string][]object {
	all := map[string][]object{}
	for list, fields := range map[string]string{
		"peers":                     "instance_id status subscriptions labels incarnation shutdown first_seen",
		"orphans":                   "id subscription instance_id cause state resolution opened_at",
		"claims":                    "id subscription instance_id fencing_token state ready",
		"elections":                 "name current_leader epoch state",
		"assignments":               "id target_instance_id subscriptions",
		"webhooks":                  "id url event_types",
		"events?type=peer.draining": "id timestamp data",
	} {
		for _, item := range items(s.t, s.get("/v1/"+list)) {
			kept := object{}
			for field := range strings.FieldsSeq(fields) {
				require.Contains(s.t, item, field)
				kept[field] = item[field]
			}
			all[list] = append(all[list], kept)
		}
		require.NotEmpty(s.t, all[list], list)
	}
	return all
}

func writeReleased(t *testing.T, name string, value any) {
	t.Helper()
	text, err := json.MarshalIndent(value, "", " ")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(releasedData+name, append(text, '\n'), 0o600))
}

func readReleased[T any](t *testing.T, name string) (value T) {
	t.Helper()
	text, err := os.ReadFile(releasedData + name)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &value))
	return value
}

// checkReleasedStore opens a store with this build, changes it, and opens it with the release again.
func checkReleasedStore(t *testing.T, start func(program string) *service) {
	t.Helper()
	reopen := func(s *service, program string) *service {
		before, epoch := contents(s), epochOf(s)
		s.terminate()
		s = start(program)
		require.Equal(t, before, contents(s))
		assert.Greater(t, epochOf(s), epoch)
		return s
	}
	s := reopen(start(releasedProgram), binary)
	claim, term := contents(s)["claims"][0], contents(s)["elections"][0]
	s.call(200, http.MethodDelete, fmt.Sprint("/v1/claims/", claim["id"]), nil)
	next := s.post(201, "/v1/claims", object{"instance_id": "back", "subscription": claim["subscription"]})
	assert.Greater(t, next["fencing_token"], claim["fencing_token"])
	s.post(200, "/v1/elections/report/release", object{"identity": "survivor", "epoch": term["epoch"]})
	next = s.post(200, "/v1/elections/report/acquire", object{"identity": "back", "ttl_seconds": 3600})
	assert.Greater(t, next["epoch"], term["epoch"])
	s.beat("gone", object{"incarnation": "2"}) // restarted without its subscriptions
	reopen(s, releasedProgram)
}

func TestCompatReleasedStoreInAFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	start := func(program string) *service {
		s, err := tryServeWith(t, program, nil, dir, append([]string{"--identity", "a"}, timeless...)...)
		require.NoError(t, err)
		return s
	}
	tar := func(mode string) {
		out, err := exec.CommandContext(t.Context(), "tar", mode, releasedData+"file-store.tar.gz", "-C", dir, ".").
			CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	if *recordRelease {
		s := start(releasedProgram)
		fillStore(s)
		s.terminate()
		tar("-czf")
	}
	tar("-xzf")
	checkReleasedStore(t, start)
}

func TestCompatReleasedStoreOnConsul(t *testing.T) {
	t.Parallel()
	c := newCluster(t, consulOf(t).Addr(1), timeless...)
	start := func(program string) *service {
		c.program = program
		c.replicas = []*service{c.start(0)}
		return c.replicas[c.leader()]
	}
	consul, err := api.NewClient(&api.Config{Address: c.store, HttpClient: http.DefaultClient})
	require.NoError(t, err)
	prefix := "coordsvc/" + c.name + "/store/"
	if *recordRelease {
		s := start(releasedProgram)
		fillStore(s)
		s.terminate()
		pairs, _, err := consul.KV().List(prefix, nil)
		require.NoError(t, err)
		exported := map[string][]byte{}
		for _, p := range pairs {
			exported[strings.TrimPrefix(p.Key, prefix)] = p.Value
		}
		writeReleased(t, "consul-store.json", exported)
	}
	for key, value := range readReleased[map[string][]byte](t, "consul-store.json") {
		_, _, _, err := consul.Txn().Txn(api.TxnOps{
			{KV: &api.KVTxnOp{Verb: api.KVSet, Key: prefix + key, Value: value}},
		}, nil)
		require.NoError(t, err)
	}
	checkReleasedStore(t, start)
}

func TestCompatElectionStaysInTheDefaultGroupUntilItIsFree(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s, err := tryServeWith(t, releasedProgram, nil, dir)
	require.NoError(t, err)
	acquire := func(identity string, ttl int) object {
		return s.post(200, "/v1/elections/e/acquire", object{"group": "g", "identity": identity, "ttl_seconds": ttl})
	}
	term := object{"group": "g", "identity": "holder", "epoch": acquire("holder", 600)["epoch"]}
	s.terminate()
	s = serve(t, dir)
	assert.Equal(t, term["epoch"], acquire("holder", 900)["epoch"])
	assert.Equal(t, "holder", acquire("rival", 600)["current_leader"])
	for _, call := range []string{"renew", "release", "release"} {
		assert.Equal(t, "default", s.post(200, "/v1/elections/e/"+call, term)["group"])
	}
	next := acquire("rival", 600)
	assert.Equal(t, []any{"g", true}, []any{next["group"], next["is_leader"]})
	assert.Greater(t, next["epoch"], term["epoch"])
}
