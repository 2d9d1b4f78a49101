// Package certs loads the TLS certificate, reloads it when its files change, and verifies other replicas.
//
// Invariants: a connection is never made with half of a change, nor with files that cannot be used: the last good
// certificate goes on, and Problem says why.
//
// A replica trusts a caller that shows the replica's own certificate, because replicas often share one that names a
// service and no pod. Any other certificate must come from the given authorities. It must name the called host, or a
// name in the replica's own. So certificates can be renewed one replica at a time.
package certs
