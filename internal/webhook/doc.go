// Package webhook sends events to the HTTP endpoints that asked for them, as the Standard Webhooks specification
// describes.
//
//	an entry's events ─▶ due: to whom ─▶ attempt ─▶ receiver
//	                                        └▶ delivery: the attempts, and when the next one is due
//
// The entry that stores an event also stores its recipients: see notify.Recipients. So no event is lost, and a webhook
// gets none from before it existed. After its first attempt, an event becomes a delivery, with its own copy of the
// body. This package manages endpoints and silences, makes the attempts that are due, and records their results with
// package notify.
//
// # Invariants
//
//   - The id of a delivery, which is the webhook-id header, derives from event and endpoint: it is the same on every
//     attempt of every leader.
//   - An attempt is started only while this replica leads, and recorded only while it still does.
//   - The body that is signed is the body that is sent. Without a format, it is the same on every attempt.
//   - With a format, a message about an alarm has the state at the time of its attempt: see alarm.go.
//   - No endpoint delays another: each can always run one attempt, and only further concurrent attempts come from a
//     shared pool.
//   - No attempt reaches a refused address: the dialler checks what DNS answered, for wrapped IPv4 addresses too.
//
// # Failure behaviour
//
// After a crash between an attempt and its record, the attempt is repeated under the same id. An attempt that a
// shutdown or the end of the term interrupts does not count, and the next leader repeats it. While the store is
// unavailable, finished attempts wait to be recorded. At the queue's limit, the least urgent event becomes a dead
// delivery (queue_full), which can be retried by hand. A disabled endpoint keeps its queue until it is enabled again.
//
// The events of one orphan or alarm arrive in order: see scheduler.go. Among other events, alarms and crashes go first,
// several attempts are under way at a time, and retries come later than their successors.
//
// # What it does not do
//
// It decides nothing about peers, and keeps nothing of a receiver's answer beyond the first kilobyte.
package webhook
