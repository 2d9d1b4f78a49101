package state

// registerFeatures lists what this version stores and the baseline lacks. A release empties the list. The names are
// stored, so they must never change.
//
// Call addWarning for a feature, unless the baseline would lose data, leak it, or run work twice. Only then call
// addBlocker, because the baseline's replicas exit on such a store, even in the middle of a rollback.
func (s *State) registerFeatures() {}
