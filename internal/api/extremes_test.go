package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/web"
)

// The limits of RFC 3339, of UnixNano as int64 and as uint64, and of time.Duration, with their neighbours.
var extremeTimes = []any{
	"0000-01-01T00:00:00Z", "0001-01-01T00:00:00Z", "0001-01-01T00:00:01Z", "0001-01-01T00:00:00-23:59",
	"1677-09-21T00:12:43Z", "1969-12-31T23:59:59Z", "1970-01-01T00:00:00Z", "2099-01-01T00:00:00Z",
	"2262-04-11T23:47:17Z", "2554-07-21T23:34:34Z", "2600-01-01T00:00:00Z", "9999-12-31T23:59:59.999999999Z",
	"9999-12-31T23:59:59+23:59", "9999-12-31T23:59:59-23:59",
}

var extremeNumbers = []any{
	json.Number("0"), json.Number("-1"), json.Number("1"), json.Number("5e-324"), json.Number("86400"),
	json.Number("2147483648"), json.Number("9223372036"), json.Number("18446744074"), json.Number("9007199254740991"),
	json.Number("9223372036854775807"), json.Number("-9223372036854775808"), json.Number("18446744073709551615"),
	json.Number("1e39"), json.Number("1.7976931348623157e308"), json.Number("-1.7976931348623157e308"),
	json.Number("1e999"),
}

// slot is a time or a number in a request. In the path of a body's field, "[]" stands for an array.
type slot struct {
	in     string
	path   []string
	values []any
}

// slotsOf lists the times and numbers of a schema.
func slotsOf(s *openapi3.Schema, path ...string) (slots []slot) {
	below := func(ref *openapi3.SchemaRef, step ...string) {
		if ref != nil {
			slots = append(slots, slotsOf(ref.Value, slices.Concat(path, step)...)...)
		}
	}
	switch {
	case s.Format == "date-time":
		return []slot{{"body", path, extremeTimes}}
	case s.Type.Is("integer"), s.Type.Is("number"):
		return []slot{{"body", path, extremeNumbers}}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		below(s.Properties[name], name)
	}
	for _, part := range slices.Concat(s.AllOf, s.OneOf, s.AnyOf) {
		below(part)
	}
	below(s.Items, "[]")
	below(s.AdditionalProperties.Schema, "x")
	return slots
}

// with returns a copy of a JSON value that has another value at a path.
func with(in any, path []string, value any) any {
	if len(path) == 0 {
		return value
	}
	key, rest := path[0], path[1:] //nolint:gosec // the path is not empty
	if key == "[]" {
		elements, _ := in.([]any)
		return []any{with(append(elements, nil)[0], rest, value)}
	}
	object := map[string]any{}
	if old, is := in.(map[string]any); is {
		maps.Copy(object, old)
	}
	object[key] = with(object[key], rest, value)
	return object
}

// operation is a call of the contract, with the bodies that are valid and the places for extreme values.
type operation struct {
	method, template string
	bodies           []any
	fields           openapi3.Schemas
	slots            []slot
}

func operationsOf(doc *openapi3.T) (all []operation) {
	for _, template := range slices.Sorted(maps.Keys(doc.Paths.Map())) {
		item := doc.Paths.Value(template)
		for _, method := range slices.Sorted(maps.Keys(item.Operations())) {
			spec := item.GetOperation(method)
			op := operation{method: method, template: template}
			for _, p := range slices.Concat(item.Parameters, spec.Parameters) {
				if p.Value.In != "path" { // cursors, durations and event ids are numbers in strings
					values := slices.Concat(extremeNumbers, []any{"NaN", "Inf", "2562047h", "9999-12-31T23:59:59Z"})
					op.slots = append(op.slots, slot{p.Value.In, []string{p.Value.Name}, values})
				}
			}
			op.bodies = []any{nil}
			if spec.RequestBody != nil {
				content := spec.RequestBody.Value.Content.Get("application/json")
				op.slots = append(op.slots, slotsOf(content.Schema.Value)...)
				op.bodies = examplesOf(content)
				op.fields = content.Schema.Value.Properties
			}
			all = append(all, op)
		}
	}
	return all
}

// examplesOf returns each example as it is, and with only the required fields, because some others exclude each other.
func examplesOf(content *openapi3.MediaType) (bodies []any) {
	for _, name := range slices.Sorted(maps.Keys(content.Examples)) {
		example, _ := content.Examples[name].Value.Value.(map[string]any)
		required := maps.Clone(example)
		maps.DeleteFunc(required, func(key string, _ any) bool {
			return !slices.Contains(content.Schema.Value.Required, key)
		})
		bodies = append(bodies, example, required)
	}
	return bodies
}

// extremist sends requests with extreme values to the group "orders".
type extremist struct {
	*harness

	pages http.Handler
	// peer is the instance that the next requests are about.
	peer    string
	webhook string
	others  int
}

type choice struct {
	slot  slot
	value any
}

