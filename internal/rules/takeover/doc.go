// Package takeover lets workers that choose their own subscriptions take over orphans: by a claim, by an
// assignment, or as a replacement (see replacement.go). Plans are frozen, because new workers use package placement.
//
// These invariants hold after each ledger entry:
//
//   - A subscription has at most one active claim.
//   - A claim's fencing token is above all earlier ones, also those of placements.
//   - A claim is ready only after every former owner has stopped.
//   - A plan changes nothing until it is applied, and is refused if it is outdated.
//
// # A claim's state
//
//	from     to         when
//	-------  ---------  -------------------------------------------------------------------
//	(none)   active     a peer claims a subscription that no ordinary healthy peer serves
//	active   done       its holder reports the subscription
//	active   released   its holder releases it
//	active   revoked    an ordinary peer serves the subscription, or its orphan is resolved
//	active   expired    its holder leaves, is removed, or never sends a heartbeat
//
// # An assignment's state
//
//	from      to             when
//	--------  -------------  --------------------------------------------------------------
//	(none)    pending        an operator, a plan or auto_assign creates it
//	pending   delivered      a heartbeat's reply has included it
//	open*     acknowledged   its target accepts it
//	open*     covered        its target reports all its subscriptions
//	open*     expired        its time passes, or the target of a planned one leaves
//	open*     expired        an operator withdraws it, or all its orphans are dismissed or removed
//
//	* open: pending or delivered
package takeover
