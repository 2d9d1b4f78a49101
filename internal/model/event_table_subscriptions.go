package model

// subscriptionEvents has the rows of subscription.*, rollout.* and run.*.
func subscriptionEvents() []EventSpec {
	return []EventSpec{
		{
			Type: EventSubscriptionConflict, Tone: ToneAttention, Sentence: "Several workers reported {work}.",
			Meaning: "Several healthy workers keep reporting one subscription.",
			Action:  "Follow the runbook of `CoordsvcConflict`.",
			Keys:    "group epoch subscription peers (incident)",
			Alarm: &AlarmSpec{
				Ended: EventSubscriptionConflictResolved, Rank: 50,
				Noun: NounSubscription, State: WordConflict,
				Cause:    "several workers report the same work",
				Resolved: "the work no longer runs twice",
				Advice: "Stop one of the workers. If they are meant to share the work, as consumers of one queue " +
					"do, run `coordsvc workload set {group} shared_subscriptions=true`.",
			},
		},
		{
			Type: EventSubscriptionConflictResolved, Tone: ToneGood, Sentence: "The conflict over {work} ended.",
			Meaning: "The subscription is no longer reported by several healthy workers.",
			Action:  "Check for work that was done twice.",
			Keys:    "group epoch subscription (peers) (incident)",
		},
		{
			Type: EventSubscriptionUnserved, Tone: ToneAttention, Sentence: "Alarm: {work} did not run.",
			Meaning: "Work that is declared, a member or placed has an outage: it has had no worker for the " +
				"workload's `alert_after`, did not start within `start_within`, keeps stopping, is in a crash " +
				"loop, or is a job in trouble. `instance_id` is its former owner, if a silence for that worker " +
				"has delayed the event. `subscriptions` is empty if the crashing workers have none in common.",
			Action: "Read `detail`, or look `reason` up in the runbook of `CoordsvcSubscriptionsUnserved`.",
			Keys:   "group epoch subscriptions reason (instance_id) (detail) (crash_loop) (incident)",
			Reasons: "no_worker no_room gathering starting stopping failed failing resting awaiting_return " +
				"claimed",
			Alarm: &AlarmSpec{
				Ended: EventSubscriptionServed, Rank: 10,
				Noun: NounSubscription, State: WordWithoutWorker,
				Resolved: "the work runs again",
				Advice:   "`coordsvc workload show {group}` gives the reason for each subscription.",
			},
		},
		{
			Type: EventSubscriptionServed, Tone: ToneGood, Sentence: "The alarm for {work} ended.",
			Meaning: "The alarm has ended. `reason` is `served`, `paused` or `retired`.",
			Action:  "Close the alert.",
			Keys:    "group epoch subscriptions reason (instance_id) (incident)",
			Reasons: "served paused retired",
		},
		{
			Type: EventSubscriptionStalled, Tone: ToneAttention, Sentence: "{work} stalled on {worker}.",
			Meaning: "A subscription has an owner but makes no progress. `reason` is `not_moving` if it has " +
				"been behind without advancing for `stuck_after`, `not_reporting` if its handler or step " +
				"has been silent for too long, `retry_postponed` if a failed step's retry is more " +
				"than an hour away, `failing` if most of its messages keep failing, and `behind` if its lag " +
				"stays above `max_behind`. It comes once for each subscription, and names one of its workers.",
			Action: "Look for a failing message or a blocked handler.",
			Keys:   "group epoch instance_id subscription position progress_at behind_seconds (reason) (incident)",
			Alarm: &AlarmSpec{
				Ended: EventSubscriptionStallEnded, Rank: 40,
				Noun: NounSubscription, State: "stalled",
				Resolved: "the work makes progress again",
				Advice:   "Read the log of the worker that `coordsvc workload show {group}` names.",
			},
		},
		{
			Type: EventSubscriptionStallEnded, Tone: ToneGood, Sentence: "The stall of {work} ended.",
			Meaning: "The subscription is making progress again. The alarm also ends if the subscription is " +
				"paused or removed, or gets the alarm about a missing worker or a crash loop instead.",
			Keys: "group epoch instance_id subscription (incident)",
		},
		{
			Type: EventSubscriptionPaused, Tone: ToneNeutral, Sentence: "An operator paused {work}.",
			Meaning: "An operator paused a subscription.",
			Keys:    "group epoch subscriptions reason (deadline)",
		},
		{
			Type: EventSubscriptionResumed, Tone: ToneGood, Sentence: "{work} may run again.",
			Meaning: "A pause has ended, or coordsvc is retrying a subscription that it had left unassigned " +
				"for crashing its workers. `reason` is `operator` or `expired`.",
			Keys:    "group epoch subscriptions reason",
			Reasons: "operator expired",
		},
		{
			Type: EventSubscriptionOrphaned, Tone: ToneAttention,
			Sentence: "Alarm: {worker} left {work} without a worker.",
			Meaning: "Watched work that no workload declares has an outage: it has had no worker for " +
				"`alert_after`, keeps stopping, is in a crash loop, or is a job in trouble. `instance_id` is the " +
				"worker that had it when the alarm was raised. `subscriptions` is empty if the crashing workers " +
				"have none in common.",
			Action: "Start or repair a worker for them, or dismiss them.",
			Keys:   "group epoch instance_id subscriptions (detail) (crash_loop) (incident)",
			Alarm: &AlarmSpec{
				Ended: EventSubscriptionOrphanedEnded, Rank: 20,
				Noun: NounSubscription, State: WordWithoutWorker,
				Cause:    "no worker has taken over",
				Resolved: "the work runs again",
			},
		},
		{
			Type: EventSubscriptionOrphanedEnded, Tone: ToneGood, Sentence: "The alarm for {work} ended.",
			Meaning: "All outages that `subscription.orphaned` has reported with this `instance_id` are over.",
			Action:  "Close the alert.",
			Keys:    "group epoch instance_id subscriptions (incident)",
		},
		{
			Type: EventSubscriptionOverdue, Tone: ToneAttention,
			Sentence: "Alarm: {worker} kept {work} past its deadline.",
			Meaning: "A worker still reports work, although its drain deadline passed more than `alert_after` " +
				"ago.",
			Action: "End its process.",
			Keys:   "group epoch instance_id (subscriptions) (incident)",
			Alarm: &AlarmSpec{
				Ended: EventSubscriptionOverdueEnded, Rank: 90,
				Noun: NounWorker, State: "overdue",
				Cause:    "work is still in flight after the drain's deadline",
				Resolved: "the overdue work has ended",
				Advice: "Kill that process, or let it finish. If its drains usually take this long, raise its " +
					"drain_timeout_seconds.",
			},
		},
		{
			Type: EventSubscriptionOverdueEnded, Tone: ToneGood, Sentence: "{worker} is no longer overdue.",
			Meaning: "The overdue worker has ended, or is healthy again.",
			Action:  "Close the alert.",
			Keys:    "group epoch instance_id (subscriptions) (incident)",
		},
		{
			Type: EventSubscriptionStuck, Tone: ToneAttention, Sentence: "Alarm: {worker} was stuck with {work}.",
			Meaning: "A worker is stuck. This alarm follows `peer.stuck`, and lists the worker's " +
				"subscriptions.",
			Action: "Follow the runbook of `CoordsvcPeersStuck`.",
			Keys:   "group epoch instance_id (subscriptions) (incident)",
			Alarm: &AlarmSpec{
				Ended: EventSubscriptionStuckEnded, Rank: 80,
				Noun: NounWorker, State: "stuck",
				Cause:    "work is in flight, and makes no progress",
				Resolved: "the work is no longer stuck",
				Advice: "Read that worker's log, and restart it if it hangs. If its work may take this long, " +
					"raise the limit, as in `coordsvc workload set {group} stuck_after=1h`.",
			},
		},
		{
			Type: EventSubscriptionStuckEnded, Tone: ToneGood, Sentence: "The alarm for {worker} ended.",
			Meaning: "The worker is no longer stuck.",
			Action:  "Close the alert.",
			Keys:    "group epoch instance_id (subscriptions) (incident)",
		},
		{
			Type: EventSubscriptionUnderstaffed, Tone: ToneAttention, Sentence: "Alarm: the group had too few workers.",
			Meaning: "The group has had fewer healthy workers with work than its `min_workers` for " +
				"`alert_after`. The event is repeated when another worker is lost.",
			Action: "Start more workers, or lower `min_workers`.",
			Keys:   "group epoch reason (peers) (incident)",
			Alarm: &AlarmSpec{
				Ended: EventSubscriptionUnderstaffedEnded, Rank: 25,
				Noun: NounWorker, State: "missing",
				Resolved: "the group has enough workers again",
				Advice: "Start more workers, or find out why those that run report no work. If fewer are enough, " +
					"lower min_workers in the workload.",
			},
		},
		{
			Type: EventSubscriptionUnderstaffedEnded, Tone: ToneGood, Sentence: "The group has enough workers again.",
			Meaning: "The group has as many workers as its `min_workers` asks for.",
			Action:  "Close the alert.",
			Keys:    "group epoch (peers) (incident)",
		},
		{
			Type: EventRolloutFailing, Tone: ToneAttention, Sentence: "Alarm: {work} kept failing in the rollout.",
			Meaning: "The verdict of a rollout of placed work has become `failing`. The event names up to 20 " +
				"subscriptions that fail on the new version. Watched workers that keep crashing raise " +
				"`subscription.orphaned` instead, and `rollout.judged` reports the verdict for both kinds of work.",
			Action: "Undo the rollout, or repair the cause. `coordsvc workload history` shows the error.",
			Keys:   "group epoch subscriptions (version) (incident)",
			Alarm: &AlarmSpec{
				Ended: EventRolloutFailingEnded, Rank: 30,
				Noun: "version", State: "failing",
				Resolved: "the version is no longer failing",
				Advice:   "Roll that version back.",
			},
		},
		{
			Type: EventRolloutFailingEnded, Tone: ToneGood, Sentence: "The rollout is no longer failing.",
			Meaning: "The rollout is no longer failing. The `reason` is `cleared` if the rollout continues, " +
				"and `ended` if it was undone or replaced.",
			Keys: "group epoch reason (version) (incident)",
		},
		{
			Type: EventSubscriptionRewound, Tone: ToneAlarm,
			Sentence: "Alarm: {work} went back to an older checkpoint.",
			Meaning: "The store was restored or emptied, and running workers had newer checkpoints. These " +
				"subscriptions continue from the store's older checkpoints.",
			Action: "Follow the runbook of `CoordsvcCheckpointsRewound`.",
			Keys:   "group epoch subscriptions (incident)",
			Alarm: &AlarmSpec{
				Ended: EventSubscriptionRewoundEnded, Rank: 60,
				Noun: NounCheckpoint, State: "back at an older value",
				Resolved: "the older checkpoints need no more decision",
			},
		},
		{
			Type: EventSubscriptionRewoundEnded, Tone: ToneGood,
			Sentence: "The alarm for the older checkpoint of {work} has ended.",
			Meaning:  "The alarm has ended. `reason` is `replaced`, `accepted` or `expired`.",
			Action:   "Close the alert.",
			Keys:     "group epoch subscriptions reason (incident)",
		},
		{
			Type: EventSubscriptionUnsaved, Tone: ToneAlarm, Sentence: "Alarm: a limit refused the saves of {work}.",
			Meaning: "The checkpoints of these subscriptions have not been stored for `alert_after`, because " +
				"of the limit that `reason` names.",
			Action: "Follow the runbook of `CoordsvcCheckpointsUnsaved`.",
			Keys:   "group epoch subscriptions reason (incident)",
			Alarm: &AlarmSpec{
				Ended: EventSubscriptionUnsavedEnded, Rank: 70,
				Noun: NounCheckpoint, State: "not stored",
				Resolved: "the saves are no longer refused",
			},
		},
		{
			Type: EventSubscriptionUnsavedEnded, Tone: ToneGood, Sentence: "The saves of {work} are no longer refused.",
			Meaning: "The alarm has ended. `reason` is `saved`, `paused` or `retired`.",
			Action:  "Close the alert.",
			Keys:    "group epoch subscriptions reason (incident)",
		},
		{
			Type: EventRolloutJudged, Tone: ToneNeutral, Sentence: "The rollout of {version} is {verdict}.",
			Meaning: "A rollout of placed or watched work has become `complete`, `failing` or `abandoned`. One " +
				"rollout can get several verdicts, for example if its version crashes after it was complete.",
			Action: "Promote a complete version, or roll a failing one back.",
			Keys:   "group epoch verdict (version) (detail)",
		},
		{
			Type: EventRunFailed, Tone: ToneAttention, Sentence: "{work} failed on {worker}.",
			Meaning: "Some of a worker's handlers failed, or it crashed or went stale. After three failures in a " +
				"row, a subscription is reported at most once a minute.",
			Action: "If the event repeats, look for a bad version or machine. The service retries by itself.",
			Keys:   "group epoch instance_id subscriptions end (worker_end) (incarnation) (version) (detail)",
		},
	}
}