func (x *extremist) send(op *operation, body any, chosen ...choice) (accepted bool) {
	x.t.Helper()
	id := x.peer
	query := url.Values{"group": {"orders"}}
	var header []string
	about := fields{"group": "orders", "instance_id": id, "target_instance_id": id, "subscriptions": []string{"x"}}
	if strings.HasSuffix(op.template, "/import") {
		about["subscriptions"] = []any{map[string]any{"subscription": "x", "pause_reason": "r"}}
		about["former_checkpoints"] = []any{map[string]any{
			"subscription": "x", "cause": "removal", "lost_at": "2099-01-01T00:00:00Z", "pause_reason": "r",
		}}
	}
	if op.template == "/v1/workloads/{group}" {
		about["subscriptions"] = []string{"y"} // x is tried as a job
	}
	for key, value := range about {
		if op.fields[key] != nil {
			body = with(body, []string{key}, value)
		}
	}
	for _, c := range chosen {
		text := fmt.Sprint(c.value)
		switch {
		case c.slot.in == "body":
			body = with(body, c.slot.path, c.value)
		case c.slot.in == "header":
			header = append(header, c.slot.path[0], text)
		case c.slot.path[0] == "seen", c.slot.path[0] == "wait" && text == "1": // these would only wait
		default:
			query.Set(c.slot.path[0], text)
		}
	}
	on := target{group: "orders", instance: id, ids: map[string]string{"/v1/webhooks": x.webhook}}
	path, _ := on.call(op.template)
	path, _, _ = strings.Cut(path, "?")
	path += "?" + query.Encode()
	status, response := x.status(op.method, path, body, header)
	require.Less(x.t, status, 500, "%s %s %v: %s", op.method, path, body, response)
	return status < 300 || status == http.StatusConflict
}

// status opens a stream if the request has a header, since only streams take one. It does not read a stream.
func (x *extremist) status(method, path string, body any, header []string) (status int, answer []byte) {
	x.t.Helper()
	if header == nil {
		r := x.do(method, path, body)
		return r.status, r.body
	}
	request, err := http.NewRequestWithContext(x.t.Context(), method, x.url+path, http.NoBody)
	require.NoError(x.t, err)
	request.Header.Set("Accept", "text/event-stream")
	for pair := range slices.Chunk(header, 2) {
		request.Header.Set(pair[0], pair[1])
	}
	response, err := x.client.Do(request)
	require.NoError(x.t, err)
	require.NoError(x.t, response.Body.Close())
	return response.StatusCode, nil
}

// checkWorks reads what the requests have stored, by API and by page, and registers a peer of another group.
func (x *extremist) checkWorks(operations []operation) {
	x.t.Helper()
	for i := range operations {
		if operations[i].method == http.MethodGet {
			x.send(&operations[i], nil)
		}
	}
	for path := range strings.FieldsSeq("/ /peers /drains /orphans /subscriptions /subscriptions/x /events /peers/" + x.peer) {
		page := httptest.NewRecorder()
		request := httptest.NewRequestWithContext(x.t.Context(), http.MethodGet, path+"?group=orders", nil)
		x.pages.ServeHTTP(page, request)
		require.Less(x.t, page.Code, 500, path)
	}
	x.others++
	x.want(http.StatusOK, http.MethodPost, "/v1/heartbeats",
		fields{"group": "other", "instance_id": fmt.Sprint("w", x.others)})
}

func startExtremist(t *testing.T) (*extremist, []operation) {
	t.Helper()
	h := startWith(t, setup{service: func(o *coordinator.Options) { o.StoreTimeout = 20 * time.Second }})
	pages, err := web.New(web.Options{Service: h.service, Reader: h.service.Reader(), Webhooks: h.api.opts.Webhooks})
	require.NoError(t, err)
	h.want(http.StatusOK, http.MethodPut, "/v1/workloads/orders", fields{"subscriptions": []string{"x"}})
	var webhook struct{ ID string }
	h.want(http.StatusCreated, http.MethodPost, "/v1/webhooks", fields{"url": h.url, "enabled": false}).
		decode(t, &webhook)
	operations := slices.DeleteFunc(operationsOf(h.contract.doc), func(op operation) bool {
		// A handoff would end the term, and a webhook would send events to the address of its example.
		sends := strings.HasPrefix(op.template, "/v1/webhooks") && op.method != http.MethodGet &&
			!strings.HasSuffix(op.template, "/rotate-secret")
		return sends || op.template == "/v1/leader/handoff"
	})
	return &extremist{harness: h, pages: pages, peer: "w", webhook: webhook.ID}, operations
}

func TestServeHTTP_NoExtremeValueInAnyFieldBreaksTheService(t *testing.T) {
	t.Parallel()
	x, operations := startExtremist(t)
	var tried []string
	peers := 0
	for i := range operations {
		op := &operations[i]
		for _, s := range op.slots {
			tried = append(tried, op.template+" "+strings.Join(s.path, "."))
			accepted := false
			for _, body := range op.bodies {
				for _, value := range s.values {
					peers++ // an earlier value could make the service ignore this one
					x.peer = fmt.Sprint("w", peers)
					accepted = x.send(op, body, choice{s, value}) || accepted
				}
			}
			if s.in == "body" {
				assert.True(t, accepted, "%s %v: no value got past the validation", op.template, s.path)
				x.checkWorks(operations)
			}
		}
	}
	assert.Subset(t, tried, []string{
		"/v1/shutdowns expected_completion_at", "/v1/heartbeats work.x.behind_seconds", "/v1/peers limit",
	})
}

func TestServeHTTP_NoSequenceOfExtremeValuesBreaksTheService(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			x, operations := startExtremist(t)
			rnd := rand.New(rand.NewPCG(seed, 0))
			var changes []*operation // each once for each of its fields, so that rich calls come often
			for i, op := range operations {
				if op.method != http.MethodGet {
					changes = append(changes, slices.Repeat([]*operation{&operations[i]}, 1+len(op.slots))...)
				}
			}
			for round := range 30 {
				x.peer = fmt.Sprint("w", round)
				for range 20 {
					op := changes[rnd.IntN(len(changes))]
					var chosen []choice
					for _, s := range op.slots {
						if s.in == "body" && rnd.IntN(len(op.slots)) < 2 {
							chosen = append(chosen, choice{s, s.values[rnd.IntN(len(s.values))]})
						}
					}
					x.send(op, op.bodies[rnd.IntN(len(op.bodies))], chosen...)
				}
				x.checkWorks(operations)
			}
		})
	}
}
