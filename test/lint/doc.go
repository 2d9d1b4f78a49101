// Package lint runs `make lint` and `make verify` as tests of `make test`. So their findings are reported,
// and a missing linter is left out, like any other test.
package lint
