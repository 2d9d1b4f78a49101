// Package audit records what operators change, by their commands or in the token file. It also records logouts.
//
// These invariants hold after each ledger entry:
//
//   - A command's changes and its audit record are in the same entry.
//   - A command that changes a group outside its author's groups is refused, and writes nothing.
//   - No record has a secret. A changed secret shows as "[redacted]".
//
// An audit record has no states: it never changes, and the oldest are deleted first.
//
// # Reasons
//
// The leader builds an audit record by comparing the stored records before and after a change, so a new operation is
// audited without further code. Only the fields in fields.go are shown, so a new secret stays out by default. The token
// file changes outside the service, so it is compared with a stored copy, which admits no caller.
package audit
