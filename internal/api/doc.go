// Package api is the HTTP API. Types, routes and the handlers' interface are generated from openapi.yaml into apigen.
// Each resource has a file of thin handlers. If a handler returns an error, its response is ignored.
//
//   - call.go, access.go, audit.go, rate.go: openapi.yaml's access rules, applied before each handler
//   - body.go: request bodies, which package wire decodes
//   - problem.go, errors.go: the one table from error sentinels to application/problem+json
//   - handler.go: the middleware for panics, cross-site requests, security headers and HEAD
//   - stream.go: events as text/event-stream
//   - longpoll.go: reads that wait for a change
//   - docs.go: the reference page, rendered from the contract, without a network
//
// # Invariants
//
// The served routes are exactly those of openapi.yaml, and every response matches its schema; tests check both. This
// package validates only syntax and types, and package model validates ranges. A request that is rejected with 4xx has
// changed nothing. An id in a path is unescaped exactly once.
//
// Heartbeats, including long-polling ones, bypass the router and the strict server, because they are thousands of times
// more frequent than all other calls. They get the same responses as from the generated routes. An unchanged heartbeat
// costs mostly cache misses, so even a call that returns at once is measurable: test for an unused feature before the
// call. BenchmarkHeartbeatCPUBesideTheRelease in test/load shows the effect.
//
// # Failure
//
// An unavailable dependency gives 503 with Retry-After, and a panic is logged and gives 500. A stream is closed if its
// client does not read within the write timeout, and resumes from Last-Event-ID. All streams end with the term.
//
// # What it does not do
//
// Listening, TLS and read timeouts are left to the server in package app.
package api

//go:generate sh -c "cd apigen && ../../../bin/oapi-codegen -config oapi-codegen.yaml ../../../openapi.yaml"
