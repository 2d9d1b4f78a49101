package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
	"github.com/stretchr/testify/require"
)

// checkedSpec is openapi.yaml and what of it has been seen to work.
type checkedSpec struct {
	raw []byte
	doc *openapi3.T

	mu sync.Mutex
	// answered are the operations that answered 2xx.
	answered map[string]bool
}

// document is openapi.yaml, read once, for that takes long.
var document = sync.OnceValues(func() (*checkedSpec, error) {
	raw, err := os.ReadFile("../../openapi.yaml")
	if err != nil {
		return nil, err
	}
	doc, err := openapi3.NewLoader().LoadFromData(raw)
	if err != nil {
		return nil, err
	}
	return &checkedSpec{raw: raw, doc: doc}, doc.Validate(context.Background())
})

func readContract(t *testing.T) *checkedSpec {
	t.Helper()
	c, err := document()
	require.NoError(t, err)
	return &checkedSpec{raw: c.raw, doc: c.doc, answered: map[string]bool{}}
}

// find is the operation behind a request, nil when there is none.
func (c *checkedSpec) find(method string, u *url.URL) (path string, item *openapi3.PathItem, op *openapi3.Operation) {
	have := strings.Split(u.EscapedPath(), "/")
	best := -1
	for template, candidate := range c.doc.Paths.Map() {
		fixed, ok := matches(strings.Split(template, "/"), have)
		if ok && fixed > best {
			best, path, item = fixed, template, candidate
		}
	}
	if item == nil {
		return "", nil, nil
	}
	return path, item, item.GetOperation(method)
}

// matches tells whether a path fits a template, and by how many fixed segments.
func matches(template, have []string) (fixed int, ok bool) {
	if len(template) != len(have) {
		return 0, false
	}
	for i, segment := range template {
		switch {
		case strings.HasPrefix(segment, "{") && have[i] != "":
		case segment == have[i]:
			fixed++
		default:
			return 0, false
		}
	}
	return fixed, true
}

// check holds an answer against the contract.
func (c *checkedSpec) check(r *http.Request, response *http.Response, body []byte) error {
	path, item, op := c.find(r.Method, r.URL)
	if op == nil || response.StatusCode == http.StatusMethodNotAllowed {
		return c.checkRefusal(r, response, body)
	}
	options := &openapi3filter.Options{IncludeResponseStatus: true, MultiError: true}
	if kind, _, _ := strings.Cut(response.Header.Get("Content-Type"), ";"); !strings.HasSuffix(kind, "json") {
		// Text has no schema worth checking, and HEAD no body; its kind is still held against the contract.
		options.ExcludeResponseBody = true
		documented := op.Responses.Status(response.StatusCode)
		if response.StatusCode != http.StatusNoContent &&
			(documented == nil || documented.Value.Content.Get(kind) == nil) {
			return errors.New("content type " + kind + " is not in the contract")
		}
	}
	err := openapi3filter.ValidateResponse(r.Context(), &openapi3filter.ResponseValidationInput{
		RequestValidationInput: &openapi3filter.RequestValidationInput{
			Request: r, Route: &routers.Route{Spec: c.doc, Path: path, PathItem: item, Method: r.Method, Operation: op},
		},
		Status: response.StatusCode, Header: response.Header, Body: io.NopCloser(bytes.NewReader(body)),
		Options: options,
	})
	if err == nil && response.StatusCode < 300 {
		c.mu.Lock()
		c.answered[op.OperationID] = true
		c.mu.Unlock()
	}
	return err
}

// checkRefusal holds what any path may answer against the schema of problems.
func (c *checkedSpec) checkRefusal(r *http.Request, response *http.Response, body []byte) error {
	if r.Method == http.MethodOptions || r.Method == http.MethodHead {
		return nil
	}
	var value any
	if err := json.Unmarshal(body, &value); err != nil {
		return err
	}
	if response.StatusCode < 400 || response.Header.Get("Content-Type") != "application/problem+json" {
		return errors.New("not a problem")
	}
	return c.doc.Components.Schemas["Problem"].Value.VisitJSON(value)
}

// checkedTransport fails the test when an answer is not as the contract says.
type checkedTransport struct {
	h    *harness
	next http.RoundTripper
}

func (c *checkedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := c.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(response.Header.Get("Content-Type"), "text/event-stream") {
		return response, nil
	}
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	if err := response.Body.Close(); err != nil {
		return nil, err
	}
	response.Body = io.NopCloser(bytes.NewReader(body))
	checked := r.Clone(r.Context())
	path, inside := strings.CutPrefix(r.URL.Path, c.h.api.opts.BasePath)
	if !inside {
		path = "/outside"
	}
	checked.URL.Path = path
	checked.URL.RawPath = strings.TrimPrefix(r.URL.RawPath, c.h.api.opts.BasePath)
	if err := c.h.contract.check(checked, response, body); err != nil {
		c.h.t.Errorf("%s %s answered %d against the contract: %v\n%s", r.Method, r.URL, response.StatusCode, err, body)
	}
	return response, nil
}
