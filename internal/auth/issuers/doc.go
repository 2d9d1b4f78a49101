// Package issuers authenticates callers whose token an OpenID Connect issuer has signed: people, pipelines, and the
// pods of a Kubernetes ServiceAccount. It also signs people in, by the authorization code flow with PKCE.
//
// Each replica keeps the issuers' public keys. A request whose key is known never waits for an issuer, and neither does
// a session. The price: a token stays valid until it expires, and a session for its 12 hours, whatever happens at the
// issuer. The token file's newest version decides what they may do.
//
// Only the settings, the token file and the API server name issuers. No address from a token is ever called.
package issuers
