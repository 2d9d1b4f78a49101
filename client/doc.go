// Package client is what a worker written in Go needs of coordsvc. With Run, the service decides what it serves:
//
//	err := client.Run(ctx, client.Options{Servers: []string{"http://127.0.0.1:8080"}, Group: "orders"},
//		map[string]client.Handler{"invoices-{0..15}": consumeInvoices, "stock": consumeStock})
//
// With Start, the worker decides:
//
//	worker, err := client.Start(ctx, client.Options{
//		Servers: []string{"http://127.0.0.1:8080"}, Group: "orders", InstanceID: "worker-1",
//		Subscriptions: []string{"invoices"},
//		OnDrain:       func(ctx context.Context, _ client.Departure) error { return consumer.Finish(ctx) },
//	})
//
// A Worker beats on a goroutine of its own, at the interval that the service advises, until ctx ends. Then it announces
// that it leaves, calls OnDrain, goes on beating while that runs, and reports at its end that it has finished, so that
// others may take over at once.
//
// What it promises its host:
//
//   - Start and the setters never wait for the network. Claim, Release and the others that take a context wait at most
//     Options.RequestTimeout for each server of the list.
//   - No error of the service ends the worker. It asks the next server of the list, then waits with jitter and asks
//     again.
//   - Handlers run on goroutines of their own: a slow one holds up no heartbeat, and a panic in one is logged and
//     contained.
//   - A claim is handed to OnClaim only when it may be started, an election's Lead runs only while the lease lasts by
//     this process' own clock.
//   - When Done is closed, no goroutine of the worker is left.
//
// What it does not do: it takes nothing over unless asked (Run, Claim, Campaign), and it cannot keep a process that
// was paused for minutes from writing afterwards. For that, hand the fencing token or epoch to what you write to.
//
// The calls themselves, all of them, are in the package rest.
package client
