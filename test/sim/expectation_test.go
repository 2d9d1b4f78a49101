package sim

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

// figures are seconds. They come from a model of the rules in which no request takes time, so each has a tolerance.
// Where many handovers add up, or a step of a rollout is just missed, the figure allows for that too.
type figures struct {
	// ends is when the cause ends. If it is 0, the cause is watched for lasts, or for SIM_MINUTES, but at least
	// until the verdict is due.
	ends, lasts float64
	// down is the longest total time for which a subscription that could run is down.
	down float64
	// runs and even count from the end of the cause: until all runs, and until the spread is even.
	runs, even float64
	// failing is when the verdict first says so, or 0 for never. oldLeft is how many old workers must remain.
	failing float64
	oldLeft int
}

func tolerated(seconds float64) float64 { return seconds*1.5 + 10 }

type expectation struct {
	name string
	trouble
	figures
}

func playEach(t *testing.T, all []expectation) {
	t.Helper()
	skipIfShort(t)
	for _, e := range all {
		t.Run(e.name, func(t *testing.T) {
			t.Parallel()
			scenario(t, e.workers, e.names, defaults, e.play)
		})
	}
}

func (e expectation) play(t *testing.T, f *fleet) {
	t.Helper()
	limit := max(float64(60*fromEnv("SIM_MINUTES", troubledMinutes)), tolerated(e.failing))
	seconds := min(cmp.Or(e.lasts, forEver), limit)
	if e.ends > 0 {
		seconds = e.ends + tolerated(max(e.runs, e.even)) + 30
	}
	w := f.watch(e.trouble)
	w.play(15 * time.Second)
	f.elect() // the rules must not depend on a leader's memory
	w.play(time.Duration(seconds-15) * time.Second)
	t.Logf("down %.0f s, runs %.0f s, even %.0f s, failing %.0f s, %d old left, %d starts, %d grants",
		w.worstDown(), max(0, w.lastDown-e.ends), max(0, w.lastUneven-e.ends), w.failingAt, len(w.on("old")),
		len(f.processes)-e.workers, f.moves())

	defer w.checkFigures()
	assert.LessOrEqual(t, w.worstDown(), tolerated(e.down), "down")
	if e.sick > 0 {
		assert.Equal(t, 1, w.alarms["s1"], "alarms of what can run nowhere")
	}
	if e.failing > 0 {
		assert.Positive(t, w.failingAt, "failing")
		assert.Equal(t, e.ends == 0, f.rollout("").Verdict == model.VerdictFailing, "the verdict at the end")
		assert.LessOrEqual(t, w.failingAt, tolerated(e.failing), "failing")
		assert.GreaterOrEqual(t, len(w.on("old")), e.oldLeft, "old workers")
	} else {
		assert.Zero(t, w.failingAt, "failing")
	}
	if e.ends == 0 {
		return
	}
	assert.LessOrEqual(t, w.lastDown-e.ends, tolerated(e.runs), "runs")
	assert.LessOrEqual(t, w.lastUneven-e.ends, tolerated(e.even), "even")
	if len(w.on("new")) == e.workers {
		w.play(2 * time.Minute) // for the last proofs
		assert.Equal(t, model.VerdictComplete, f.rollout("new").Verdict)
	}
}
