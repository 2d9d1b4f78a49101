package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/coordsvc/coordsvc/internal/ports"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestForward_PassesTheCallerToTheLeader(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		asked := time.Now()
		r.set("a", func(w http.ResponseWriter, in *http.Request) {
			assert.True(t, IsForwarded(in))
			got, ok := r.verify(in)
			if !assert.True(t, ok) {
				return
			}
			assert.Equal(t, "192.0.2.1:1234", got.RemoteAddr)
			assert.Equal(t, "https", got.URL.Scheme)
			assert.True(t, ReadOnly(got.Context()))
			assert.WithinRange(t, ReceivedAt(got.Context()), asked, time.Now())
			assert.Empty(t, got.Header.Get("X-Forwarded-For"), "a client's word")
			body, err := io.ReadAll(got.Body)
			assert.NoError(t, err)
			_, _ = io.WriteString(w, got.Method+" "+got.URL.RequestURI()+" "+string(body))
		})
		r.leads("a")
		in := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/plans?group=a%2Fb",
			strings.NewReader("body"))
		in.URL.Scheme = "https"
		in.Header.Set("X-Forwarded-For", "10.0.0.1")
		in.Header.Set(headerProof, "forged")
		w := httptest.NewRecorder()
		r.forward(w, in)
		assert.Equal(t, http.StatusOK, w.Code)
		assert.Equal(t, "POST /v1/plans?group=a%2Fb body", w.Body.String())
	})
}

func TestVerify_RejectsTheSignatureOfAnotherRequest(t *testing.T) {
	t.Parallel()
	knows := func(secret string) *forwarder {
		s := newRig(t).forwarder
		s.setLeader(ports.Address{Secret: secret})
		return s
	}
	leader := knows(secret)
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/peers", http.NoBody)
	who := caller{address: "192.0.2.1:1", receivedAt: time.UnixMicro(1)}.String()
	r.Header.Set(headerCaller, who)
	r.Header.Set(headerProof, newSigner(secret).proof(http.MethodGet, "/v1/peers", who))
	_, ok := leader.verify(r)
	require.True(t, ok)
	for _, other := range []string{"of the next term", ""} {
		_, ok = knows(other).verify(r)
		assert.False(t, ok, "with the secret %q", other)
	}
	for name, change := range map[string]func(r *http.Request){
		"another method": func(r *http.Request) { r.Method = http.MethodDelete },
		"another path":   func(r *http.Request) { r.RequestURI = "/v1/leader/handoff" },
		"another caller": func(r *http.Request) { r.Header.Set(headerCaller, strings.Replace(who, "192", "127", 1)) },
	} {
		changed := r.Clone(t.Context())
		change(changed)
		_, ok := leader.verify(changed)
		assert.False(t, ok, name)
	}
}

func TestAwait_ARequestWaitsForALeader(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		r.set("a", answers("a"))
		time.AfterFunc(3*time.Second, func() { r.leads("a") })
		status, response, took := r.ask(http.MethodPost, "/v1/plans", "")
		assert.Equal(t, http.StatusOK, status)
		assert.Equal(t, "a", response)
		assert.InDelta(t, 3, took.Seconds(), 0.05)

		r.leads("")
		r.pass(time.Second)
		status, response, took = r.ask(http.MethodPost, "/v1/plans", "")
		assert.Equal(t, http.StatusServiceUnavailable, status)
		assert.Contains(t, response, "Nothing was done: there is no leader")
		assert.Equal(t, 5*time.Second, took)
	})
}

func TestFail_ABodyThatBreaksOffIsTheCallersFault(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		r.leads("a")
		w := httptest.NewRecorder()
		r.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/heartbeats",
			iotest.ErrReader(io.ErrUnexpectedEOF)))
		assert.Equal(t, http.StatusBadRequest, w.Code)
		assert.Empty(t, w.Header().Get("Retry-After"), "sending it again does not help")
		assert.Contains(t, w.Body.String(), "could not be read to its end")
	})
}

// What a refusal says may quote the caller.
func TestRefusal_ARefusalIsWellFormedWhateverItQuotes(t *testing.T) {
	t.Parallel()
	const detail = `switch to "<b>"`
	in := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", http.NoBody)
	w := httptest.NewRecorder()
	UnavailableResponse{Detail: detail}.ServeHTTP(w, in)
	var problem struct{ Detail string }
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), &problem))
	assert.Equal(t, detail, problem.Detail)

	in.Header.Set("Accept", "text/html")
	w = httptest.NewRecorder()
	UnavailableResponse{Detail: detail}.ServeHTTP(w, in)
	assert.Contains(t, w.Body.String(), "&lt;b&gt;")
}

