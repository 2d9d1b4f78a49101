package model

import (
	"regexp"
	"strings"
)

// These match the places where an error's text usually has a secret. The first group of each is that secret.
var (
	// People rarely escape a slash or an @ in a URL's password. JSON may escape the slashes.
	urlCredentials = regexp.MustCompile(`:\\?/\\?/([^\s/:@]*:\d*[^\s\d/]\S*|[^\s/]*)@`)
	// Go's driver for MySQL has a URL without a scheme, and Python's urllib takes a password for a port.
	mysqlPassword  = regexp.MustCompile(`\w:(\S+)@(?:tcp|unix)\(`)
	passwordAsPort = regexp.MustCompile(`nonnumeric port: '(\S+)@`)
	// The worker may have cut its text off before the @. A number after the colon is a port.
	cutOffPassword = regexp.MustCompile(`://[^\s/:@\[]*:(\d*[^\s\d/@)'".,:;…][^\s/@]*)$`)
	// Some libraries print a query or a fragment without the URL's host.
	queryValue       = regexp.MustCompile(`[?&#][\w.%\[\]-]+=([^\s&#'"<>]+)`)
	databasePassword = regexp.MustCompile(`(?i)\b(?:password|pwd)=('[^']*'|[^\s;&'"]+)`)
)

// MaskSecrets replaces the credentials and the query values of the URLs in a worker's error by asterisks. The text
// never grows, so it stays within its limit.
func MaskSecrets(text string) string {
	if !strings.ContainsAny(text, ":=") {
		return text
	}
	for _, pattern := range []*regexp.Regexp{
		urlCredentials, mysqlPassword, passwordAsPort, cutOffPassword, queryValue, databasePassword,
	} {
		var masked strings.Builder
		done := 0
		for _, found := range pattern.FindAllStringSubmatchIndex(text, -1) {
			begin, end := found[2], found[3]
			masked.WriteString(text[done:begin] + strings.Repeat("*", min(end-begin, 3)))
			done = end
		}
		if done > 0 {
			text = masked.String() + text[done:]
		}
	}
	return text
}

// MaskSecrets masks the errors in a heartbeat, except for those in its Saves.
func (h *Heartbeat) MaskSecrets() {
	if h.CrashCause != "" {
		h.CrashCause = MaskSecrets(h.CrashCause)
	}
	for name, reason := range h.Cannot {
		h.Cannot[name] = MaskSecrets(reason)
	}
}
