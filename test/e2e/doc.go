// Package e2e tests the real binary from outside, as workers, operators and init systems meet it: over HTTP, by
// signals, by exit codes, and by what is on disk afterwards.
//
// The build tag e2e has the tests that need only the service. The tag engines adds those with a store or a bus, and
// compat those with a release. COORDSVC_KILLS sets how often the crash test kills the service.
package e2e
