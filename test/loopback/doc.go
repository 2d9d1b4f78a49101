// Package loopback gives a test free addresses on this machine, and a TCP proxy that breaks the way to a server.
//
// It imports only the standard library. The Go client's tests use it, and a user's `go mod tidy` fetches all that those
// tests import.
package loopback
