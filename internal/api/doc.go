// Package api is the HTTP entrance. Types, routes and the handlers' interface are generated from openapi.yaml into
// apigen. Each resource has a file of thin handlers. If a handler returns an error, its response is ignored.
//
//   - call.go, access.go, audit.go, rate.go: the contract's rules, applied before each handler
//   - body.go: request bodies, which package wire decodes
//   - problem.go, errors.go: the one table from error sentinels to application/problem+json
//   - handler.go: what stands around every request: panics, cross-site requests, security headers, HEAD
//   - stream.go: events as text/event-stream
//   - longpoll.go: reads that wait for a change
//   - docs.go: the reference page, rendered from the contract, without a network
//
// # Invariants
//
// Every route that is served stands in openapi.yaml and the other way round; every answer fits its schema (tests hold
// both). Ranges of values are judged by model alone; here only form and type are. A request that is refused with
// 4xx has changed nothing. An id in a path is unescaped exactly once.
//
// Heartbeats, plain and held, bypass the router and the strict server, because they are thousands of times more
// frequent than all other calls. They get the same answers as from the generated routes.
//
// # Failure
//
// A part that is away is a 503 with Retry-After, a panic a logged 500. A stream whose client does not read within the
// write timeout is cut; it resumes by Last-Event-ID. All streams end with the term.
//
// # What it does not do
//
// It listens on nothing, knows no TLS, and sets no read timeout: those are the server's that runs it.
package api

//go:generate sh -c "cd apigen && ../../../bin/oapi-codegen -config oapi-codegen.yaml ../../../openapi.yaml"
