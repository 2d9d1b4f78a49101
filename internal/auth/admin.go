package auth

import (
	"crypto/sha256"
	"slices"
)

// NewToken returns a random token for Options.Admin.
func NewToken() string {
	token, _ := newToken()
	return token
}

// withAdmin returns a token file's content with an entry for an admin's token, unless it has one.
func withAdmin(path string, content []byte, token string) ([]byte, error) {
	id, isToken := idOf(token)
	if !isToken {
		return nil, &InvalidError{"the admin's token is not one of coordsvc; remove it, and a new one is created"}
	}
	if doc, _ := decode(content); slices.ContainsFunc(doc.entries, func(e entry) bool { return e.id == id }) {
		return content, nil
	}
	admin := Entry{Principal: Principal{Name: "admin", Scope: Admin}}
	return withEntry(path, content, entry{Entry: admin, id: id, hash: sha256.Sum256([]byte(token))})
}
