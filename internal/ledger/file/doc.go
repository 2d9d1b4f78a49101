// Package file keeps the ledger in a file of its own, for a single replica.
//
// An entry is one transaction of bbolt, which is on disk before it is acknowledged. It is appended to a log in the same
// file, and later entries fold the log into the records, in the order of their keys. Close folds the rest.
//
// Each record is stored with the number of the entry that wrote it, and a checksum. The head has the newest entry's
// number, the numbers of logged entries and of records, and a fingerprint of all records. So the load at the start of
// every term detects a flipped bit, a missing entry or record, and an outdated record.
//
// Failure behaviour: a damaged, missing or foreign database is refused and left as it is. A full disk is
// ledger.ErrUnavailable: nothing was written, and the entry is appended again when there is room.
//
// A database appears in the directory only when it is complete. A marker keeps a missing one from starting empty.
//
// # Reasons
//
// The engine is bbolt, because SQLite's queries are not needed, and a file format of our own would need new recovery
// code. bbolt has no checksums on data pages, which is why each record carries one. It also copies a whole page for
// each record that changes, and an entry's records rarely share a page, which is why there is a log.
package file
