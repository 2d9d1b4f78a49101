package state

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAddSample_KeepsBothEndsAndABriefOutage(t *testing.T) {
	t.Parallel()
	const seconds = 3600
	var samples []Sample
	for i := range int32(seconds) {
		next := Sample{Segments: Segments{New: i, Old: seconds - i}, At: int64(i) * 1000}
		if i == 700 {
			next.WithoutWorker = 9
		}
		samples = AddSample(samples, next)
	}
	require.Len(t, samples, MaxSamples)
	assert.Zero(t, samples[0].At)
	assert.EqualValues(t, seconds-1, samples[MaxSamples-1].New)
	outages := 0
	for i := range samples[1:] {
		assert.LessOrEqual(t, samples[i+1].At-samples[i].At, int64(2*seconds*1000/MaxSamples), "they stay even")
		outages += int(samples[i].WithoutWorker)
	}
	assert.Equal(t, 9, outages)
}