func TestRefusal_APageWithoutALeaderReloads(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		in := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/peers", http.NoBody)
		in.Header.Set("Accept", "text/html,application/xhtml+xml")
		w := httptest.NewRecorder()
		r.ServeHTTP(w, in)
		assert.Equal(t, http.StatusServiceUnavailable, w.Code)
		assert.Equal(t, "2", w.Header().Get("Refresh"))
		assert.Contains(t, w.Body.String(), "there is no leader")
	})
}

// Without a leader every heartbeat of a fleet is refused: all are counted, and the log says so now and then.
func TestFail_RefusalsAreCountedAndDoNotFloodTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		results := map[bool]int{}
		s := newRig(t)
		s.opts.Wait, s.opts.Logger = 100*time.Millisecond, slog.New(slog.NewTextHandler(&log, nil))
		s.opts.OnForwarded = func(answered bool) { results[answered]++ }
		time.Sleep(time.Second)
		for range 300 { // half a minute
			s.ServeHTTP(httptest.NewRecorder(),
				httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/heartbeats", http.NoBody))
		}
		assert.Equal(t, map[bool]int{false: 300}, results)
		assert.Equal(t, 3, strings.Count(log.String(), "forwarding failed"), log.String())
		assert.Contains(t, log.String(), "requests=100")
	})
}

func TestAwait_SoManyWaitAndNoMore(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		var waiting sync.WaitGroup
		for range 3 {
			waiting.Go(func() { r.ask(http.MethodGet, "/v1/peers", "") })
		}
		synctest.Wait()
		status, response, took := r.ask(http.MethodGet, "/v1/peers", "")
		assert.Equal(t, http.StatusServiceUnavailable, status)
		assert.Contains(t, response, "too many requests wait")
		assert.True(t, r.refused.Load(), "the next leader must learn of it")
		assert.Zero(t, took)
		waiting.Wait()
	})
}

func TestRetry_ALostAnswerIsAskedForAgainWhereTwiceIsOnce(t *testing.T) {
	for request, again := range map[string]bool{
		"GET /v1/peers": true, "POST /v1/heartbeats": true, "POST /v1/heartbeats/batch": true,
		"POST /v1/shutdowns": true, "POST /v1/claims": true, "DELETE /v1/claims/clm_1": true,
		"POST /v1/elections/e/acquire": true, "POST /v1/elections/e/renew": true, "POST /v1/elections/e/release": true,
		"POST /v1/assignments": false, "POST /v1/webhooks": false,
		"POST /v1/plans/p/apply": false, "DELETE /v1/peers/w1": false, "POST /actions/drain": false,
		"PATCH /v1/webhooks/wh_1": false,
	} {
		bubble(t, func(t *testing.T, r *rig) {
			var attempts atomic.Int64
			r.set("a", func(w http.ResponseWriter, in *http.Request) {
				body, _ := io.ReadAll(in.Body)
				assert.Equal(t, "body", string(body), "all of it, each time")
				if attempts.Add(1) == 1 {
					breaks(w, in)
				}
			})
			r.leads("a")
			method, path, _ := strings.Cut(request, " ")
			status, response, _ := r.ask(method, path, "body")
			if again {
				assert.Equal(t, http.StatusOK, status, request)
				return
			}
			assert.Equal(t, http.StatusServiceUnavailable, status, request)
			assert.Contains(t, response, "may or may not have been applied", request)
			assert.EqualValues(t, 1, attempts.Load(), request)
		})
	}
}

func TestRetry_AnswersThatWereLostLeaveADoubt(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		r.set("a", breaks)
		r.leads("a")
		_, response, took := r.ask(http.MethodPost, "/v1/claims", "")
		assert.Contains(t, response, "may or may not have been applied")
		assert.Equal(t, 5*time.Second, took)
	})
}

func TestRetry_AlwaysRepeatsAnUnexecutedRequest(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		r.set("a", func(w http.ResponseWriter, _ *http.Request) { refuseNotExecuted(w) })
		r.leads("a")
		time.AfterFunc(time.Second, func() { r.set("a", nil) }) // it is gone
		time.AfterFunc(2*time.Second, func() { r.set("b", answers("b")); r.leads("b") })
		status, response, took := r.ask(http.MethodPost, "/v1/webhooks", "")
		assert.Equal(t, http.StatusOK, status)
		assert.Equal(t, "b", response)
		assert.InDelta(t, 2, took.Seconds(), 0.05)
	})
}

