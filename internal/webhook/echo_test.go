package webhook

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/state"
)

func TestWithoutSecrets_HidesASecretInWhateverFormAndNothingElse(t *testing.T) {
	t.Parallel()
	w := &state.Webhook{ //nolint:gosec // of the test alone
		URL: "https://ann:open-sesame@example.com/coordination?signature=Qm%2Bx9%2FkL4wZ7",
		Headers: map[string]string{
			"X-Key": "a1b2c3d4e5", "X-Service": "payments-gateway", "X-Phrase": "correct horse battery",
			"Authorization": "Bearer Zq/8Lw/0pRt5Xy2v",
		},
		Template: `{"topic": "tenant-7f3k9", "message": "{{text}}"}`,
	}
	for response, want := range map[string]string{ //nolint:gosec // as above
		"wrong key a1b2c3d4e5":                             "wrong key [redacted]",
		"message for tenant-7f3k9":                         "message for [redacted]",
		"bad Zq/8Lw/0pRt5Xy2v":                             "bad [redacted]",
		`{"token":"Zq\/8Lw\/0pRt5Xy2v","error":"expired"}`: `{"token":"[redacted]","error":"expired"}`,
		"key a1b2c3d4… has expired":                        "key [redacted] has expired",
		"open-sesame is wrong":                             "[redacted] is wrong",
		"not correct horse battery, sorry":                 "not [redacted], sorry",
		"payments database is down":                        "payments database is down",
		"got Qm+x9/kL4wZ7":                                 "got [redacted]",
		"got Qm%2Bx9%2FkL4wZ7":                             "got [redacted]",
		"Basic YW5uOm9wZW4tc2VzYW1l":                       "Basic [redacted]",
		"no signature at /coordination: 1":                 "no signature at [redacted] 1",
		"no signature for coordination":                    "no signature for coordination",
	} {
		assert.Equal(t, want, withoutSecrets(w, response))
	}
}
