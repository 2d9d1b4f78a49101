// Package demo drives a simulated fleet against a service, over HTTP like any other workers.
//
// A round has five stories, and all groups are fine again between them:
//
//  1. A Deployment of 20 pods that only send heartbeats is rolled out.
//  2. A worker crashes. Survivors claim its orphans, wait until their claims are ready, and then report the work.
//  3. The Deployment gets a version that keeps crashing, and is rolled back.
//  4. Four workers of the Go client, which take their subscriptions from the service, are rolled out.
//  5. Rarer troubles: a conflict, an overdue drain, a hung worker and a mass staleness.
//
// Two more workers run periodic steps. An operator's webhook receiver verifies every signature and prints the calls.
//
// The timing is scripted, and all randomness comes from the seed, so two runs differ only in how long requests take.
//
// A worker whose heartbeat fails retries. A long outage of the service is reported once, and the fleet goes on when it
// is back. Run ends when its context does, with the webhook removed and all requests over.
//
// The package measures nothing, and uses only the service's public API.
package demo