func TestRetry_BacksOffFromOneLeaderAndStartsAnewWithTheNext(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		var attempts atomic.Int64
		refuses := func(w http.ResponseWriter, _ *http.Request) {
			attempts.Add(1)
			refuseNotExecuted(w)
		}
		r.set("a", refuses)
		r.leads("a")
		time.AfterFunc(4*time.Second, func() { r.set("b", refuses); r.leads("b") }) // it is still loading
		time.AfterFunc(4*time.Second+firstPause/2, func() { r.set("b", answers("b")) })
		_, response, took := r.ask(http.MethodPost, "/v1/heartbeats", "")
		assert.Equal(t, "b", response)
		assert.Equal(t, 4*time.Second+firstPause, took)
		assert.Less(t, attempts.Load(), int64(30))
	})
}

func TestRetry_ALeaderThatIsReplacedBeforeItAnswersIsNotWaitedFor(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		r.set("a", hangs) // it is paused
		r.set("b", answers("b"))
		r.leads("a")
		time.AfterFunc(time.Second, func() { r.leads("") })
		time.AfterFunc(2*time.Second, func() { r.leads("b") })
		status, response, took := r.ask(http.MethodPost, "/v1/heartbeats", "")
		assert.Equal(t, http.StatusOK, status)
		assert.Equal(t, "b", response)
		assert.InDelta(t, 2.25, took.Seconds(), 0.05, "it had a moment to answer what it had begun")
	})
}

func TestRetry_ABodyThatIsTooLargeToKeepIsSentOnce(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		var attempts atomic.Int64
		r.set("a", func(w http.ResponseWriter, in *http.Request) {
			n, err := io.Copy(io.Discard, in.Body)
			assert.NoError(t, err)
			assert.EqualValues(t, 3*maxBufferedBody, n)
			attempts.Add(1)
			refuseNotExecuted(w)
		})
		r.leads("a")
		status, _, _ := r.ask(http.MethodPost, "/v1/heartbeats/batch", strings.Repeat("x", 3*maxBufferedBody))
		assert.Equal(t, http.StatusServiceUnavailable, status)
		assert.EqualValues(t, 1, attempts.Load())
	})
}

// A process that stands still does not look at its clock.
func TestPauses_ARequestRightAfterAPauseMayBeOld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := freezeDetector{began: time.Now()}
		time.Sleep(time.Second)
		p.tick()
		time.Sleep(minFreezeGap)
		assert.False(t, p.frozeRecently(), "a busy machine is no pause")
		held := time.Now()
		time.Sleep(minFreezeGap + 1)
		assert.True(t, p.frozeRecently())
		assert.True(t, p.frozeSince(held))
		time.Sleep(freezeBacklogWindow - 1)
		assert.True(t, p.frozeRecently())
		time.Sleep(time.Nanosecond)
		assert.False(t, p.frozeRecently())
		assert.False(t, p.frozeSince(time.Now()))
		assert.True(t, p.frozeSince(held), "whatever else was read since")
	})
}

func TestReadyFailsWhileTheLeaderIsUnreachable(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		r.opts.Clustered = true
		reasons := func() []string { _, why := r.Ready(); return why }
		r.pass(time.Minute + time.Second)
		assert.Equal(t, []string{"starting: no leader has answered yet"}, reasons())
		r.leads("a")
		r.pass(replicaTimeout)
		assert.Equal(t, []string{"starting: no leader has answered yet"}, reasons(), "it may have a twin")
		r.pass(time.Second)
		assert.Equal(t, []string{"the leader has not been reached for 16s"}, reasons())
		r.set("a", answers("ok"))
		r.pass(statusEvery)
		assert.Empty(t, reasons())
		assert.Equal(t, 7, r.Count())
		r.leads("")
		r.pass(time.Minute)
		assert.Empty(t, reasons(), "a lost leader leaves the replica ready")
	})
}

func TestServeHTTP_AStandbyForwardsAShutdownWhoseSenderHasLeft(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		var arrived []string
		r.set("a", func(_ http.ResponseWriter, in *http.Request) {
			body, _ := io.ReadAll(in.Body)
			arrived = append(arrived, string(body))
		})
		time.AfterFunc(3*time.Second, func() { r.leads("a") })
		sender, leave := context.WithTimeout(t.Context(), time.Second)
		defer leave()
		const body = `{"instance_id": "w", "finished": true}`
		r.ServeHTTP(httptest.NewRecorder(),
			httptest.NewRequestWithContext(sender, http.MethodPost, "/v1/shutdowns", strings.NewReader(body)))
		assert.Equal(t, []string{body}, arrived)
	})
}
