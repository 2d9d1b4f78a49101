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

// A receiver may encode a part of a secret differently, or cut it off. So a word counts as secret if it shares
// shortestKey bytes with one. Ordinary words, such as "payments", must share shortestPhrase bytes.
const shortestKey, shortestPhrase = 8, 16

var (
	word      = regexp.MustCompile(`[^\s"'<>,;(){}]+`)
	plainText = regexp.MustCompile(`^[A-Za-z]?[a-z./_-]*$`)
)

// jsonValue matches a string in a template's field, which may be a key.
var jsonValue = regexp.MustCompile(`":\s*"((?:\\.|[^"\\])*)"`)

// withoutSecrets hides the words of a receiver's response that repeat a secret of the request.
func withoutSecrets(w *state.Webhook, response string) string {
	secrets := sentSecrets(w)
	for _, secret := range secrets {
		if len(secret) >= shortestKey && !isOneWord(secret) && strings.Contains(response, secret) {
			response = strings.ReplaceAll(response, secret, redacted)
		}
	}
	path := ""
	if u, err := url.Parse(w.URL); err == nil && len(u.Path) > 1 {
		path = u.Path // a page for "not found" often repeats it
	}
	return word.ReplaceAllStringFunc(response, func(text string) string {
		repeats := func(secret string) bool { return repeatsSecret(text, secret) }
		if path != "" && strings.Contains(text, path) || slices.ContainsFunc(secrets, repeats) {
			return redacted
		}
		return text
	})
}

func isOneWord(text string) bool { return word.FindString(text) == text }

func repeatsSecret(text, secret string) bool {
	if len(secret) >= shortestKey && strings.Contains(text, secret) {
		return true
	}
	mayBeOrdinary := !strings.ContainsAny(text, "/=")
	for ; len(text) >= shortestKey; text = text[1:] {
		part := text[:shortestKey]
		if mayBeOrdinary && plainText.MatchString(part) {
			if len(text) < shortestPhrase {
				continue
			}
			part = text[:shortestPhrase]
		}
		if strings.Contains(secret, part) {
			return true
		}
	}
	return false
}

func sentSecrets(w *state.Webhook) []string {
	all := append(slices.Collect(maps.Values(w.Headers)), w.RoutingKey)
	if _, credentials, found := strings.Cut(w.Headers["Authorization"], " "); found {
		all = append(all, credentials)
	}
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
		all = append(all, password, basic, base64.StdEncoding.EncodeToString([]byte(basic)))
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
