package presence

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestFailSince_IsNotMovedBySingleMessages(t *testing.T) {
	t.Parallel()
	began := time.Date(2027, 1, 10, 0, 0, 0, 0, time.UTC)
	// Each character is a batch of one message, a second after the last. The results are their positions.
	for batches, want := range map[string]struct{ fails, succeeds int }{
		"":           {0, 0},
		"+++---":     {3, 6},
		"+-++---+--": {4, 10},
		"---++-+++":  {9, 3},
	} {
		s := &Sender{}
		for i, result := range batches {
			counts := model.MessageCounts{Succeeded: 1}
			if result == '-' {
				counts = model.MessageCounts{Failed: 1}
			}
			s.Batches = append(s.Batches, Batch{counts, began.Add(time.Duration(i) * time.Second)})
		}
		now := began.Add(time.Duration(len(batches)) * time.Second)
		assert.Equal(t, want.fails, FailSince([]*Sender{s}, now).Second(), batches)
		assert.Equal(t, want.succeeds, SucceedSince([]*Sender{s}, now).Second(), batches)
	}
}
