package model

import (
	"regexp"
	"slices"
	"strings"
)

const (
	// secretName matches the end of a name whose value is a secret. A plain "key" is not enough, because a primary key
	// or a routing key is often what the reader of an error needs.
	secretName = `(?:(?i:password|passwd|pwd|passphrase|secret|token|` +
		`(?:api|access|secret|private|account|auth|license|signing|encryption|master)[_-]?key(?:_base)?)|[A-Z\d]_(?:KEY|PASS))`
	// quote may be escaped, because errors quote each other.
	quote  = `\\*['"]`
	quoted = `(?:b?\\*'([^']*[^'\\])|b?\\*"([^"]*[^"\\]))`
	bare   = `([^\s;&'"\\=][^\s;&'"]*)`
)

// maskRule finds one place where an error's text usually has a secret. Whichever group has matched is that secret.
type maskRule struct {
	pattern *regexp.Regexp
	// spares matches the finds that are ordinary text after all, or is nil.
	spares *regexp.Regexp
}

var (
	// isProse matches a find whose value is a word of a sentence, as in "invalid token: expired", or has no letters,
	// as in "unexpected token: }".
	isProse = regexp.MustCompile(`(?:\s[A-Z]?[a-z]{0,15}|\s[A-Z]{1,5}|\s\d{1,4}|\s)[^\pL\d]*$`)
	// isHarmless matches a find such as fencing_token=17, PWD=/srv or token: '<'.
	isHarmless = regexp.MustCompile(`^(?i:token)\W+\d*\W*$|^PWD=/`)

	endsInSecretName = regexp.MustCompile(`(?:` + secretName + `|(?i:authorization|cookie|^pass))$`)
	// endsInPosition matches the names of values that a receiver needs in order to resume the work.
	endsInPosition = regexp.MustCompile(`(?i)(?:(?:page|continuation|fencing)[_-]?token|partition[_-]?key)$`)
)

//nolint:gochecknoglobals // constant
var urlRules = []maskRule{
	// People rarely escape a slash or an @ in a URL's password. JSON may escape the slashes.
	{pattern: regexp.MustCompile(`:\\?/\\?/([^\s/:@]*:\d*[^\s\d/]\S*|[^\s/]*)@`)},
	// Go's driver for MySQL has a URL without a scheme, and Python's urllib takes a password for a port.
	{pattern: regexp.MustCompile(`\w:(\S+)@(?:tcp|unix)\(`)},
	{pattern: regexp.MustCompile(`nonnumeric port: '(\S+)@`)},
	// The worker may have cut its text off before the @. A number after the colon is a port.
	{pattern: regexp.MustCompile(`://[^\s/:@\[]*:(\d*[^\s\d/@)'".,:;…][^\s/@]*)$`)},
	// Some libraries print a query or a fragment without the URL's host.
	{pattern: regexp.MustCompile(`[?&#][\w.%\[\]-]+=([^\s&#'"<>]+)`)},
}

// nameRules are slow, so they run only on a text that has a part of such a name.
//
//nolint:gochecknoglobals // constant
var nameRules = []maskRule{
	// The value of an Authorization header follows the name of its scheme.
	{
		regexp.MustCompile(`(?i:\bbearer|authorization\W+b?\W?(?:basic|token|apikey)) +([^\s'"\\,;]+)`),
		regexp.MustCompile(`(?i) (?:tokens?|auth[a-z]*|scheme|header|prefix|credentials?|is|or|realm=|error=)\W*$`),
	},
	// A shell's variable may have any character, and ODBC puts such a password in braces. PWD is also a directory.
	{pattern: regexp.MustCompile(`[A-Z](?:PASSWORD|_PASSWORD|_PASS|_SECRET)=([^\s'"\\][^\s'"]*)|(?i:pwd|password)=\{([^}]+)`)},
	{pattern: regexp.MustCompile(`(?:PASSWORD|IDENTIFIED BY) '([^']+)`)},
	// PGPASSWORD=x, password = 'x', and Go's {Password:x}.
	{regexp.MustCompile(secretName + `(?:\s*=>?\s*` + quoted + `|=` + bare + `|:([^\s:/'"\\][^\s'"]*))`), isHarmless},
	// 'password': 'x' in Python, JSON or Ruby, and password: 'x' in Node.js or YAML.
	{regexp.MustCompile(secretName + `(?:` + quote + `\s*(?::|=>)\s*(?:` + quoted + `|(\d+))|: +` + quoted + `)`), isHarmless},
	// A header or a line of YAML has its name at the start.
	{pattern: regexp.MustCompile(`(?m)^\s*[\w.-]*` + secretName + `: +([^\s'"]+)\s*$`)},
	{regexp.MustCompile(secretName + `(?::| =) +` + bare), isProse},
	// A command's flag, in a line or in a list of arguments.
	{regexp.MustCompile(`--[\w-]*` + secretName + `(?:` + quote + `,\s*` + quoted + `| +` + bare + `)`), isProse},
	// The short flags of some programs, as `set -x` prints them.
	{pattern: regexp.MustCompile(`\b(?:mysql|mariadb)[\w-]* (?:[^|\n]* )?-p'?([^\s']+)|\bsshpass -p *'?([^\s']+)`)},
	{pattern: regexp.MustCompile(`\bcurl (?:[^|\n]* )?(?:-u|--user) *'?[^\s:]+:([^\s']+)`)},
}

// MaskSecrets replaces the passwords, tokens and keys in a worker's text by asterisks, and also the query values of its
// URLs. The text never grows, so it stays within its limit.
func MaskSecrets(text string) string {
	if strings.ContainsAny(text, ":=") {
		for _, rule := range urlRules {
			text = rule.apply(text)
		}
	}
	lower := strings.ToLower(text)
	nameHints := []string{
		"pass", "pwd", "secret", "token", "key", "bearer", "authorization", "identified", "mysql", "mariadb", "curl",
	}
	if slices.ContainsFunc(nameHints, func(hint string) bool { return strings.Contains(lower, hint) }) {
		for _, rule := range nameRules {
			text = rule.apply(text)
		}
	}
	return text
}

func (r maskRule) apply(text string) string {
	var masked strings.Builder
	done := 0
	for _, found := range r.pattern.FindAllStringSubmatchIndex(text, -1) {
		if r.spares != nil && r.spares.MatchString(text[found[0]:found[1]]) {
			continue
		}
		begin, end := matchedGroup(found)
		masked.WriteString(text[done:begin] + asterisks(text[begin:end]))
		done = end
	}
	if done == 0 {
		return text
	}
	return masked.String() + text[done:]
}

// matchedGroup returns the position of the first group that has taken part in a match.
func matchedGroup(found []int) (begin, end int) {
	for found = found[2:]; found[0] < 0; {
		found = found[2:]
	}
	return found[0], found[1]
}

func asterisks(secret string) string { return strings.Repeat("*", min(len(secret), 3)) }

// MaskSecrets masks the errors in a heartbeat, except for those in its Saves.
func (h *Heartbeat) MaskSecrets() {
	if h.CrashCause != "" {
		h.CrashCause = MaskSecrets(h.CrashCause)
	}
	for name, reason := range h.Cannot {
		h.Cannot[name] = MaskSecrets(reason)
	}
}

func maskValueOf(name, value string) string {
	if endsInSecretName.MatchString(name) && !endsInPosition.MatchString(name) {
		return asterisks(value)
	}
	return MaskSecrets(value)
}

// MaskedLabel returns a label as key=value, for a message that quotes it.
func MaskedLabel(key, value string) string { return key + "=" + maskValueOf(key, value) }
