// Package client makes a Go program a worker of coordsvc. With Run, the service decides what it serves:
//
//	err := client.Run(ctx, client.Options{Servers: []string{"http://127.0.0.1:8080"}, Group: "orders"},
//		map[string]client.Handler{"invoices-{0..15}": consumeInvoices, "stock": consumeStock})
//
// With Watch, the program decides, and Job reports one run of a scheduled job:
//
//	err := client.Watch(ctx, options, consume)
//	err := client.Job(ctx, options, "backup", 25*time.Hour, backUp)
//
// Start is for elections, and for a program that owns its lifecycle:
//
//	worker, err := client.Start(ctx, client.Options{
//		Servers: []string{"http://127.0.0.1:8080"}, Group: "orders", InstanceID: "worker-1",
//		Subscriptions: []string{"invoices"},
//		OnDrain:       func(ctx context.Context, _ client.Departure) error { return consumer.Finish(ctx) },
//	})
//
// A Worker sends heartbeats on its own goroutine until ctx ends. It then announces its shutdown and calls OnDrain.
// Heartbeats continue until OnDrain returns. Finally it reports that it has finished, so that successors can start at
// once.
//
// Guarantees:
//
//   - Start and the setters never wait for the network. Claim, Release and the others that take a context wait at most
//     Options.RequestTimeout for each server of the list.
//   - The worker survives any outage, and any error page of a proxy. It fails over to the next server, then backs off
//     with jitter and retries.
//   - Handlers run on their own goroutines, so a slow handler delays no heartbeat. A panic is logged and recovered.
//   - OnClaim receives a claim only once its work may start, and an election's Lead runs only while the lease is valid
//     by this process's clock.
//   - When Done is closed, no goroutine of the worker is left.
//
// The worker takes over work only on request (Run, Claim, Campaign). It cannot stop a paused process from writing
// after it wakes. Let your database check the fencing token or epoch.
//
// The package rest has every call of the API.
package client
