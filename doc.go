// Package coordsvc is the root of the coordination service: who is alive, who is leaving and how many
// seconds are left, which subscriptions are orphaned, exactly one survivor to take each over,
// and a call to your own automation when it matters.
//
// # What to read, in this order
//
//   - README.md and docs/tutorial.md: what it does
//   - internal/state: all that lasts, as records in tables
//   - internal/rules: what heartbeats, notifications, claims and the passing of time do to it; one of them, with the
//     table of its tests
//   - internal/coordinator: the use cases, a file each, on the ledger that one replica writes
//   - internal/api: the HTTP entrance, generated from openapi.yaml, with thin handlers
//   - internal/app: how the parts are put together, run and stopped
//   - docs/architecture.md and docs/decisions.md: the rest, and the reasons
//
// This package holds the HTTP contract, which the service serves at /openapi.yaml and validates its
// tests against, and the tests of what no single package can promise: who may import whom
// (arch_test.go), and that the documents speak of files, targets and libraries that exist (docs_test.go).
// It holds no behaviour.
package coordsvc

import _ "embed"

// OpenAPI is the HTTP contract, openapi.yaml as it stands at the root of the repository. Callers must not modify it.
//
//go:embed openapi.yaml
var OpenAPI []byte
