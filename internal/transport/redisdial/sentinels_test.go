package redisdial

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCount_TakesTheVotesThatArriveInTime(t *testing.T) {
	t.Parallel()
	older, newer, down := vote{master: "old"}, vote{master: "new"}, vote{err: io.EOF}
	const short = stragglers / 2
	for name, c := range map[string]struct {
		votes        []vote
		limit, takes time.Duration
		want         string
		err          error
	}{
		"a majority needs no third":  {votes: []vote{newer, newer}, limit: time.Hour, want: "new"},
		"the first is outvoted":      {votes: []vote{older, newer, newer}, limit: time.Hour, want: "new"},
		"two are silent":             {votes: []vote{newer}, limit: time.Hour, takes: stragglers, want: "new"},
		"the caller's time is short": {votes: []vote{newer}, limit: short, takes: short, want: "new"},
		"all are silent":             {limit: short, takes: short, err: context.DeadlineExceeded},
		"all are down":               {votes: []vote{down, down, down}, limit: time.Hour, err: io.EOF},
	} {
		synctest.Test(t, func(t *testing.T) {
			answers := make(chan vote, len(c.votes))
			for _, v := range c.votes {
				answers <- v
			}
			ctx, cancel := context.WithTimeout(t.Context(), c.limit)
			defer cancel()
			began := time.Now()
			winner, err := countVotes(ctx, answers, 3)
			require.ErrorIs(t, err, c.err, name)
			assert.Equal(t, c.want, winner.master, name)
			assert.Equal(t, c.takes, time.Since(began), name)
		})
	}
}
