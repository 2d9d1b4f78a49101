package table

import "slices"

// Entry collects the writes of one ledger entry. It can undo those since its last Checkpoint.
type Entry struct {
	// writes maps each stored key that the entry changes to its new value. A nil value deletes the key.
	writes map[string][]byte
	// bytes is the size of the writes, and checkedBytes is their size at the last Checkpoint.
	bytes, checkedBytes int
	undo                []func()
}

// NewEntry returns an entry without writes.
func NewEntry() Entry { return Entry{writes: map[string][]byte{}} }

// Write sets the value of a stored key. nil deletes it.
func (e *Entry) Write(key string, value []byte) {
	written, was := e.writes[key]
	e.writes[key] = value
	e.bytes += len(key) + len(value) - len(written)
	e.OnRollback(func() {
		if was {
			e.writes[key] = written
		} else {
			delete(e.writes, key)
		}
	})
}

// Writes returns the new values by their stored keys.
func (e *Entry) Writes() map[string][]byte { return e.writes }

// Bytes returns the size of the writes, with the reserved bytes.
func (e *Entry) Bytes() int { return e.bytes }

// Reserve counts bytes that a later write may need.
func (e *Entry) Reserve(bytes int) { e.bytes += bytes }

// Checkpoint sets a savepoint, so that Rollback no longer undoes the changes made so far.
func (e *Entry) Checkpoint() {
	e.undo = nil
	e.checkedBytes = e.bytes
}

// OnRollback registers a function that undoes a change in memory.
func (e *Entry) OnRollback(undo func()) { e.undo = append(e.undo, undo) }

// Rollback undoes all changes since the checkpoint, the newest first.
func (e *Entry) Rollback() {
	for _, undo := range slices.Backward(e.undo) {
		undo()
	}
	e.undo = nil
	e.bytes = e.checkedBytes
}
