package cli

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestInTurn_PassesAReplicaThatHangsWithinItsAnswer(t *testing.T) {
	hanging := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.NoError(t, http.NewResponseController(w).Flush())
		<-r.Context().Done()
	}))
	defer hanging.Close()
	s := newFakeService(t, answer{status: 200, body: "{}"})
	code, _, errOut := execute(t, nil, "status", "--server", hanging.URL+","+s.URL, "--timeout", "3s")
	assert.Equal(t, exitOK, code, errOut)
}

func TestInTurn_RepeatsARestartOnlyIfItCannotHaveArrived(t *testing.T) {
	s := newFakeService(t, answer{status: 429}, answer{status: 504}, answer{status: 200, body: "{}"})
	code, _, errOut := execute(t, nil, "workload", "restart", "g", "s", "--server", "http://127.0.0.1:1,"+s.URL)
	assert.Equal(t, exitUnreachable, code)
	assert.Contains(t, errOut, "may or may not")
	assert.Equal(t, []string{"GET " + readinessPath}, s.asked[2:])
}

func TestInTurn_LetsTheServiceSayWhetherItDidAnything(t *testing.T) {
	s := newFakeService(t, answer{
		status: 503,
		body:   `{"type":"urn:coordsvc:problem:unavailable","detail":"Nothing was done: there is no leader."}`,
	})
	code, _, errOut := execute(t, nil, "workload", "restart", "g", "s", "--server", s.URL)
	assert.Equal(t, exitUnreachable, code)
	assert.Contains(t, errOut, "Nothing was done")
	assert.NotContains(t, errOut, "may or may not")
}

func TestRetry_SaysThatAnUnansweredChangeMayStillTakeEffect(t *testing.T) {
	hanging := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		<-r.Context().Done()
	}))
	defer hanging.Close()
	_, _, errOut := execute(t, nil, "uncordon", "a", "--server", hanging.URL, "--timeout", "100ms")
	assert.Contains(t, errOut, "may still take effect")
	_, _, errOut = execute(t, nil, "workers", "--server", hanging.URL, "--timeout", "100ms")
	assert.NotContains(t, errOut, "may still take effect")
}

func TestDrain_WaitsPastTheDeadlineUntilTheEndIsCertain(t *testing.T) {
	s := newFakeService(t, answer{status: 200, body: `{"instance_id":"a","status":"healthy"}`}, answer{status: 201},
		answer{status: 200, body: `{"status":"terminated","end_uncertain":true}`},
		answer{status: 200, body: `{"status":"terminated"}`})
	code, _, errOut := execute(t, nil, "drain", "a", "--wait-timeout", "1m", "--server", s.URL)
	assert.Equal(t, exitOK, code, errOut)
	assert.Len(t, s.asked, 4)
}
