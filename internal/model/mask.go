package model

import (
	"regexp"
	"strings"
)

// secretsInText match the places where an error's text usually has a secret. The first group of each is that secret.
var secretsInText = []*regexp.Regexp{
	// A URL's user and password. People rarely escape a slash or an @ in the password.
	regexp.MustCompile(`://([^\s/:@]*:\S*|[^\s/]*)@`),
	// The same, if the worker has cut its text off before the @. A number after the colon is a port.
	regexp.MustCompile(`://[^\s/:@\[]*:(\d*[^\s\d/@)'".,:;…][^\s/@]*)$`),
	// A value in a query or a fragment. Some libraries print it without the URL's host.
	regexp.MustCompile(`[?&#][\w.%\[\]-]+=([^\s&#'"<>]+)`),
	// A password in the connection string of a database.
	regexp.MustCompile(`(?i)\b(?:password|pwd)=('[^']*'|[^\s;&'"]+)`),
}

// MaskSecrets replaces the credentials and the query values of the URLs in a worker's error by asterisks. The text
// never grows, so it stays within its limit.
func MaskSecrets(text string) string {
	if !strings.ContainsAny(text, ":=") {
		return text
	}
	for _, pattern := range secretsInText {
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
	h.CrashCause = MaskSecrets(h.CrashCause)
	for name, reason := range h.Cannot {
		h.Cannot[name] = MaskSecrets(reason)
	}
}
