// Package rules applies heartbeats, commands and the passing of time to a draft. It is pure: the draft has the time,
// and there is no clock, lock or I/O. Each subject has a package below this one:
//
//	peers       heartbeats, drains, staleness, shared silences, flapping, stalls and orphans
//	outages     the alarms about work that is down, dismiss_after and min_workers
//	deploys     the history and the verdicts of watched workers' rollouts
//	takeover    claims, assignments and plans, for workers that choose their own subscriptions
//	placement   the owners of subscriptions: moves, members, remedies, rollouts and balancing
//	elections   workers' elections
//	notify      webhook deliveries, silences and open alarms
//	audit       the audit, the token file's entries and logouts
//
// Outages imports placement and deploys, placement imports takeover, and all import peers. The last three import no
// subject. The package quota has the rule for the limits that all groups share.
//
// A rule validates first, and then changes its own record and emits its events. The write marks the affected records
// as dirty. Reconcile then updates those, and handles the deadlines that have passed. order.go has the order in which
// the subjects run.
//
// The tests in this directory run all subjects together, as the service does.
package rules
