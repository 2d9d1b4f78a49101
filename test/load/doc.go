// Package load has the benchmarks of the whole service, which `make bench` prints and docs/performance.md explains.
// They need the build tag load.
//
// A machine drifts between minutes, so only ratios of one run mean much. The yardsticks are in bare_test.go.
package load
