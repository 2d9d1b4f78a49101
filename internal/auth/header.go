package auth

import (
	"net/http"
	"net/netip"
	"strings"
)

// Address is the caller's IP address. It is invalid if the request came over no network.
func Address(r *http.Request) netip.Addr {
	remote, _ := netip.ParseAddrPort(r.RemoteAddr)
	return remote.Addr().Unmap()
}

// FromHeader returns the token of an Authorization header that has one: the scheme Bearer in any case, spaces, and a
// token of the characters that RFC 6750 (section 2.1) and RFC 9110 (token68) know.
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
