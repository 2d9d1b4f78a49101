// Package rules applies heartbeats, shutdown notifications and the passing of time to a draft. It is pure: the draft
// has the time, and there is no clock, lock or I/O.
//
// A rule validates first, and then changes its own record and emits its events. Settle derives the effects on other
// records afterwards.
//
//	healthy ──silence──▶ stale ──heartbeat──▶ healthy
//	   │                                        ▲
//	   └──notification──▶ draining ──deadline, or nothing left──▶ terminated ──another start, or work again──┘
package rules
