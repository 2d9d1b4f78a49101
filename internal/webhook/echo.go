package webhook

import (
	"encoding/base64"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/state"
)

// secretPrefixBytes is how many leading bytes of a secret are searched for in a response. A receiver may encode the
// rest differently, or cut it off.
const secretPrefixBytes = 8

// jsonValue matches a string in a template's field, which may be a key.
var jsonValue = regexp.MustCompile(`":\s*"((?:\\.|[^"\\])*)"`)

// withoutSecrets cuts a receiver's response off where it begins to repeat a secret of the request.
func withoutSecrets(w *state.Webhook, response string) string {
	secrets := strings.Join(sentSecrets(w), "\n")
	path := ""
	if u, err := url.Parse(w.URL); err == nil && len(u.Path) > 1 {
		path = u.Path // a page for "not found" often repeats it
	}
	for at := range len(response) {
		rest := response[at:]
		isSecret := len(rest) >= secretPrefixBytes && strings.Contains(secrets, rest[:secretPrefixBytes])
		if isSecret || path != "" && strings.HasPrefix(rest, path) {
			return strings.ToValidUTF8(response[:at], "") + redacted
		}
	}
	return response
}

func sentSecrets(w *state.Webhook) []string {
	all := append(slices.Collect(maps.Values(w.Headers)), w.RoutingKey)
	for _, value := range jsonValue.FindAllStringSubmatch(w.Template, -1) {
		all = append(all, placeholder.ReplaceAllString(value[1], "\n"))
	}
	u, err := url.Parse(w.URL)
	if err != nil {
		return all
	}
	if u.User != nil {
		password, _ := u.User.Password()
		basic := u.User.Username() + ":" + password
		all = append(all, basic, base64.StdEncoding.EncodeToString([]byte(basic)))
	}
	for pair := range strings.SplitSeq(u.RawQuery, "&") {
		value := pair[strings.Index(pair, "=")+1:]
		decoded, _ := url.QueryUnescape(value)
		all = append(all, value, decoded)
	}
	const longestWord = 15 // ignores ordinary words in a URL's path, such as "workflows"
	for segment := range strings.SplitSeq(u.Path, "/") {
		if len(segment) > longestWord {
			all = append(all, segment)
		}
	}
	return all
}
