package model

// serviceEvents has the rows of assignments, groups and the service itself.
func serviceEvents() []EventSpec {
	return []EventSpec{
		{
			Type: EventAssignmentCreated, Tone: ToneChanging, Sentence: "{worker} was asked to take {work}.",
			Meaning: "A worker that chooses its own work was asked to take over subscriptions. The request " +
				"comes from an operator, from `auto_assign`, or from a plan that an operator has applied.",
			Keys: "group instance_id epoch assignment_id (subscriptions) (source_instance_id) (priority)",
		},
		{
			Type: EventAssignmentDelivered, Tone: ToneChanging,
			Sentence: "{worker} received the request to take {work}.",
			Meaning:  "The target worker received the assignment in a heartbeat's response.",
			Keys:     "group instance_id epoch assignment_id (subscriptions) (source_instance_id) (priority)",
		},
		{
			Type: EventAssignmentAcknowledged, Tone: ToneChanging,
			Sentence: "{worker} acknowledged the request to take {work}.",
			Meaning:  "The target acknowledged the assignment, or reports all the assigned subscriptions.",
			Keys:     "group instance_id epoch assignment_id (subscriptions) (source_instance_id) (priority)",
		},
		{
			Type: EventAssignmentExpired, Tone: ToneNeutral, Sentence: "{worker} is no longer asked to take {work}.",
			Meaning: "The assignment ended without an acknowledgement, or was withdrawn.",
			Action:  "Assign open orphans to another worker.",
			Keys:    "group instance_id epoch assignment_id (subscriptions) (source_instance_id) (priority)",
		},
		{
			Type: EventGroupMassStaleness, Tone: ToneAttention, Sentence: "{stale} workers timed out together.",
			Meaning: "Many workers of a group turned stale together. coordsvc waits until `held_until` before " +
				"it reports new orphans, and existing orphans stay open.",
			Action: "Follow the runbook of `CoordsvcMassStaleness`.",
			Keys:   "group epoch (stale_count) (peer_count) (held_until)",
		},
		{
			Type: EventGroupMassStalenessEnded, Tone: ToneNeutral, Sentence: "The delay for {stale} workers ended.",
			Meaning: "coordsvc reports the group's orphans immediately again.",
			Action:  "Expect `orphan.detected` for the workers that are still stale.",
			Keys:    "group epoch (stale_count) (peer_count) (held_until)",
		},
		{
			Type: EventLeaderChanged, Tone: ToneNeutral, Sentence: "{leader} became the leader.",
			Meaning: "A replica of coordsvc became the leader. Workers' elections don't emit this event.",
			Action: "If it repeats while you are not deploying coordsvc, follow the runbook of " +
				"`CoordsvcLeaderFlapping`.",
			Keys: "epoch (identity) (previous_identity)",
		},
		{
			Type: EventStoreRolledBack, Tone: ToneAttention, Sentence: "The store lost {changes}.",
			Meaning: "PostgreSQL, etcd, ZooKeeper or Redis lost acknowledged changes in a restore or failover.",
			Action:  "Follow the runbook of `CoordsvcStoreRolledBack`.",
			Keys:    "epoch last_lost (lost_since) (last_kept)",
		},
		{
			Type: EventStoreFilling, Tone: ToneAlarm, Sentence: "Alarm: the store is filling up.",
			Meaning: "etcd or Redis uses 70% of its limit, or the embedded store's disk is nearly full. " +
				"`reason` has the size and the remedy.",
			Action: "Follow the runbook of `CoordsvcStoreFilling`.",
			Keys:   "epoch reason (incident)",
			Alarm: &AlarmSpec{
				Ended: EventStoreFillingEnded, Rank: 100,
				State:      "The store of coordsvc is filling up. When it is full, no work moves.",
				Resolved:   "the store of coordsvc has room again",
				FailsCheck: "the store is filling up",
			},
		},
		{
			Type: EventStoreFillingEnded, Tone: ToneGood, Sentence: "The store has room again.",
			Meaning: "The store has room again.",
			Action:  "Close the alert.",
			Keys:    "epoch (incident)",
		},
		{
			Type: EventBusUnavailable, Tone: ToneAlarm,
			Sentence: "Alarm: the bus is unavailable, so crashes go unnoticed.",
			Meaning: "The message bus has been down for 30 seconds, and crash detection is suspended until it " +
				"returns. `reason` has the cause.",
			Action: "Follow the runbook of `CoordsvcCrashDetectionSuspended`.",
			Keys:   "epoch reason (incident)",
			Alarm: &AlarmSpec{
				Ended: EventBusUnavailableEnded, Rank: 110,
				State: "The message bus is unavailable, so coordsvc notices no crashes of the workers that use " +
					"it.",
				Resolved:   "coordsvc hears the workers on the message bus again",
				Advice:     "Check the broker, and the network to it.",
				FailsCheck: "crashes may go unnoticed", StopsPings: true,
			},
		},
		{
			Type: EventBusUnavailableEnded, Tone: ToneGood, Sentence: "The bus is available again.",
			Meaning: "The bus has been back for 15 seconds.",
			Action:  "Close the alert.",
			Keys:    "epoch (incident)",
		},
		{
			Type: EventDetectionSuspended, Tone: ToneAlarm, Sentence: "Alarm: crash detection is suspended.",
			Meaning: "Crash detection has been suspended for a minute, for a cause other than " +
				"`bus.unavailable`. `reason` has the cause and its remedy.",
			Action: "Follow the runbook of `CoordsvcCrashesGoUnnoticed`.",
			Keys:   "epoch reason (incident)",
			Alarm: &AlarmSpec{
				Ended: EventDetectionSuspendedEnded, Rank: 120,
				State: "Crash detection has been suspended for over a minute, so workers may be down without an " +
					"alarm.",
				Resolved:   "coordsvc notices crashes again",
				FailsCheck: "crashes may go unnoticed", StopsPings: true, TeamsSee: true,
				Banner: Banner{
					Title: "Crash detection is suspended", Text: "Workers that are shown as healthy may be down.",
				},
			},
		},
		{
			Type: EventDetectionSuspendedEnded, Tone: ToneGood, Sentence: "Crash detection works again.",
			Meaning: "Crash detection works again.",
			Action:  "Close the alert.",
			Keys:    "epoch (incident)",
		},
		{
			Type: EventWebhookBroken, Tone: ToneAlarm, Sentence: "Alarm: a webhook for people is broken.",
			Meaning: "A webhook for people was disabled by the service, or an alarm has failed to reach it for " +
				"two minutes. Or a team's webhook has a refused address, or has outlasted the team's " +
				"access. For a team's webhook, `group` is its first group.",
			Action: "Follow the runbook of `CoordsvcWebhookBroken`.",
			Keys:   "epoch webhook_id reason (incident)",
			Alarm: &AlarmSpec{
				Ended: EventWebhookBrokenEnded, Rank: 130,
				State:    "A webhook is broken, so the people behind it get no alarms.",
				Resolved: "no alarm is held up by a broken webhook",
				Banner:   Banner{Title: "A webhook for people is broken", Link: "Show the webhooks", Path: "/webhooks"},
			},
		},
		{
			Type: EventWebhookBrokenEnded, Tone: ToneGood, Sentence: "A webhook is no longer broken.",
			Meaning: "The webhook has accepted a call, or a person has enabled, disabled or removed it.",
			Action:  "Close the alert.",
			Keys:    "epoch webhook_id (incident)",
		},
		{
			Type: EventWebhookDisabled, Tone: ToneAttention, Sentence: "The webhook {url} was disabled.",
			Meaning: "A receiver returned 410, or kept failing.",
			Action:  "Follow the runbook of `CoordsvcWebhookDisabled`.",
			Keys:    "epoch webhook_id url reason",
		},
		{
			Type: EventWebhookTest, Tone: ToneNeutral, Sentence: "An operator tested a webhook.",
			Meaning: "An operator tested this webhook. This event does not appear in `GET /v1/events`.",
			Action:  "Verify the signature and return 2xx.",
			Keys:    "epoch webhook_id url",
		},
	}
}
