package ledger

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCopyLeavesNoUsableTargetUntilItHasEnded(t *testing.T) {
	t.Parallel()
	source := &memory{records: map[string][]byte{}, newest: 100}
	for i := range 500 {
		source.records[strconv.Itoa(i)] = make([]byte, i%7*i*100+1)
	}
	target := &memory{records: map[string][]byte{"0": {9}, "old": {9}}, newest: 100}
	target.response = func(e Entry) error {
		size := 0
		for key, value := range e.Writes {
			size += len(key) + len(value)
		}
		assert.LessOrEqual(t, size, MaxBytes)
		assert.LessOrEqual(t, len(e.Writes), 62, "Consul before 1.14 takes 64 operations")
		if target.asked == 3 {
			return ErrUnavailable
		}
		return nil
	}
	from, to := CopySide{Store: source}, CopySide{Store: target}
	_, err := Copy(t.Context(), from, to, false)
	require.ErrorIs(t, err, ErrNotEmpty)
	_, err = Copy(t.Context(), from, to, true)
	require.ErrorIs(t, err, ErrUnavailable)
	_, err = New(Options{Store: target}).Begin(t.Context(), "")
	require.ErrorContains(t, err, "run `coordsvc store copy` or `restore` again")
	_, err = Copy(t.Context(), to, from, true)
	require.ErrorIs(t, err, ErrCorrupt)

	n, err := Copy(t.Context(), from, to, false)
	require.NoError(t, err)
	assert.Equal(t, 500, n)
	assert.Equal(t, source.records, target.records)
}

func TestCopyRefusesATargetWhoseNumbersAreBehind(t *testing.T) {
	t.Parallel()
	source, target := &memory{records: map[string][]byte{"a": {1}}, newest: 600_100}, &memory{newest: 100}
	_, err := Copy(t.Context(), CopySide{Store: source}, CopySide{Store: target}, false)
	require.ErrorContains(t, err, "clock is 1m0s behind")
	assert.Zero(t, target.asked)
}

type backup struct {
	memory

	entry uint64
}

func (b *backup) Resumed() uint64 { return b.entry }

func TestCopy_KeepsSkippedEntryNumbers(t *testing.T) {
	t.Parallel()
	source := &backup{memory{records: map[string][]byte{"secret/a": []byte("{}")}, newest: 900}, 100}
	target := &memory{records: map[string][]byte{}, newest: 1000}
	_, err := Copy(t.Context(), CopySide{Store: source}, CopySide{Store: target}, false)
	require.NoError(t, err)
	l := New(Options{Store: target})
	_, err = l.Begin(t.Context(), "")
	require.NoError(t, err)
	for revision, want := range map[uint64]bool{100: false, 101: true, 1000: true} {
		_, lost := l.View().Terms.GapOf(revision)
		assert.Equal(t, want, lost, revision)
	}
}
