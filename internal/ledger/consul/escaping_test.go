//go:build engines

package consul

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/test/conformance"
)

// keysOf returns the keys that a request to Consul names.
func keysOf(r *http.Request) (keys []string) {
	if key, is := strings.CutPrefix(r.URL.Path, "/v1/kv/"); is {
		return []string{key}
	}
	if r.URL.Path != "/v1/txn" {
		return nil
	}
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	var ops api.TxnOps
	_ = json.Unmarshal(body, &ops)
	for _, op := range ops {
		keys = append(keys, op.KV.Key)
	}
	return keys
}

// isInvalid stands for the validation of hashicorp/consul#23185. The Consul of these tests is older.
func isInvalid(key string) bool {
	if decoded, err := url.PathUnescape(key); err == nil && decoded != key {
		return regexp.MustCompile(` |\.\.`).MatchString(decoded)
	}
	return regexp.MustCompile(`^[ /]| $|(^|/)\.\.(/|$)`).MatchString(key)
}

// lead begins a term, and returns its records and a function that appends to it.
func (p *place) lead() (map[string][]byte, func(map[string][]byte)) {
	p.t.Helper()
	s, term := p.open(), p.term()
	found, number, err := s.Load(p.t.Context(), term)
	require.NoError(p.t, err)
	return found, func(writes map[string][]byte) {
		p.t.Helper()
		number++
		require.NoError(p.t, s.Append(p.t.Context(), term, ledger.Entry{Number: number, Writes: writes}))
	}
}

func (p *place) storedKeys() (names []string) {
	p.t.Helper()
	keys, _, err := p.client.KV().Keys(p.prefix+records, "", nil)
	require.NoError(p.t, err)
	for _, key := range keys {
		names = append(names, strings.TrimPrefix(key, p.prefix+records))
	}
	return names
}

func TestOperation_RespellsOnlyWhatConsulRejects(t *testing.T) {
	t.Parallel()
	for _, cluster := range []string{"plain", "caf%C3%A9"} {
		for _, validates := range []bool{false, true} {
			p := newPlace(t, shared(t))
			p.prefix += cluster + "/"
			p.way.validates.Store(validates)
			writes := map[string][]byte{}
			for _, key := range conformance.AwkwardKeys() {
				writes[key] = []byte("x")
			}
			_, write := p.lead()
			write(writes)
			stored := p.storedKeys()
			assert.Len(t, stored, len(writes))
			next := p.open()
			_, _, err := next.Load(t.Context(), p.term())
			require.NoError(t, err)
			for key := range writes {
				if !validates || !isInvalid(p.prefix+records+key) {
					assert.Contains(t, stored, key)
				}
			}
		}
	}
}

func TestLoad_RecordsSurviveAnUpgradeToAConsulThatRejectsTheirKeys(t *testing.T) {
	t.Parallel()
	const kept, changed, deleted, brief = "peer/a%20kept", "peer/a%20changed", "peer/a%20deleted", "peer/a%20brief"
	for _, newTerm := range []bool{false, true} {
		p := newPlace(t, shared(t))
		_, write := p.lead()
		write(map[string][]byte{kept: {1}, changed: {1}, deleted: {1}, "peer/plain": {1}, "other/plain": {1}})
		p.way.validates.Store(true)
		if newTerm {
			_, write = p.lead()
		}
		write(map[string][]byte{changed: {2}, deleted: nil, brief: {2}})
		write(map[string][]byte{brief: nil})
		want := map[string][]byte{kept: {1}, changed: {2}, "peer/plain": {1}, "other/plain": {1}}
		found, _ := p.lead()
		assert.Equal(t, want, found)
		assert.NotContains(t, p.storedKeys(), escapeName(brief), "only a leftover needs a tombstone")

		p.way.validates.Store(false) // the next leader's agent is not upgraded yet
		_, write = p.lead()
		write(map[string][]byte{changed: nil, deleted: {3}})
		delete(want, changed)
		want[deleted] = []byte{3}
		found, _ = p.lead()
		assert.Equal(t, want, found)
	}
}

func TestAppend_ReportsAKeyThatConsulRejectsInBothSpellings(t *testing.T) {
	t.Parallel()
	p := newPlace(t, shared(t))
	s, term := p.open(), p.term()
	_, number, err := s.Load(t.Context(), term)
	require.NoError(t, err)
	p.way.validates.Store(true)
	err = s.Append(t.Context(), term, ledger.Entry{Number: number + 1, Writes: map[string][]byte{"unescaped ": {1}}})
	require.ErrorIs(t, err, ledger.ErrRefused)
}
