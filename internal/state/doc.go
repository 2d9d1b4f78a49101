// Package state has the stored records, their tables and indexes, and the draft of the ledger's next entry.
//
// A record is replaced and never changed, so a reader's State stays stable for the price of a few pointers. Each table
// derives its own indexes and counts, with the mechanism in state/table. The package has no rules, clock, lock or I/O.
//
// The name of a record's file begins with its subject, as in rules: peer, takeover, placement, election, notify, audit.
//
// # Terms
//
//   - An entry is one atomic write to the store. It has many records (see draft_size.go), and a number that only grows.
//     Fencing tokens, epochs and positions in the event stream come from those numbers.
//   - The draft is the next entry while it is being computed: the state with the changes so far, the time, the events,
//     and the queues of records that those changes affect. Readers see none of it until the entry is stored.
//   - A streak is a run of consecutive crashes or failures of one subscription, without a stable run between them. A
//     long streak is a crash loop.
//   - A former value is a checkpoint that was overwritten by a restore, a removal, an operator or a rollout. It is kept
//     for a while, so that a person can undo the loss.
//
// # Stored records
//
// A key begins with its family:
//
//	peer/               a peer with its drain and orphans
//	claim/              a subscription's newest claim
//	assignment/         an assignment
//	directive/          a request to drain
//	plan/               a plan; at most 100
//	conflict/           a conflict
//	election/           an election's newest term; never deleted
//	stale-group/        a mass staleness
//	past/               ended episodes
//	event/              an entry's events
//	webhook/            an endpoint and its secrets
//	due/                events before their first delivery attempt
//	delivery/           an attempted delivery
//	silence/            a silence
//	withheld/           a silenced orphan.detected
//	secret/             the key that signs sessions, and the issuers' keys
//	secret/workload/    a group's declaration
//	secret/offer/       a can_serve list, shared by the healthy workers that send it
//	secret/placement/   a declared subscription: its owner, token and pause
//	secret/fleet/       when the placed workers of a group last changed
//	secret/stall/       a subscription that is stalled on a peer
//	secret/runs/        the runs that ended in one entry
//	secret/terms/       the numbers that the newest leaders skipped
//	secret/member/      a subscription that was declared by itself
//	secret/audit/       an operator's command, and what it changed
//	secret/logouts/     a principal's ended sessions
//	secret/credential/  an entry of the token file, as the audit has last seen it
//	secret/rollout/     a rollout of a group
//	secret/rollout-log/ the samples and crashes of a rollout of either kind
//	secret/checkpoint/  what a subscription's owner leaves for the next
//	secret/checkpoint-alarm/  an alarm about a checkpoint that has gone back, or is not stored
//	secret/former/      a value that a checkpoint had, for an undo
//	secret/earlier/     such a value, after a later loss with the same cause
//	secret/peer-alarm/  an alarm about a stuck or overdue peer
//	secret/outage/      a subscription's alarm because its work is not done, and its stops
//	secret/incident/    one occasion on which a group needed a person
//	secret/reliability/ a group's daily totals of outages
//	secret/crashes/     the successive crashes of a subscription whose workers choose it
//	secret/job/         a subscription whose workers say when their next run is due
//	secret/staffing/    since when a group has had too few workers, or no work
//	secret/watched-runs/      the runs of such workers that ended in one entry
//	secret/watched-rollout/   a rollout of such workers
//	secret/watched-versions/  the versions that they run in a group, or ran last
//	secret/refusal/     why a worker's message was refused
//	secret/bus-outage/  since when the bus has been unavailable
//	secret/bus-trouble/ the alarm about that, which spans outages that follow each other closely
//	secret/store-alarm/ the alarm about a store that is filling up
//	secret/cut/         a silence that all workers of a transport, or of a placed group, have shared
//	secret/suspension/  for how long crash detection has been suspended
//	secret/journal/     the newest entry that has lost events
//	secret/features/    the features in use: see feature_list.go
//
// The families below secret/ are not secret. CONTRIBUTING.md explains their prefix, and how to add a family.
package state
