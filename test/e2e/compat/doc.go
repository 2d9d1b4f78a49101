// Package compat compares this tree with the baselines in testdata/released: the HTTP contract, the event schema, the
// Go, Python, TypeScript and Java packages, flags, settings, metrics, the chart and stored records.
// docs/compatibility.md states the promises. The tests that need a running service are in package e2e.
package compat
