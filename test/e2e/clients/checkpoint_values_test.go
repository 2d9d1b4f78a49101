//go:build clients

package clients_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/client/rest"
)

// values must pass through every client unchanged. longID may also be refused aloud.
const (
	values = `[0, -1, 0.1, 1e-7, 1.5e300, 9007199254740991, 1790000000000000000, false, null, "", [], {}, "007",
		"1790000000000000200", "\" 1790000000000000200", "é 😀 \u0000\n\\ <a&b> $(id) \u2028", "2027-01-02T03:04:05Z",
		{"0": 1, "": 2, "__proto__": {"constructor": 3}}]`
	longID = `{"id":1790000000000000200}`
)

// copyOf has the running worker put a stored value into a list. It returns that list, or the step's error.
func (f *fleet) copyOf(name, value string) string {
	checkpoint := "/v1/workloads/default/checkpoints/" + name
	f.call("PUT", checkpoint, `{"value":`+value+`}`, new(any))
	f.call("PUT", "/v1/workloads/default/subscriptions/"+name, `{}`, new(any))
	var step *rest.Step
	soon(f.t, name+" has a result", func() bool {
		step = f.placement(name).Step
		return step.SucceededAt != nil || step.Error != nil
	})
	if step.Error != nil {
		return *step.Error
	}
	var stored struct {
		Value json.RawMessage `json:"value"`
	}
	f.call("GET", checkpoint, "", &stored)
	return string(stored.Value)
}

func TestValuesPassThroughEveryPairOfClients(t *testing.T) {
	t.Parallel()
	fleets := map[string]*fleet{}
	for name, command := range ourClients {
		fleets[name] = &fleet{t: t, server: serve(t, patiently)}
		new(output).run(t, command(t, "copying"), "COORDSVC_SERVER="+fleets[name].server)
	}
	for writer, first := range fleets {
		written := first.copyOf("v-first", values)
		for reader, second := range fleets {
			assert.JSONEq(t, "[["+values+"]]", second.copyOf("v-"+writer, written), "from %s to %s", writer, reader)
		}
		want := "[" + longID + "]"
		if writer == "TypeScript" || writer == "Go" { // which reads into an any
			want = "1790000000000000200 would be rounded"
		}
		assert.Contains(t, first.copyOf("v-long", longID), want, writer)
	}
}
