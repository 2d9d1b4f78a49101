// Package ledger has one writer and many readers. Commands change a draft. The writer stores the draft as one entry
// while this replica leads, and then publishes it to readers.
//
//	Do(command) ──▶ the writer: draft ──▶ Store.Append ──▶ a new view ──▶ the answer
//	                   ▲
//	                   └── Reconcile: the effects of time and of the commands
//
// Invariants: the ledger exposes only stored changes. A command's error is returned only after the changes that caused
// it are stored. A command that is refused or panics changes nothing. A command that changes nothing succeeds only
// while no other replica can be the leader.
//
// An entry that cannot be stored ends the term. The draft is discarded, and the next leader reloads the store. While
// the store does not answer, the writer retries the same entry. Callers may give up, and readers keep the last view.
//
// The package knows nothing about workers or subscriptions.
//
// # Reasons
//
// The embedded store, PostgreSQL and Redis accept entries of 1,000 records, ten times what fits into Consul's
// transaction, so that a rollout rewrites each worker's record less often. Larger entries would delay the changes of
// other groups. A time limit for each entry would only help during a large sync, and would slow down that sync and
// large rollouts.
//
// Encryption happens above the stores, so that all stores behave alike. Only records with secrets are encrypted, so
// rotating a key rewrites hundreds of records rather than every peer.
package ledger
