// Package elector elects one leader among replicas on a Lock, which the store keeps.
//
//	           lock free, taken,
//	           epoch taken                     window passed without a renewal
//	follower ───────────────────▶ leading ◀────────────────────────────▶ in doubt
//	   ▲                             │        renewed, the lock still ours     │
//	   └─────────────────────────────┴──────────────────────────────────────┘
//	                   released, or the lock lost
//
// A leader renews its lock every RenewEvery. From the start of the last renewal that succeeded, it leads for
// TrustWindow, on a clock that runs on while the machine sleeps. The Lock admits no other session before a longer time
// has passed, so the next leader begins after the last one has stopped. A release frees the lock at once.
package elector
