package webhook

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state"
)

// withoutSecrets hides the values in a receiver's response that no page shows. Only those who may edit the
// webhook see the response, so this need not find every spelling. It keeps `webhook test` from putting them into a log.
func withoutSecrets(w *state.Webhook, response string) string {
	const shortest = 8 // a shorter value would also match ordinary words
	secrets := append(slices.Collect(maps.Values(w.Headers)), w.RoutingKey)
	if u, err := url.Parse(w.URL); err == nil {
		password, _ := u.User.Password()
		basic := base64.StdEncoding.EncodeToString([]byte(u.User.Username() + ":" + password))
		secrets = append(secrets, password, basic, u.RawQuery)
		if w.Format != "" {
			secrets = append(secrets, u.EscapedPath())
		}
	}
	for _, secret := range secrets {
		if len(secret) >= shortest {
			response = strings.ReplaceAll(response, secret, redacted)
		}
	}
	return response
}

// sentText returns what is kept of the bodies for a chat or a pager. A program's body is the stored event.
func sentText(w *state.Webhook, bodies [][]byte) string {
	const maxBytes = 8 << 10
	if w.Format == "" {
		return ""
	}
	text := string(bytes.Join(bodies, []byte("\n")))
	if w.RoutingKey != "" {
		quoted, _ := json.Marshal(w.RoutingKey) //nolint:errchkjson // a string
		text = strings.ReplaceAll(text, string(quoted), `"`+redacted+`"`)
	}
	return strings.ToValidUTF8(text[:min(len(text), maxBytes)], "")
}
