package elector

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// unsteady is held by another replica, and fails every read in its outages.
type unsteady struct {
	Lock

	fails func() bool
}

func (u unsteady) Read(context.Context, uint64, time.Duration) (LockState, error) {
	if u.fails() {
		return LockState{}, errors.New("connection refused")
	}
	return LockState{Session: "theirs", Holder: Holder{Identity: "b", Epoch: 1}}, nil
}

func TestRunResetsItsPauseOnceItSeesALeaderAndLogsEachOutageOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, log := time.Now(), &bytes.Buffer{}
		const long, blip = time.Minute, 200 * time.Millisecond
		e := New(Options{Identity: "a", Logger: slog.New(slog.NewTextHandler(log, nil)), Lock: unsteady{
			fails: func() bool { at := time.Since(began); return at < long || at > 2*long && at < 2*long+blip },
		}})
		ctx, cancel := context.WithTimeout(t.Context(), 2*long+3*blip)
		defer cancel()
		assert.NoError(t, e.Run(ctx))
		assert.Equal(t, "b", e.CurrentLeader())
		assert.Equal(t, 2, strings.Count(log.String(), `level=WARN msg="readiness of the election changed"`))
	})
}
