// Package compat compares this tree with the release in testdata/released: the HTTP contract, the Go API, flags,
// settings, metrics, the event schema and stored records. docs/compatibility.md states the promises. The tests that
// need running replicas are in package e2e.
package compat
