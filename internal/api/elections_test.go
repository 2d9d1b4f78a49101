package api

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

func tourElections(h *harness) {
	t := h.t
	var a apigen.ElectionAttempt
	h.want(200, "POST", "/v1/elections/nightly%2Freport/acquire", `{"identity":"w-1","ttl_seconds":3600}`).decode(t, &a)
	assert.True(t, a.IsLeader)
	assert.Equal(t, "nightly/report", a.Name)
	assert.Equal(t, "w-1", *a.CurrentLeader)
	epoch := a.Epoch
	assert.Positive(t, epoch)
	assert.Positive(t, a.LeaseRemainingSeconds)
	h.want(200, "POST", "/v1/elections/nightly%2Freport/acquire", `{"identity":"w-2","ttl_seconds":1.5}`).decode(t, &a)
	assert.False(t, a.IsLeader)
	assert.Equal(t, "w-1", *a.CurrentLeader)
	h.want(200, "POST", "/v1/elections/nightly%2Freport/renew", fields{"identity": "w-1", "epoch": epoch}).decode(t, &a)
	assert.True(t, a.IsLeader)
	for _, call := range []string{"renew", "release"} {
		refused := h.want(409, "POST", "/v1/elections/nightly%2Freport/"+call,
			`{"identity":"w-2","epoch":1}`).problem(t)
		assert.Equal(t, "not-holder", slug(refused))
		assert.Equal(t, "w-1", refused.Holder)
		h.want(404, "POST", "/v1/elections/none/"+call, `{"identity":"w-2","epoch":1}`)
	}
	var e apigen.Election
	h.want(200, "GET", "/v1/elections/nightly%2Freport", nil).decode(t, &e)
	assert.EqualValues(t, "held", e.State)
	held := e.Version
	h.want(404, "GET", "/v1/elections/none", nil)
	h.want(404, "GET", "/v1/elections/none?wait=30s", nil)
	var list apigen.ElectionList
	h.want(200, "GET", "/v1/elections?state=held&identity=w-1&limit=1", nil).decode(t, &list)
	assert.Equal(t, 1, list.Total)
	for range 2 {
		h.want(200, "POST", "/v1/elections/nightly%2Freport/release",
			fields{"identity": "w-1", "epoch": epoch}).decode(t, &e)
		assert.EqualValues(t, "released", e.State)
		assert.Nil(t, e.CurrentLeader)
		assert.NotNil(t, e.EndedAt)
	}
	h.want(200, "GET", "/v1/elections/nightly%2Freport?wait=30&version="+held, nil).decode(t, &e)
	assert.NotEqual(t, held, e.Version)
}

func TestAcquireElection_WrongElectionRequestsNameTheField(t *testing.T) {
	t.Parallel()
	h := start(t)
	for _, wrong := range []struct {
		status     int
		call, body string
		pointers   []string
	}{
		{422, "acquire", `{}`, []string{"/identity", "/ttl_seconds"}},
		{422, "acquire", `{"identity":"a","ttl_seconds":0.999}`, []string{"/ttl_seconds"}},
		{422, "acquire", `{"identity":"a","ttl_seconds":3600.1}`, []string{"/ttl_seconds"}},
		{422, "acquire", `{"identity":"a","ttl_seconds":-1e300}`, []string{"/ttl_seconds"}},
		{400, "acquire", `{"identity":"a","ttl_seconds":"30s"}`, []string{"/ttl_seconds"}},
		{422, "renew", `{"identity":"","epoch":0}`, []string{"/identity", "/epoch"}},
		{422, "renew", `{"identity":"a","epoch":-1}`, []string{"/epoch"}},
		{400, "release", `{"identity":[1],"epoch":1.5}`, []string{"/identity", "/epoch"}},
		{422, "release", `{"identity":"a"}`, []string{"/epoch"}},
	} {
		p := h.want(wrong.status, "POST", "/v1/elections/e/"+wrong.call, wrong.body).problem(t)
		var pointers []string
		for _, f := range p.Errors {
			pointers = append(pointers, f.Pointer)
		}
		assert.Equal(t, wrong.pointers, pointers, wrong.body)
	}
	h.want(422, "POST", "/v1/elections/%01/acquire", `{"identity":"a","ttl_seconds":1}`)
	h.want(404, "GET", "/v1/elections/e", nil)
}

