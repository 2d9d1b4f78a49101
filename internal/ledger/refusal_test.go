package ledger

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestWithSuspects_NamesTheLikeliestKeysFirst(t *testing.T) {
	e := Entry{Writes: map[string][]byte{"peer/a%20b": {1}, "event/large": make([]byte, 9)}}
	for i := range 5 {
		e.Writes[fmt.Sprint("peer/", i)] = nil
	}
	assert.ErrorContains(t, withSuspectKeys(ErrRefused, e), `keys are ["peer/a%20b" `)
	assert.ErrorContains(t, withSuspectKeys(ErrTooLarge, e), `keys are ["event/large" `)
	assert.ErrorContains(t, withSuspectKeys(ErrTooLarge, e), `] and 2 more`)
	assert.Equal(t, ErrUnavailable, withSuspectKeys(ErrUnavailable, e))
}

func TestStoreOutage_NamesTheKeysOfARefusedEntryAlsoAfterATimeout(t *testing.T) {
	bubble(t, func(t *testing.T, b *bench) {
		synctest.Wait()
		var response atomic.Pointer[error]
		response.Store(&ErrUnavailable)
		b.store.response = func(Entry) error { return *response.Load() }
		done := make(chan error, 1)
		go func() { done <- b.Do(t.Context(), "", emit("a")) }()
		time.Sleep(time.Second)
		response.Store(&ErrRefused)
		time.Sleep(time.Second)
		assert.Regexp(t, `refuses the content of an entry; the entry's keys are \[".+/`, b.StoreOutage().Reason.Error())
		response.Store(new(error))
		require.NoError(t, <-done)
		assert.Nil(t, b.StoreOutage())
	})
}
