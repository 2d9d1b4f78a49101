package api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/auth/ratelimit"
)

// limited allows one request a second, on a clock that stands still.
func limited(o *Options) {
	o.Limiter = ratelimit.New(ratelimit.Options{PerSecond: 1, Now: func() time.Time { return time.Time{} }})
}

func TestLimitCaller_RefusesEveryCallButProbesAndAWorkersOwn(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{api: limited})
	h.want(http.StatusOK, http.MethodGet, "/v1/peers", nil)
	on := target{group: "orders", instance: "w"}
	for name, call := range calls(t) {
		path, body := on.call(call.Path)
		r := h.do(call.Method, path, body)
		exempt := strings.HasSuffix(call.Path, "z")
		if isLimitedPerWorker(call) {
			continue
		}
		if assert.Equal(t, exempt, r.status != http.StatusTooManyRequests, name) && !exempt {
			assert.Equal(t, "1", r.header.Get("Retry-After"), name)
			assert.Equal(t, "limit-reached", slug(r.problem(t)), name)
		}
	}
}

func TestLimitRefused_CountsAWorkersWrongCallsAgainstItsCaller(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{api: limited})
	h.want(http.StatusBadRequest, http.MethodPost, "/v1/heartbeats", "{")
	for path, body := range map[string]string{
		"/v1/heartbeats": "{", "/v1/heartbeats/held": "{}", "/v1/heartbeats/batch": `{"heartbeats": [{}]}`,
		"/v1/shutdowns": "[]", "/v1/assignments/none/ack": "{}",
	} {
		h.want(http.StatusTooManyRequests, http.MethodPost, path, body)
	}
	h.want(http.StatusOK, http.MethodPost, "/v1/heartbeats", fields{"instance_id": "w"})
}

func TestLimitInstance_CountsEachWorkerAndEachCallApart(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{api: limited})
	beat := func(id string) fields { return fields{"instance_id": id} }
	for range 10 {
		h.want(http.StatusOK, http.MethodPost, "/v1/heartbeats", beat("loop"))
	}
	h.want(http.StatusTooManyRequests, http.MethodPost, "/v1/heartbeats", beat("loop"))
	h.want(http.StatusAccepted, http.MethodPost, "/v1/shutdowns", fields{"instance_id": "loop", "intent": "graceful"})

	var invented []fields
	for i := range 1100 {
		invented = append(invented, beat(fmt.Sprint("w", i)))
	}
	var reply apigen.HeartbeatBatchReply
	h.want(http.StatusOK, http.MethodPost, "/v1/heartbeats/batch", fields{"heartbeats": invented}).decode(t, &reply)
	assert.Equal(t, 999, reply.Accepted)
	assert.Equal(t, http.StatusTooManyRequests, reply.Rejected[0].Problem.Status)
	h.want(http.StatusOK, http.MethodPost, "/v1/heartbeats", beat("w0"))
}

func TestLimitInstance_OneHolderMayRenewManyElections(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{api: limited})
	for i := range 30 {
		path := fmt.Sprint("/v1/elections/e", i)
		var won apigen.ElectionAttempt
		h.want(http.StatusOK, http.MethodPost, path+"/acquire",
			fields{"identity": "w", "ttl_seconds": 60}).decode(t, &won)
		h.want(http.StatusOK, http.MethodPost, path+"/renew", fields{"identity": "w", "epoch": won.Epoch})
	}
}
