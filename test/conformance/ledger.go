package conformance

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

// LedgerBackend is one empty store of a ledger under test.
type LedgerBackend struct {
	// Open returns another client of the store.
	Open func(t *testing.T) ledger.Store
	// OneClient: the store admits one client at a time, so Open closes the one before.
	OneClient bool
	// Term makes a new term lead, ending any earlier one.
	Term func(t *testing.T) string
}

// Ledger runs the suite of ledger.Store.
func Ledger(t *testing.T, factory func(t *testing.T) LedgerBackend) {
	t.Helper()
	for _, test := range []struct {
		invariant string
		run       func(t *testing.T, b LedgerBackend)
	}{
		{"what was appended is loaded", appendedIsLoaded},
		{"a delete removes", deletesRemove},
		{"an entry that is sent again is written once", repeatsAreRecognised},
		{"another entry under a number that is taken is refused", takenNumbersAreRefused},
		{"whoever led before writes nothing", exLeadersWriteNothing},
		{"an entry is all or nothing, and none is larger than said", largestEntriesFit},
		{"numbers of a term are above all before", numbersOnlyGrow},
		{"a load names the newest entry, however many loads followed it", loadsNameTheNewestEntry},
		{"numbers need more than 32 bits", numbersAreLarge},
		{"keys and values are what they were", keysAndValuesAreKept},
		{"every name that the contract allows is stored, changed and deleted", awkwardNamesAreKept},
	} {
		t.Run(test.invariant, func(t *testing.T) { test.run(t, factory(t)) })
	}
}

// writer is one term at work.
type writer struct {
	t     *testing.T
	store ledger.Store
	term  string
	next  uint64
	found map[string][]byte
}

func (b LedgerBackend) lead(t *testing.T) *writer {
	t.Helper()
	w := &writer{t: t, store: b.Open(t), term: b.Term(t)}
	found, newest, err := w.store.Load(t.Context(), w.term)
	require.NoError(t, err)
	w.found = found
	w.next = newest + 1
	return w
}

func (w *writer) write(writes map[string][]byte) ledger.Entry {
	w.t.Helper()
	e := ledger.Entry{Number: w.next, Writes: writes}
	require.NoError(w.t, w.store.Append(w.t.Context(), w.term, e))
	w.next++
	return e
}

func appendedIsLoaded(t *testing.T, b LedgerBackend) {
	t.Helper()
	w := b.lead(t)
	assert.Empty(t, w.found)
	w.write(map[string][]byte{"peer/a": []byte("1"), "peer/b": []byte("1")})
	w.write(map[string][]byte{"peer/a": []byte("2")})
	assert.Equal(t, map[string][]byte{"peer/a": []byte("2"), "peer/b": []byte("1")}, b.lead(t).found)
}

func deletesRemove(t *testing.T, b LedgerBackend) {
	t.Helper()
	w := b.lead(t)
	w.write(map[string][]byte{"a": []byte("1"), "b": []byte("1")})
	w.write(map[string][]byte{"a": nil, "never": nil})
	assert.Equal(t, map[string][]byte{"b": []byte("1")}, b.lead(t).found)
}

func repeatsAreRecognised(t *testing.T, b LedgerBackend) {
	t.Helper()
	w := b.lead(t)
	w.write(map[string][]byte{"a": []byte("1"), "b": []byte("1")})
	e := w.write(map[string][]byte{"a": []byte("2"), "b": nil})
	for range 2 {
		require.NoError(t, w.store.Append(t.Context(), w.term, e), "its answer was lost")
	}
	w.write(map[string][]byte{"a": []byte("3")})
	require.ErrorIs(t, w.store.Append(t.Context(), w.term, e), ledger.ErrDeposed, "others have followed")
	assert.Equal(t, map[string][]byte{"a": []byte("3")}, b.lead(t).found)
}

func takenNumbersAreRefused(t *testing.T, b LedgerBackend) {
	t.Helper()
	w := b.lead(t)
	e := w.write(map[string][]byte{"a": []byte("1")})
	e.Writes = map[string][]byte{"a": []byte("another")}
	require.ErrorIs(t, w.store.Append(t.Context(), w.term, e), ledger.ErrDeposed)
	assert.Equal(t, map[string][]byte{"a": []byte("1")}, b.lead(t).found)
}

