package model

// workerEvents has the rows of peer.* and orphan.*.
func workerEvents() []EventSpec {
	return []EventSpec{
		{
			Type: EventPeerJoined, Tone: ToneGood, Sentence: "{worker} joined.",
			Meaning: "An unknown worker sent a heartbeat.",
			Keys:    "group instance_id epoch (status) (incarnation) (subscriptions) (last_seen)",
		},
		{
			Type: EventPeerDraining, Tone: ToneChanging, Sentence: "{worker} began to drain.",
			Meaning: "A worker announced its shutdown. If it has already finished, `peer.terminated` follows " +
				"at once. `hands_back` marks a replacement that stops for an ordinary worker.",
			Action: "Expect `orphan.detected` for its subscriptions.",
			Keys: "group instance_id epoch (status) (previous_status) (incarnation) (subscriptions) " +
				"(last_seen) (intent) (hands_back) (deadline) (in_flight_count) (metadata)",
		},
		{
			Type: EventPeerTerminated, Tone: ToneNeutral, Sentence: "{worker} stopped.",
			Meaning: "A worker finished its drain, or passed its deadline and may still be working.",
			Action:  "To take its work over, claim the work and wait until the claim is `ready`.",
			Keys: "group instance_id epoch (status) (previous_status) (incarnation) (subscriptions) " +
				"(last_seen) (intent) (hands_back) (deadline) (in_flight_count) (metadata)",
		},
		{
			Type: EventPeerStale, Tone: ToneAttention, Sentence: "{worker} went stale.",
			Meaning: "A worker's heartbeats timed out.",
			Action:  "Check the process and its network.",
			Keys: "group instance_id epoch (status) (previous_status) (incarnation) (subscriptions) " +
				"(last_seen)",
		},
		{
			Type: EventPeerRecovered, Tone: ToneGood, Sentence: "{worker} is healthy again.",
			Meaning: "A stale worker sent a heartbeat, or a drain was cancelled.",
			Action:  "Close its alert.",
			Keys: "group instance_id epoch (status) (previous_status) (incarnation) (subscriptions) " +
				"(last_seen)",
		},
		{
			Type: EventPeerRejoined, Tone: ToneGood, Sentence: "{worker} came back after its shutdown.",
			Meaning: "A draining or terminated worker is healthy again: it has restarted, or it never stopped.",
			Keys: "group instance_id epoch (status) (previous_status) (incarnation) (subscriptions) " +
				"(last_seen)",
		},
		{
			Type: EventPeerRemoved, Tone: ToneNeutral, Sentence: "{worker} was forgotten.",
			Meaning: "The service deleted a worker's record. `reason` is `removed` (on request), `retention` " +
				"(by age) or `limit` (to make room).",
			Action: "Delete your data about it.",
			Keys:   "group instance_id epoch (previous_status) (reason)",
		},
		{
			Type: EventPeerIDConflict, Tone: ToneAttention, Sentence: "Two processes used the id {worker}.",
			Meaning: "Two processes send heartbeats under one instance id.",
			Action:  "Follow the runbook of `CoordsvcConflict`.",
			Keys:    "group instance_id epoch (status) (incarnation) (incarnations)",
		},
		{
			Type: EventPeerStuck, Tone: ToneAttention, Sentence: "{worker} stopped making progress.",
			Meaning: "A worker's work in flight has made no progress for `stuck_after`.",
			Action:  "Follow the runbook of `CoordsvcPeersStuck`.",
			Keys:    "group instance_id epoch progress in_flight_count progress_at (status) (incarnation)",
		},
		{
			Type: EventPeerStuckEnded, Tone: ToneGood, Sentence: "{worker} is no longer stuck.",
			Meaning: "A stuck worker made progress, has no more work in flight, or left.",
			Action:  "Close its alert.",
			Keys:    "group instance_id epoch (status) (incarnation) (progress) (in_flight_count)",
		},
		{
			Type: EventPeerFlapping, Tone: ToneAttention, Sentence: "{worker} keeps timing out and coming back.",
			Meaning: "A worker repeatedly turned stale and recovered, so coordsvc waits longer before it " +
				"reports the worker's subscriptions as orphans.",
			Action: "Follow the runbook of `CoordsvcPeersFlapping`.",
			Keys:   "group instance_id epoch swings (status) (incarnation)",
		},
		{
			Type: EventPeerFlappingEnded, Tone: ToneGood, Sentence: "{worker} is steady again.",
			Meaning: "A flapping worker has been stable for ten minutes.",
			Keys:    "group instance_id epoch (status) (incarnation)",
		},
		{
			Type: EventPeerDrainRequested, Tone: ToneChanging, Sentence: "{worker} was asked to drain.",
			Meaning: "An operator asked a worker to drain.",
			Keys:    "group instance_id epoch (status) (incarnation) (reason)",
		},
		{
			Type: EventPeerDrainRequestEnded, Tone: ToneNeutral, Sentence: "{worker} is no longer asked to drain.",
			Meaning: "A request to drain ended without a drain. `reason` is `withdrawn` or `expired`.",
			Action:  "If it expired, stop the worker by other means.",
			Keys:    "group instance_id epoch reason (status) (incarnation)",
			Reasons: "withdrawn expired",
		},
		{
			Type: EventOrphanDetected, Tone: ToneAttention, Sentence: "{worker} left {uncovered} without a worker.",
			Meaning: "Subscriptions have no healthy worker, because their worker is leaving, is stale or has " +
				"dropped them. The event is repeated if a claim expires. While a replacement could start, webhooks " +
				"also get it again with `repeat`, at intervals that grow from a minute to an hour.",
			Action: "It also fires in every deploy, and with the `cause` `draining` the old worker is still " +
				"running. So start the work in `uncovered` only with `coordsvc agent --replacement`, or " +
				"in a worker that claims it.",
			Keys: "group instance_id epoch cause intent subscriptions uncovered covered_by deadline " +
				"last_seen orphan_ids (repeat)",
			NotEmpty: "uncovered",
		},
		{
			Type: EventOrphanEscalated, Tone: ToneNeutral,
			Sentence: "{worker} ended before another worker had {uncovered}.",
			Meaning: "A worker turned `terminated` while it had open orphans. This also happens in an orderly " +
				"handover, before the next owner starts.",
			Keys: "group instance_id epoch cause intent subscriptions uncovered covered_by deadline " +
				"last_seen orphan_ids",
		},
		{
			Type: EventOrphanClaimed, Tone: ToneChanging, Sentence: "{successor} claimed {work} from {worker}.",
			Meaning: "A worker claimed a subscription. If the subscription was not an orphan, `instance_id` is " +
				"null.",
			Action: "Stop looking for a successor. The orphan stays open until `claimant` reports the " +
				"subscription.",
			Keys: "group instance_id epoch cause intent subscriptions uncovered covered_by deadline " +
				"last_seen orphan_ids claimant (claim_id) (fencing_token)",
		},
		{
			Type: EventOrphanResolved, Tone: ToneNeutral, Sentence: "The wait for a new owner of {work} ended.",
			Meaning: "These orphans are resolved, and `resolution` says how.",
			Action:  "Close any alerts that you opened for `orphan_ids`.",
			Keys: "group instance_id epoch cause intent subscriptions uncovered covered_by deadline " +
				"last_seen orphan_ids resolution (claimant)",
		},
	}
}
