// Package pods signs in callers with the projected token of a Kubernetes ServiceAccount.
//
// It checks a token with the cluster's public keys, and caches the result. A request whose key is known never waits
// for the API server. The price: a deleted pod's token stays valid until it expires.
package pods
