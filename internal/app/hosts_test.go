package app

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRequireKnownHost(t *testing.T) {
	t.Parallel()
	const foreign = "rebound.example:8080"
	allowed := []string{"*.corp.example"}
	for _, c := range []struct {
		o      Options
		host   string
		serves bool
	}{
		{Options{}, foreign, false},
		{Options{}, "127.0.0.1.rebound.example", false},
		{Options{}, "localhost.rebound.example", false},
		{Options{}, "127.0.0.1:8080", true},
		{Options{}, "[::ffff:10.0.0.1]:8080", true},
		{Options{}, "LOCALHOST.:8080", true},
		{Options{}, "coordsvc.localhost", true},
		{Options{}, "coordsvc-1:8080", true},
		{Options{DashboardURL: "https://Ops.example/coordination"}, "ops.example", true},
		{Options{AdvertiseURL: "http://a.example:81", ReplicaURL: "http://b.example:81"}, "b.example:81", true},
		{Options{AllowedHosts: allowed}, "coordsvc.corp.example", true},
		{Options{AuthFile: "tokens.yaml"}, foreign, true},
		{Options{InsecureNoAuth: true}, foreign, true},
		{Options{InsecureNoAuth: true, AllowedHosts: allowed}, foreign, false},
	} {
		handler := requireKnownHost(http.NotFoundHandler(), &c.o)
		serves := func(host string) bool {
			r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/backup", http.NoBody)
			w := httptest.NewRecorder()
			r.Host = host
			handler.ServeHTTP(w, r)
			return w.Code != http.StatusForbidden
		}
		assert.True(t, serves("localhost"))
		assert.Equal(t, c.serves, serves(c.host), c.host)
		assert.Equal(t, c.serves, serves(c.host), "%s again", c.host)
	}
}
