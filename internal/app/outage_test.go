package app_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCausesOfOutage_AStandbyWithoutConsulNamesTheCauseOnAStyledPage(t *testing.T) {
	consul := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "ACL not found", http.StatusForbidden)
	}))
	t.Cleanup(consul.Close)
	o := options(t)
	o.Consul.Addr, o.LeaderWait = consul.URL, 10*time.Millisecond
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, start(t, o).url+"/", http.NoBody)
	require.NoError(t, err)
	r.Header.Set("Accept", "text/html")
	assert.EventuallyWithT(t, func(t *assert.CollectT) {
		response, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		page, _ := io.ReadAll(response.Body)
		require.NoError(t, response.Body.Close())
		assert.Regexp(t, `(?s)href="/static/app.css".*The store \(consul\) is unavailable: .*ACL not found`, string(page))
	}, time.Minute, 10*time.Millisecond)
}