func TestAcquireElection_TheNamesOfElectionsAreLimited(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{service: func(o *coordinator.Options) { o.Rules.MaxElections = 1 }})
	h.want(200, "POST", "/v1/elections/e/acquire", `{"identity":"a","ttl_seconds":30}`)
	r := h.want(429, "POST", "/v1/elections/f/acquire", `{"identity":"a","ttl_seconds":30}`)
	assert.Contains(t, r.problem(t).Detail, "no more elections for the group default: --max-elections is 1")
	assert.NotEmpty(t, r.header.Get("Retry-After"))
}

func TestReadWait_AWaitThatCannotBeIsRefused(t *testing.T) {
	t.Parallel()
	h := start(t)
	for _, wait := range []string{"", "soon", "-1", "61s", "60.001", "NaN", "1e300", "2m"} {
		for _, path := range []string{"/v1/elections/e?wait=", "/v1/orphans?claimable=true&wait="} {
			p := h.want(422, "GET", path+wait, nil).problem(t)
			require.Len(t, p.Errors, 1)
			assert.Equal(t, "/wait", p.Errors[0].Pointer, wait)
		}
	}
	p := h.want(422, "GET", "/v1/orphans?wait=1s", nil).problem(t)
	assert.Contains(t, p.Detail, "add claimable=true")
	for _, wait := range []string{"0", "0s", "0.01", "10ms"} {
		h.want(200, "GET", "/v1/orphans?claimable=true&wait="+wait, nil)
	}
}

// waiting starts a request that waits, and returns once it does.
func (h *harness) waiting(path string) <-chan reply {
	h.t.Helper()
	before := h.api.Polls()
	answered := make(chan reply, 1)
	go func() { answered <- h.do("GET", path, nil) }()
	require.Eventually(h.t, func() bool { return h.api.Polls() > before }, testTimeout, time.Millisecond)
	return answered
}

