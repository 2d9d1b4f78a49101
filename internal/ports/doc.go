// Package ports declares the interfaces between the coordinator and its adapters: the elector, the bus and the metrics.
// An adapter imports this package instead of the coordinator, so it does not depend on the rules.
//
// The port of a store is ledger.Store. test/conformance has the tests that every adapter must pass.
package ports
