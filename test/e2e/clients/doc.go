// Package clients tests the workers' side against the real service: the Go, Python, TypeScript and Java packages, the
// agent, and clients that other generators make from openapi.yaml. Each passes the stories of worker-check.
//
// The tests have the build tag clients. What the service does is tested elsewhere.
package clients