func TestLongPoll_AWaitingRequestIsAnsweredAtTheChange(t *testing.T) {
	t.Parallel()
	h := start(t)
	orphans := h.waiting("/v1/orphans?claimable=true&group=orders&wait=60s")
	h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"w-1","group":"orders","subscriptions":["s"]}`)
	h.want(202, "POST", "/v1/shutdowns",
		`{"instance_id":"w-1","group":"orders","intent":"graceful","drain_timeout_seconds":0}`)
	r := <-orphans
	var list apigen.OrphanList
	r.decode(t, &list)
	assert.Equal(t, 1, list.Total)

	var won apigen.ElectionAttempt
	h.want(200, "POST", "/v1/elections/e/acquire", `{"identity":"a","ttl_seconds":30}`).decode(t, &won)
	changed := h.waiting("/v1/elections/e?wait=60s")
	h.want(200, "POST", "/v1/elections/e/release", fields{"identity": "a", "epoch": won.Epoch})
	r = <-changed
	var e apigen.Election
	r.decode(t, &e)
	assert.EqualValues(t, "released", e.State)
}

func TestLongPoll_WaitingRequestsAreBoundedAndEndWithTheService(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{api: func(o *Options) { o.MaxPolls = 1 }})
	answered := h.waiting("/v1/orphans?claimable=true&wait=60s")
	r := h.want(429, "GET", "/v1/orphans?claimable=true&wait=60s", nil)
	assert.Equal(t, "limit-reached", slug(r.problem(t)))
	assert.NotEmpty(t, r.header.Get("Retry-After"))
	h.want(200, "GET", "/v1/orphans?claimable=true", nil)
	h.endTerm()
	r = <-answered
	assert.Equal(t, http.StatusOK, r.status)
	assert.Zero(t, h.api.Polls())
	h.want(503, "GET", "/v1/orphans?claimable=true&wait=60s", nil)
}

func TestLongPoll_AWaitingRequestEndsWithItsClient(t *testing.T) {
	t.Parallel()
	h := start(t)
	ctx, leave := context.WithCancel(t.Context())
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, h.url+"/v1/orphans?claimable=true&wait=60s", http.NoBody)
	require.NoError(t, err)
	gone := make(chan error, 1)
	go func() {
		response, err := h.client.Do(r)
		if err == nil {
			_ = response.Body.Close()
			err = errors.New("answered")
		}
		gone <- err
	}()
	require.Eventually(t, func() bool { return h.api.Polls() == 1 }, testTimeout, time.Millisecond)
	leave()
	require.ErrorIs(t, <-gone, context.Canceled)
	require.Eventually(t, func() bool { return h.api.Polls() == 0 }, testTimeout, time.Millisecond)
}

func TestLongPoll_AnAnswerMayComeLaterThanTheServersOwnLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := startInBubble(t, setup{server: shortWriteTimeout})
		h.want(200, "GET", "/v1/orphans?claimable=true&wait=300ms", nil)
	})
}

func TestGetElection_CountsTheLeaseDown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := startInBubble(t, setup{})
		var a apigen.ElectionAttempt
		h.want(200, "POST", "/v1/elections/e/acquire", `{"identity":"a","ttl_seconds":30}`).decode(t, &a)
		assert.InDelta(t, 30, a.LeaseRemainingSeconds, 0)
		time.Sleep(10 * time.Second)
		h.want(200, "POST", "/v1/elections/e/acquire", `{"identity":"b","ttl_seconds":30}`).decode(t, &a)
		assert.InDelta(t, 20, a.LeaseRemainingSeconds, 0.11, "the timers advance in ticks of 0.1 s")
	})
}

func shortWriteTimeout(s *httptest.Server) { s.Config.WriteTimeout = 100 * time.Millisecond }

func TestAnswerTo_NotHolderErrorsAreMapped(t *testing.T) {
	t.Parallel()
	a := &API{errorMappings: errorMappings()}
	out := a.responseFor(&model.NotHolderError{Identity: "a", Epoch: 1})
	assert.Equal(t, http.StatusConflict, out.problem.Status)
	assert.Nil(t, out.problem.Holder)
}

func TestReleaseElection_ElectionCallsReadTheGroupInTheBodyAndReleaseWithEpochZero(t *testing.T) {
	t.Parallel()
	h := start(t)
	var a apigen.ElectionAttempt
	for _, group := range []string{"default", "one", "two"} {
		h.want(200, "POST", "/v1/elections/e/acquire", fields{"group": group, "identity": group, "ttl_seconds": 600}).
			decode(t, &a)
		assert.Equal(t, []any{group, true}, []any{a.Group, a.IsLeader})
	}
	h.want(200, "POST", "/v1/elections/e/renew", fields{"group": "two", "identity": "two", "epoch": a.Epoch})
	h.want(200, "POST", "/v1/elections/e/renew?group=two", fields{"group": "one", "identity": "two", "epoch": a.Epoch})
	h.want(422, "POST", "/v1/elections/e/renew", `{"group":"two","identity":"two","epoch":0}`)
	h.want(422, "POST", "/v1/elections/e/release", `{"group":"two","identity":"two"}`)
	h.want(409, "POST", "/v1/elections/e/release", `{"group":"two","identity":"one","epoch":0}`)
	for range 2 {
		var e apigen.Election
		h.want(200, "POST", "/v1/elections/e/release", `{"group":"two","identity":"two","epoch":0}`).decode(t, &e)
		assert.Equal(t, []any{apigen.ElectionStateReleased, a.Epoch}, []any{e.State, e.Epoch})
	}
}

func TestMakeRoomLetsNoGroupKeepAnotherFromWaiting(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{api: func(o *Options) { o.MaxPolls = 2 }})
	const wait = "/v1/orphans?claimable=true&wait=60s&group="
	oldest, newest := h.waiting(wait+"busy"), h.waiting(wait+"busy")
	h.want(429, "GET", wait+"busy", nil)
	h.want(200, "GET", "/v1/orphans?claimable=true&wait=1ms&group=other", nil)
	assert.Equal(t, http.StatusOK, (<-newest).status)
	assert.Empty(t, oldest)
	h.endTerm()
	<-oldest
}
