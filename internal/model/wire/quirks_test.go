package wire

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestDecodeHeartbeat_ReadsAHabitLikeTheContractsForm(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ sent, means string }{
		{`{"labels":[],"cannot":[ ],"work":[]}`, `{}`},
		{`{"work":{"a":[]}}`, `{"work":{"a":{}}}`},
		{`{"instance_id":7,"incarnation":1798980000.10,"group":3}`, `{"instance_id":"7","incarnation":"1798980000.10","group":"3"}`},
		{`{"labels":{"version":12e4567,"canary":true,"zone":null}}`, `{"labels":{"version":"12e4567","canary":"true"}}`},
		{`{"subscriptions":[0,"a",0],"pending":[]}`, `{"subscriptions":["0","a"],"pending":[]}`},
		{`{"subscriptions":{"0":"a","2":"b"}}`, `{"subscriptions":["a","b"]}`},
		{`{"timestamp":"2027-01-03 12:43:05 +0100"}`, `{"timestamp":"2027-01-03T12:43:05+01:00"}`},
		{`{"timestamp":"2027-01-03 12:43:05 UTC"}`, `{"timestamp":"2027-01-03T12:43:05Z"}`},
		{`{"timestamp":"2027-01-03T12:43:05.5+01:00[Europe/Berlin]"}`, `{"timestamp":"2027-01-03T12:43:05.5+01:00"}`},
		{`{"subscriptions":"a","can_serve":3}`, `{"subscriptions":["a"],"can_serve":["3"]}`},
		{
			`{"checkpoints":[{"subscription":5,"json":"[]"}],"work":{"a":null},"other":[]}`,
			`{"checkpoints":[{"subscription":"5","json":"[]"}],"work":{"a":null}}`,
		},
	} {
		var got, want model.Heartbeat
		require.NoError(t, DecodeHeartbeat([]byte(c.sent), &got), c.sent)
		require.NoError(t, DecodeHeartbeat([]byte(c.means), &want), c.means)
		assert.Equal(t, want, got, c.sent)
	}
}

func TestDecodeHeartbeat_NamesTheChangeToMake(t *testing.T) {
	t.Parallel()
	for sent, remedy := range map[string]string{
		`{"subscriptions":"a,b"}`:             `as in ["a", "b"]`,
		`{"subscriptions":"a b"}`:             `as in ["a", "b"]`,
		`{"subscriptions":""}`:                `as in ["a", "b"]`,
		`{"subscriptions":{"a":"b"}}`:         "must be an array of strings, not an object",
		`{"subscriptions":{"3":true}}`:        "must be an array of strings, not an object",
		`{"subscriptions":{}}`:                "spread a Set",
		`{"InstanceId":"a"}`:                  "did you mean instance_id?",
		`{"labels":["a"]}`:                    "must be an object, not an array",
		`{"labels":{"a":1,"a":2}}`:            "duplicate key",
		`{"in_flight_count":"3"}`:             "without quotes",
		`{"is_leader":"true"}`:                "without quotes",
		`{"unanswered_seconds":"00:00:30"}`:   "as in 30",
		`{"timestamp":1798980000}`:            timestampExample,
		`{"timestamp":{"date":"2027-01-03"}}`: timestampExample,
		`"{\"instance_id\":\"a\"}"`:           "encode it only once",
		`[{"instance_id":"a"}]`:               "/v1/heartbeats/batch",
		`[object Object]`:                     "JSON.stringify",
		`instance_id=a&group=b`:               "is a form",
		"--boundary\r\nContent-Disposition":   "is a form",
		`'{instance_id:a}'`:                   "curl -d @file",
		`{'instance_id': 'a'}`:                "JSON library",
		`{"instance_id"=>"a"}`:                "JSON library",
		`{"in_flight_count": }`:               "jq",
		"{\"instance_id\":\"m\xfcnchen\"}":    "send the body in UTF-8",
	} {
		assert.ErrorContains(t, DecodeHeartbeat([]byte(sent), new(model.Heartbeat)), remedy, sent)
	}
}

func TestDecodeHeartbeat_WarnsOfAVersionThatIsNoLabel(t *testing.T) {
	t.Parallel()
	for sent, want := range map[string][]string{
		`{"instance_id":"a","version":"v2"}`:                    {versionBesideLabels},
		`{"instance_id":"a","version":2,"labels":{"zone":"a"}}`: {versionBesideLabels},
		`{"version":"v2","labels":{"version":"v2"}}`:            nil,
		`{"version":null}`: nil,
	} {
		var hb model.Heartbeat
		require.NoError(t, DecodeHeartbeat([]byte(sent), &hb))
		assert.Equal(t, want, hb.Typos, sent)
	}
}
