// Package program finds the programs that tests run: the service, its releases, and what scripts/install installs.
//
// The service is built from the sources as they are, into bin/test of the checkout. go build leaves an up-to-date
// program alone, so that only the first package that asks has to wait. Two that ask at once take turns.
//
// A test that needs a program which is not installed calls LeaveOut. No other reason to skip a test is allowed.
package program
