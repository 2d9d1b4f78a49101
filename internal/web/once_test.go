package web

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

// What leaves no state that a second submission could find is told apart by its form; the answer is the same, secret
// included, because a browser without script shows the second answer only.
func TestOnce_ATestAndARotationThatAreSentTwiceAreDoneOnce(t *testing.T) {
	for _, c := range []struct{ path, did string }{
		{"/actions/test?webhook=wh_1", "test wh_1"},
		{"/actions/rotate-secret?webhook=wh_1", "rotate wh_1 24h0m0s"},
	} {
		path, did := c.path, c.did
		s := hooked()
		h := site1(t, s)
		action, form := asked(t, get(t, h, path).Body.String())
		require.NotEmpty(t, form.Get("once"), path)
		first := post(t, h, action, form)
		s.hooks.endpoints[0].UpdatedAt = now.Add(time.Second) // as a rotation does
		second := post(t, h, action, form)
		assert.Equal(t, first.Code, second.Code, path)
		assert.Equal(t, first.Body.String(), second.Body.String(), path)
		assert.Equal(t, []string{did}, s.deeds.all(), path)

		w := do(t, h, path) // a page that is asked for anew is another form
		assert.Equal(t, first.Code, w.Code, path)
		assert.Equal(t, []string{did, did}, s.deeds.all(), path)
	}
}

func TestOnce_AFormThatFailedMayBeSentAgain(t *testing.T) {
	s := hooked()
	h := site1(t, s)
	action, form := asked(t, get(t, h, "/actions/test?webhook=wh_1").Body.String())
	s.deeds.fail("test", model.ErrUnavailable)
	assert.Equal(t, http.StatusServiceUnavailable, post(t, h, action, form).Code)
	s.deeds.fail("test", nil)
	assert.Equal(t, http.StatusSeeOther, post(t, h, action, form).Code)
	assert.Equal(t, []string{"test wh_1"}, s.deeds.all())
}

// The browser hangs up on the first of two clicks: what it began goes on, and the second waits for it.
func TestOnce_ASecondClickWaitsForTheFirstAndGetsItsAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := submissionLog{sent: map[string]*submission{}}
		began, goOn := make(chan struct{}), make(chan struct{})
		acts := 0
		act := func(ctx context.Context) (outcome, error) {
			acts++
			close(began)
			<-goOn
			return outcome{objects: 7}, ctx.Err()
		}
		hungUp, hangUp := context.WithCancel(t.Context())
		var both sync.WaitGroup
		both.Go(func() {
			out, repeated, err := o.do(hungUp, now, "x", act)
			assert.NoError(t, err)
			assert.False(t, repeated)
			assert.Equal(t, 7, out.objects)
		})
		<-began
		hangUp()
		both.Go(func() {
			out, repeated, err := o.do(t.Context(), now, "x", act)
			assert.NoError(t, err)
			assert.True(t, repeated)
			assert.Equal(t, 7, out.objects)
		})
		synctest.Wait()
		close(goOn)
		both.Wait()
		assert.Equal(t, 1, acts)

		_, repeated, err := o.do(
			t.Context(),
			now.Add(submissionRetention),
			"y",
			func(context.Context) (outcome, error) {
				return outcome{}, errors.New("no")
			},
		)
		assert.False(t, repeated)
		require.Error(t, err)
		assert.True(t, o.known("x"))
		assert.False(t, o.known("y"), "what failed may be tried again")
		_, _, err = o.do(t.Context(), now.Add(submissionRetention+1), "z",
			func(context.Context) (outcome, error) { return outcome{}, nil })
		require.NoError(t, err)
		assert.False(t, o.known("x"), "a secret is not kept")
	})
}
