// Package compat compares this tree with the baseline in testdata/released: the HTTP contract, the event schema, the
// Go, Python and TypeScript packages, flags, settings, metrics, the chart's values and stored records.
// docs/compatibility.md states the promises. The tests that need running replicas are in package e2e.
package compat
