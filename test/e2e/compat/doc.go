// Package compat compares this tree with the baseline, which is the newest release in testdata/released: the HTTP
// contract, the event schema, the Go, Python, TypeScript and Java packages, flags, settings, metrics and the chart. It
// accepts only the differences that package breaks lists. It also reads the records and token files of every release.
//
// docs/compatibility.md states the promises. The tests that need a running service are in package e2e.
package compat
