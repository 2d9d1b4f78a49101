// Package cluster knows which replica leads, and forwards requests to it. Start with Replica.ServeHTTP.
//
// Without a leader, a request waits for Options.Wait and then gets 503. If a response is lost, only the calls that
// openapi.yaml marks as repeatable are retried. Others are retried only if they were certainly not executed. A replica
// that alone cannot reach the leader reports that it is not ready: see contact.go. A leader that nobody can reach
// offers the lead to the others: see offer.go.
//
// A forwarded request names its caller, signed with a secret that only replicas know. A replica that does not lead
// refuses it, so requests never loop. A replica whose process was frozen discards the requests that queued up
// meanwhile, because old heartbeats would make a dead worker seem alive.
//
// Standalone is the elector of a single replica. The package reads no request bodies and knows nothing about workers.
package cluster
