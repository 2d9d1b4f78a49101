// Package certs loads the TLS certificate, reloads it when its files change, and verifies other replicas.
//
// Invariants: a connection is never made with half of a change, nor with files that cannot be used: the last good
// certificate goes on, and Problem says why.
//
// Replicas trust whoever shows their own certificate, for they often share one that names a service and no pod.
// Otherwise it must come from the given authorities, for the host that is called or for a name that their own has, so
// that certificates may be renewed one replica after the other.
package certs
