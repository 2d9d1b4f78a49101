// Package auth identifies callers and their permissions: principals, scopes and the token file.
//
// A token is a random string that its owner sends as `Authorization: Bearer …`. The file holds its id and its SHA-256,
// never the token: reading the file grants no access. A plain hash is enough, without salt and without stretching,
// because a token's secret has 256 bits of entropy from crypto/rand: there is no dictionary of those, and no two are
// alike.
//
// # Invariants
//
// Verify is lock-free and costs one hash and one comparison in constant time, whether the id is known or not. Neither a
// token nor a hash ever appears in an error or a log line, even if the file contains a token by mistake.
//
// # When something fails
//
// Open rejects an invalid file, and names the entry, the key and the expected value. If a later version is invalid, the
// last valid one stays in use. File logs that once, and Problem returns the cause until it is fixed. A missing or empty
// file revokes no token.
//
// # What it does not do
//
// It does not decide which scope a call needs, and limits no rate.
//
// # Issuers
//
// The file may also name Kubernetes ServiceAccounts, and identities of OpenID Connect. The package issuers checks their
// tokens, and signs people in.
//
// # Sessions
//
// A session is a signed cookie with the token's id, the time of the login, and the time of its last use. All replicas
// share the signing key, and only a logout is stored. So a session is valid at every replica, and ends as soon as its
// token expires or is revoked. It also ends after 30 idle minutes, and at the latest 12 hours after the login.
//
// The cookie is HttpOnly and SameSite, and has the prefix __Host- over TLS (RFC 6265bis).
//
// # Reasons
//
// Tokens are in a file, because liveness must not depend on an identity service or on the store. The file is polled,
// which also notices Kubernetes' swapped links. Tokens don't expire by default, because an expiry stops workers, and
// their prefix helps secret scanners. A ServiceAccount's token is checked with cached keys, because a TokenReview would
// need a cluster-wide role, and a request to the API server for each new token.
package auth
