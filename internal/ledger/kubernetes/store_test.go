//go:build engines

package kubernetes

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/transport/kube"
	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
)

// onePart is a value that ends the tail.
var onePart = bytes.Repeat([]byte{1}, maxTailBytes)

func TestCompactionBoundsTheSecretsAndKeepsTheRecords(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	neighbour := *p
	neighbour.cluster = "team.other"
	require.NoError(t, lead(t, neighbour.open()).write(t.Context(), "theirs", onePart))

	w := lead(t, p.open())
	_, err := w.writeParts(t.Context(), w.number, []byte("of a leader that was killed"))
	require.NoError(t, err)
	want := map[string][]byte{"large": make([]byte, 2*maxPartBytes)}
	_, _ = rand.Read(want["large"])
	require.NoError(t, w.write(t.Context(), "large", want["large"]))
	require.NoError(t, w.write(t.Context(), "deleted", onePart))
	require.NoError(t, w.write(t.Context(), "deleted", nil))
	for i := 0; w.head.Floor == 0; i++ {
		key := fmt.Sprint("key-", i%10)
		want[key] = fmt.Append(bytes.Clone(onePart), i)
		require.NoError(t, w.write(t.Context(), key, want[key]))
	}
	w.background.Wait()
	assert.Equal(t, 3, w.head.SnapshotParts)
	assert.Len(t, p.secrets(w.Store), len(w.head.Parts)+3, "with two heads, and the neighbour's part")
	assert.True(t, assert.ObjectsAreEqual(want, lead(t, p.open()).found))
	assert.Len(t, lead(t, neighbour.open()).found, 1)
}

func TestAppendAfterALostAnswerWritesOnce(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	w := lead(t, p.open())
	before := w.head
	require.NoError(t, w.write(t.Context(), "a", onePart))
	w.head = before
	w.number--
	require.NoError(t, w.write(t.Context(), "a", onePart))
	assert.Len(t, p.secrets(w.Store), 2, "the head and one part")
	require.NoError(t, w.write(t.Context(), "b", []byte{1}))
	assert.Len(t, lead(t, p.open()).found, 2)
}

func TestAppendRecoversFromASilentConnection(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	proxy := loopback.NewProxy(t, strings.TrimPrefix(p.url, "https://"))
	p.url = "https://" + proxy.Addr()
	p.silenceLimit = 10 * kube.SilenceLimit // a busy API server must not count as silent
	w := lead(t, p.open())
	proxy.Silence()
	require.ErrorIs(t, w.write(t.Context(), "a", []byte{1}), ledger.ErrUnavailable)
	require.NoError(t, w.write(t.Context(), "a", []byte{1}))
}

func TestAppendSurvivesALabelButNotADeletedHead(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	w := lead(t, p.open())
	p.admin(http.MethodPatch, w.secrets, "head",
		engine.Object{"metadata": engine.Object{"labels": engine.Object{"backup": "daily"}}})
	require.NoError(t, w.VerifyHead(t.Context()))
	require.NoError(t, w.write(t.Context(), "a", []byte{1}))
	p.admin(http.MethodDelete, w.secrets, "head", nil)
	require.ErrorIs(t, w.VerifyHead(t.Context()), ledger.ErrDeposed)
	require.ErrorIs(t, w.write(t.Context(), "b", []byte{1}), ledger.ErrDeposed)
}

func TestLoadNamesAMissingPart(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	w := lead(t, p.open())
	require.NoError(t, w.write(t.Context(), "a", onePart))
	p.admin(http.MethodDelete, w.secrets, w.head.Parts[0], nil)
	next := p.open()
	_, _, err := next.Load(t.Context(), term(t, next))
	require.ErrorIs(t, err, ledger.ErrCorrupt)
	assert.ErrorContains(t, err, w.secrets.name(w.head.Parts[0]))
}

func TestLoadNamesAMissingHead(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	w := lead(t, p.open())
	require.NoError(t, w.writeSecret(t.Context(), sessionSecret{w.session, "secret"}))
	p.admin(http.MethodDelete, w.secrets, "head", nil)
	_, _, err := w.Load(t.Context(), term(t, w.Store))
	require.ErrorIs(t, err, ledger.ErrCorrupt)
	assert.ErrorContains(t, err, w.secrets.name("head"))
}

func TestLoadNamesAMissingPermission(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.namespace = "default"
	_, _, err := p.open().Load(t.Context(), "session")
	require.ErrorIs(t, err, ledger.ErrUnavailable)
	assert.ErrorContains(t, err, `cannot get resource "secrets"`)
}

func TestAppendKeepsToItsBudget(t *testing.T) {
	t.Parallel()
	w := lead(t, newPlace(t).open())
	began := time.Now()
	w.budget.ReserveN(began, unitsAtOnce)
	large := make([]byte, 10*unitBytes)
	_, _ = rand.Read(large)
	require.NoError(t, w.write(t.Context(), "large", large))
	for range 10 {
		require.NoError(t, w.write(t.Context(), "small", []byte{1}))
	}
	assert.GreaterOrEqual(t, time.Since(began), 20*time.Second/unitsPerSecond)
}

// Writers seize the Lease from one another, and give up on some requests, which then arrive late.
func TestAppendOfWritersThatIgnoreTheLeaseLosesAndRepeatsNothing(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	var mu sync.Mutex
	acknowledged := map[string]int{}
	// add numbers its key by the records that the term knows, so two terms that overlap choose the same.
	add := func(w *writer) error {
		key := strconv.Itoa(len(w.found))
		hasty, cancel := context.WithTimeout(t.Context(), mathrand.N(20*time.Millisecond))
		defer cancel()
		err := w.write(hasty, key, onePart)
		if errors.Is(err, ledger.ErrUnavailable) {
			err = w.write(t.Context(), key, onePart)
		}
		if err == nil {
			w.found[key] = nil
			mu.Lock()
			defer mu.Unlock()
			acknowledged[key]++
		}
		return err
	}
	var writers sync.WaitGroup
	for range 3 {
		w := &writer{Store: p.open()}
		w.budget.SetLimit(rate.Inf)
		writers.Go(func() {
			for len(w.found) < 60 && !t.Failed() {
				var err error
				if w.session, err = seize(t.Context(), w.Store); err == nil {
					w.found, w.number, err = w.Load(t.Context(), w.session)
				}
				for n := 0; n < 20 && err == nil; n++ {
					err = add(w)
				}
				if err != nil {
					assert.ErrorIs(t, err, ledger.ErrDeposed)
				}
				time.Sleep(mathrand.N(time.Second))
			}
		})
	}
	writers.Wait()
	found := lead(t, p.open()).found
	require.NotEmpty(t, acknowledged)
	for key, times := range acknowledged {
		assert.Equal(t, 1, times, key)
		assert.Len(t, found[key], len(onePart), key)
	}
}
