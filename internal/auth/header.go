package auth

import (
	"net/http"
	"net/netip"
	"strings"
)

// Address returns the caller's IP address. The result is invalid for an in-process request.
func Address(r *http.Request) netip.Addr {
	remote, _ := netip.ParseAddrPort(r.RemoteAddr)
	return remote.Addr().Unmap()
}

// FromHeader extracts the bearer token from an Authorization header. The scheme is case-insensitive, and the token must
// have the syntax of RFC 6750, section 2.1.
func FromHeader(authorization string) (token string, ok bool) {
	scheme, rest, found := strings.Cut(strings.Trim(authorization, " \t"), " ")
	token = strings.TrimLeft(rest, " ")
	if !found || !strings.EqualFold(scheme, "Bearer") {
		return "", false
	}
	text := strings.TrimRight(token, "=")
	if text == "" || strings.ContainsFunc(text, func(r rune) bool { return !inToken(r) }) {
		return "", false
	}
	return token, true
}

// inToken reports whether a character is allowed in a bearer token, apart from its trailing padding.
func inToken(r rune) bool {
	return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-._~+/", r)
}
