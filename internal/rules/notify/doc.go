// Package notify decides which webhooks get an event, and when a delivery is retried. It also applies silences, and
// knows which alarms are open. The package webhook sends the requests.
//
// These invariants hold after each ledger entry:
//
//   - A delivery has the same id in every attempt, under every leader.
//   - An event stays stored while a webhook waits for it.
//   - For a webhook with a format, at most one message waits for each incident: see alarm_message.go.
//   - If a silence ends while its trouble lasts, the suppressed alarm is sent.
//   - A silence only delays an end, unless it has also suppressed the beginning.
//   - A webhook's queue and its log have limits, in deliveries and in bytes.
//
// A delivery's status changes like this:
//
//	from      to          when
//	--------  ----------  -----------------------------------------------------------------
//	(none)    pending     an event passes the webhook's filters, and no silence matches it
//	(none)    pending     a silence ends, and the trouble of a suppressed event lasts
//	(none)    pending     an alarm has changed while a message about it was under way
//	(none)    pending     a message about an open alarm is delivered, and the webhook wants reminders
//	(none)    dead        the webhook's queue is full, and has nothing less urgent
//	pending   dead        a more urgent event needs its place, or its end has overtaken it
//	pending   (same)      an early attempt fails, or it waits for an earlier event
//	pending   (same)      an attempt fails, and the schedule has another wait
//	pending   delivered   the receiver answers with 2xx
//	pending   dead        the receiver answers with 410, or the last attempt fails
//	any       pending     an operator retries it
//
// # Reasons
//
// A silence applies when an event is written. It copies a withheld event, because the journal may drop the event before
// the silence ends. An event about several subscriptions is silenced only if all of them match, because an extra call
// is better than a missed orphan.
package notify
