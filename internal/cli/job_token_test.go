package cli

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestBearer_RenewsOnlyTheJobsOwnExpiringToken(t *testing.T) {
	jwt := func(issuer string, lasts time.Duration) string {
		claims := fmt.Appendf(nil, `{"iss":%q,"aud":"coordsvc","exp":%d}`, issuer, time.Now().Add(lasts).Unix())
		encode := base64.RawURLEncoding.EncodeToString
		return encode([]byte(`{"alg":"RS256"}`)) + "." + encode(claims) + ".c2ln"
	}
	renewed := jwt("ci", time.Hour)
	sent := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
		if r.URL.Path != "/new" {
			sent <- token
		} else if token != "job" || r.URL.RawQuery != "audience=coordsvc&v=2" {
			return
		}
		_, _ = fmt.Fprintf(w, `{"value":%q}`, renewed)
	}))
	defer server.Close()
	for given, renews := range map[string]bool{
		jwt("ci", -time.Hour): true, jwt("ci", 30*time.Second): true,
		jwt("ci", 2*time.Hour): false, jwt("other", -time.Hour): false, "an-access-token": false,
	} {
		env := []string{envToken + "=" + given, envJobIssuer + "=" + server.URL + "/new?v=2", envJobProof + "=job"}
		code, _, errOut := execute(t, env, "workers", "--server", server.URL)
		require.Equal(t, exitOK, code, errOut)
		assert.Equal(t, map[bool]string{true: renewed, false: given}[renews], <-sent)
	}
}
