package teams

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

func TestAnHourlyJobPagesOnlyForAMissedRun(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := newDay(t, 1)
		d.team = team{
			Incarnation: true, Finishes: true, NewIDs: true, Naming: oneQueue, Size: 1, Drain: sendsNothing,
			Timeout: 15 * time.Second, AlertAfter: 30 * time.Second,
		}
		d.begin()
		d.slots[0].terminate()
		time.Sleep(time.Minute)
		require.Len(t, d.receivers.all(), 1)
		assert.Regexp(t, "(?s)task-0 stopped .*--next-run-within", d.receivers.all()[0].Text)

		d.operate(func(ctx context.Context, r *replica) error {
			w := model.DefaultWorkload(group)
			w.AlertAfter = 90 * time.Minute
			_, err := r.Declare(ctx, w, coordinator.DeclareOptions{})
			return err
		})
		for run := range 2 {
			job := d.launch(0, 0)
			time.Sleep(20 * time.Second)
			job.terminate()
			if run == 0 {
				time.Sleep(30 * time.Minute)
				d.failOver(t.Context(), d.dice)
				time.Sleep(30 * time.Minute)
			}
		}
		time.Sleep(89 * time.Minute)
		require.Len(t, d.receivers.all(), 2, "the first page, and its end")
		time.Sleep(2 * time.Minute)
		require.Len(t, d.receivers.all(), 3)
		assert.Regexp(t, "(?s)task-2 stopped 90 min ago.*its next run is overdue", d.receivers.all()[2].Text)
	})
}