// The successor is another client, so that only the store itself can refuse: the former leader knows of no change.
func exLeadersWriteNothing(t *testing.T, b LedgerBackend) {
	t.Helper()
	w := b.lead(t)
	w.write(map[string][]byte{"a": []byte("1")})
	successor := w.store
	if !b.OneClient {
		successor = b.Open(t)
	}
	_, _, err := successor.Load(t.Context(), b.Term(t))
	require.NoError(t, err)
	e := ledger.Entry{Number: w.next, Writes: map[string][]byte{"a": []byte("late")}}
	require.ErrorIs(t, w.store.Append(t.Context(), w.term, e), ledger.ErrDeposed)
	require.ErrorIs(t, w.store.Append(t.Context(), "", e), ledger.ErrDeposed)
	assert.Equal(t, []byte("1"), b.lead(t).found["a"])
}

func largestEntriesFit(t *testing.T, b LedgerBackend) {
	t.Helper()
	w := b.lead(t)
	large := map[string][]byte{}
	for i := range ledger.MaxRecords {
		large[fmt.Sprintf("peer/%03d", i)] = bytes.Repeat([]byte{byte(i)},
			ledger.MaxBytes/ledger.MaxRecords-len("peer/000"))
	}
	w.write(large)
	assert.True(t, maps.EqualFunc(large, b.lead(t).found, bytes.Equal))
}

func numbersOnlyGrow(t *testing.T, b LedgerBackend) {
	t.Helper()
	var last uint64
	for range 3 {
		w := b.lead(t)
		assert.Greater(t, w.next, last)
		last = w.next // given out, and never written
	}
}

func loadsNameTheNewestEntry(t *testing.T, b LedgerBackend) {
	t.Helper()
	resumed := func(w *writer) uint64 {
		store, is := w.store.(ledger.Resumer)
		require.True(t, is, "a store that skips numbers is a Resumer")
		return store.Resumed()
	}
	w := b.lead(t)
	assert.Zero(t, resumed(w))
	w.write(map[string][]byte{"a": []byte("1")})
	e := w.write(map[string][]byte{"a": nil})
	for range 2 {
		assert.Equal(t, e.Number, resumed(b.lead(t)))
	}
}

func numbersAreLarge(t *testing.T, b LedgerBackend) {
	t.Helper()
	w := b.lead(t)
	e := w.write(map[string][]byte{"a": []byte("1")})
	require.Greater(t, e.Number, uint64(1)<<32, "they start from the clock")
	wrapped := ledger.Entry{Number: e.Number + 1 + 1<<32, Writes: map[string][]byte{"a": nil}}
	require.ErrorIs(t, w.store.Append(t.Context(), w.term, wrapped), ledger.ErrDeposed, "32 of its bits would follow")
	next := b.lead(t)
	assert.Greater(t, next.next, e.Number)
	assert.Equal(t, []byte("1"), next.found["a"])
}

func keysAndValuesAreKept(t *testing.T, b LedgerBackend) {
	t.Helper()
	w := b.lead(t)
	writes := map[string][]byte{
		"peer/a%2Fb/c": {0, 255, '"', '\n'}, "peer/%E2%82%AC": []byte("€"), "empty": {},
		strings.Repeat("k", 700): []byte("long"),
	}
	w.write(writes)
	found := b.lead(t).found
	assert.True(t, maps.EqualFunc(writes, found, bytes.Equal), "%q", found)
}

// AwkwardKeys returns keys of names that the contract allows, and that a store may treat specially.
func AwkwardKeys() (keys []string) {
	for _, name := range []string{
		"worker 1", "worker%201", "worker,201", " ", " a ", ".", "..", "a..b", "../..", "a/b", "/", "a//b/", "a..é",
		"%", "%2E", "%2e%2e", "a.b c", "*", "?#&=+;", `\`, `"'`, "{a}", "Aa", "aa", "é", "e\u0301", "😀", "\ufffd",
	} {
		part := url.PathEscape(name)
		keys = append(keys, "peer/"+part+"/w", "stall/g/"+part+"/"+part)
	}
	// Three names of the greatest length. They are random, because PostgreSQL compresses a key before it measures it.
	random := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // no secret
	var longest strings.Builder
	longest.WriteString("stall")
	for range 3 {
		name := make([]rune, 255/3)
		for i := range name {
			name[i] = 0x4e00 + random.Int32N(0x5000)
		}
		longest.WriteString("/" + url.PathEscape(string(name)))
	}
	return append(keys, longest.String())
}

func awkwardNamesAreKept(t *testing.T, b LedgerBackend) {
	t.Helper()
	w := b.lead(t)
	for _, version := range []string{"first ", "second "} {
		writes := map[string][]byte{}
		for _, key := range AwkwardKeys() {
			writes[key] = []byte(version + key)
		}
		w.write(writes)
		w = b.lead(t)
		assert.Equal(t, writes, w.found)
	}
	deletes := map[string][]byte{}
	for key := range w.found {
		deletes[key] = nil
	}
	w.write(deletes)
	assert.Empty(t, b.lead(t).found)
}
