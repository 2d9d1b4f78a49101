package state

// RetiredFields returns the paths of the fields that earlier releases have stored in a family's records, and that
// nothing reads any more. A table keeps any other unknown field, because a newer version may need it.
func RetiredFields(family string) []string {
	switch family {
	case "election":
		return []string{"grouped"}
	case extensionPrefix + "placement":
		return []string{"first_failing", "bad_runs.convicts", "bad_runs.redeemed", "bad_runs.position"}
	case "delivery":
		return []string{"degraded", "escalated", "first_told_at", "topic.alarm", "topic.group", "topic.later"}
	case "due":
		return []string{"topics.alarm", "topics.group"}
	case "peer":
		return []string{"outages_ns"}
	case extensionPrefix + "watched-runs":
		return []string{"sets.of_replacement"}
	case extensionPrefix + "job":
		return []string{"alarm_id"}
	case extensionPrefix + "fleet":
		return []string{"restless_since", "returns_until"}
	case extensionPrefix + "peer-alarm":
		return []string{"restarts"}
	case extensionPrefix + "rollout", extensionPrefix + "watched-rollout":
		return []string{"due", "returned_at"}
	case extensionPrefix + "credential":
		return []string{"rights_add_up"}
	}
	return nil
}
