package auth

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"regexp"
	"strings"
)

// A token is the prefix, its id, an underscore and its secret: coordsvc_ab12cd34_ and 52 more characters. The prefix
// lets scanners of source code find a token that was committed by mistake.
const (
	prefix       = "coordsvc_"
	idBytes      = 5  // 8 characters: enough for a file, which refuses one id twice
	secretBytes  = 32 // 52 characters
	idLength     = 8
	secretLength = 52
	tokenLength  = len(prefix) + idLength + 1 + secretLength
)

// alphabet is Crockford's base 32 in lower case: no letters that are read as others.
const alphabet = "0123456789abcdefghjkmnpqrstvwxyz"

// newToken generates a random token. It returns no error, because crypto/rand crashes the process if it fails.
func newToken() (token, id string) {
	encoding := base32.NewEncoding(alphabet).WithPadding(base32.NoPadding)
	random := make([]byte, idBytes+secretBytes)
	_, _ = rand.Read(random)
	id = encoding.EncodeToString(random[:idBytes])
	return prefix + id + "_" + encoding.EncodeToString(random[idBytes:]), id
}

// hash is the SHA-256 of a token, which is all that the file stores.
type hash = [sha256.Size]byte

// idOf returns the id within a token, or false for a malformed token.
func idOf(token string) (string, bool) {
	if len(token) != tokenLength || !strings.HasPrefix(token, prefix) || token[len(prefix)+idLength] != '_' {
		return "", false
	}
	return token[len(prefix) : len(prefix)+idLength], true
}

// validID reports whether a text has the form of a token's id.
func validID(id string) bool {
	return len(id) == idLength && strings.Trim(id, alphabet) == ""
}

// secretPattern matches anything that looks like a token or its hash, or like a part of one.
var secretPattern = regexp.MustCompile(`(?i)coordsvc_[0-9a-z]{8}_[0-9a-z]+|[0-9a-z]{40,}`)

// redacted is the text without anything that looks like a token or a hash. Errors quote what people wrote, and people
// paste tokens where they do not belong.
func redacted(text string) string {
	return secretPattern.ReplaceAllString(text, "(redacted)")
}
