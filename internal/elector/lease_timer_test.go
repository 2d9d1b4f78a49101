package elector

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestLeaseTimer_BeginsAgainOnlyAfterARenewalOrAnOutage(t *testing.T) {
	t.Parallel()
	const length = time.Minute
	var timer LeaseTimer
	beginsAgain := func(renewal ...any) bool {
		timer.since -= time.Hour
		return Elapsed()+length <= timer.ExpiresAt(length, renewal...)
	}
	assert.True(t, beginsAgain("session", 1), "the first read")
	assert.False(t, beginsAgain("session", 1), "the same renewal")
	assert.True(t, beginsAgain("session", 2), "a new renewal")
	assert.True(t, beginsAgain("other", 2), "a new session")
	timer.Restart()
	assert.True(t, beginsAgain("other", 2), "an outage")
}
