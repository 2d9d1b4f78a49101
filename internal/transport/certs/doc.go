// Package certs loads the TLS certificate, reloads it when its files change, and verifies other replicas.
//
// A connection never uses half-written or invalid files. The last valid certificate stays in use instead, and Problem
// says why.
//
// A replica trusts a caller that shows the replica's own certificate, because replicas often share one that names a
// service and no pod. Any other certificate must come from the given authorities. It must name the called host, or a
// name in the replica's own. So certificates can be renewed one replica at a time.
package certs
