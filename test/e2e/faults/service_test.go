//go:build clients

package faults

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
)

type object = map[string]any

// store is one node of an engine.
type store struct {
	node interface {
		Addr(n int) string
		Kill(n int)
		Start(n int)
		BackUp(tb testing.TB) (restore func())
	}
	// flags make a replica use the store at an address.
	flags func(addr string) []string
}

func startStore(t *testing.T, name string) *store {
	t.Helper()
	if slices.Contains(engine.Stores(), name) {
		node := engine.StartStore(t, name, 1)
		return &store{node, func(addr string) []string { return []string{"--store-url", node.URLAt(addr)} }}
	}
	if name == "consul" {
		return &store{engine.StartConsul(t, 1), func(addr string) []string { return []string{"--consul-addr", addr} }}
	}
	db := engine.StartPostgres(t, 1)
	return &store{db, func(addr string) []string { return []string{"--postgres-url", db.URL(addr)} }}
}

// replica keeps its address and its proxies over restarts.
type replica struct {
	*process

	w          *world
	name, addr string
	// toStore carries its connections to the store, and fromPeers those of the other replicas.
	toStore, fromPeers *loopback.Proxy
	// client is for the test's own requests, which pass through no proxy.
	client *http.Client
}

func (w *world) url(addr string) string {
	if w.cert != nil {
		return "https://" + addr
	}
	return "http://" + addr
}

func (w *world) startReplicas() {
	var urls []string
	for i := range 3 {
		r := &replica{w: w, name: fmt.Sprint("replica-", i), addr: loopback.ReserveAddr(w.t)}
		r.toStore = loopback.NewProxy(w.t, w.store.node.Addr(1))
		r.fromPeers = loopback.NewProxy(w.t, r.addr)
		transport := &http.Transport{}
		if w.cert != nil {
			transport = w.cert.Transport()
		}
		r.client = &http.Client{Transport: transport, Timeout: 3 * time.Second}
		r.start()
		w.replicas = append(w.replicas, r)
		urls = append(urls, w.url(r.addr))
	}
	for _, r := range w.replicas {
		r.awaitReady()
	}
	w.balancer = engine.StartHAProxy(w.t, w.cert, urls...)
}

func (r *replica) start() {
	w := r.w
	command := slices.Concat([]string{
		w.programs.coordsvc, "serve", "--listen", r.addr, "--identity", r.name,
		"--replica-url", w.url(r.fromPeers.Addr()),
	}, w.store.flags(r.toStore.Addr()))
	if w.cert != nil {
		command = append(command, "--tls-cert-file", w.cert.File, "--tls-key-file", w.cert.KeyFile)
	}
	r.process = w.launch(r.name, "", nil, command...)
}

func (r *replica) awaitReady() {
	if !within(patience, func() bool { return r.call("GET", "/readyz", nil, nil) == nil }) {
		r.w.report(found("recovery", "%s did not get ready", r.name))
	}
}

// call makes one request, and decodes a successful answer unless answer is nil.
func (r *replica) call(method, path string, body, answer any) error {
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	if body == nil {
		text = nil
	}
	req, err := http.NewRequestWithContext(r.w.t.Context(), method, r.w.url(r.addr)+path, bytes.NewReader(text))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := r.client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err = io.ReadAll(resp.Body)
	switch {
	case err != nil:
		return err
	case resp.StatusCode >= 300:
		return fmt.Errorf("%s answered %s %s with %d: %s", r.name, method, path, resp.StatusCode, text)
	case answer == nil:
		return nil
	}
	return json.Unmarshal(text, answer)
}

// call asks the replicas in turn, until one succeeds.
func (w *world) call(method, path string, body, answer any) (failed error) {
	for _, r := range w.replicas {
		err := r.call(method, path, body, answer)
		if err == nil {
			return nil
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

// must repeats a call through an outage.
func (w *world) must(method, path string, body, answer any) {
	var err error
	within(patience, func() bool {
		err = w.call(method, path, body, answer)
		return err == nil
	})
	require.NoError(w.t, err)
}

// leader waits for a replica that leads, and returns its index.
func (w *world) leader() (index int) {
	leads := func(r *replica) bool {
		var answer struct {
			IsLeader bool `json:"is_leader"`
		}
		return r.call("GET", "/v1/leader", nil, &answer) == nil && answer.IsLeader
	}
	require.True(w.t, within(patience, func() bool {
		index = slices.IndexFunc(w.replicas, leads)
		return index >= 0
	}), "no replica leads")
	return index
}
