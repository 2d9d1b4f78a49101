// Package kubernetes keeps the ledger in Secrets, and elects the leader on a Lease.
//
//	the head, a Secret ──names──▶ parts: immutable Secrets, oldest first
//	  term, newest number           a snapshot, then the entries since
//	  the newest entries
//
// The API server has no transactions, so only the head ever changes. A part is written first, and counts once a head
// names it. Each write of the head is conditional on its resourceVersion, and Load writes it, which fences off the
// previous leader.
//
// In the background, a compaction merges the parts into a snapshot. The next entry's head names that instead, and the
// older parts are deleted.
//
// Only the holder of the Lease may call Load. Followers measure its expiry with their own clocks. The secret that signs
// forwarded requests is in a Secret of its own, because more roles may read Leases.
//
// # Reasons
//
// ConfigMaps would expose the webhooks' secrets, and a custom resource would need a cluster administrator. The client
// is our own, because client-go would add 30 MB to a binary that is copied into every worker's pod.
package kubernetes
