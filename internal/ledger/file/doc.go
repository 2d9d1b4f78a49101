// Package file keeps the ledger in a file of its own, for a single replica.
//
// An entry is one transaction of bbolt, which is on disk before it is acknowledged. Each record is stored with the
// number of the entry that wrote it, and a checksum. The head has the newest entry's number, the number of records, and
// a fingerprint of all of them. So the load at the start of every term detects a flipped bit, a missing record and an
// outdated one.
//
// Failure behaviour: a damaged, missing or foreign database is refused and left as it is. A full disk is
// ledger.ErrUnavailable: nothing was written, and the entry is appended again when there is room.
//
// A database appears in the directory only when it is complete. A marker keeps a missing one from starting empty.
//
// # Reasons
//
// The engine is bbolt, because SQLite's queries are not needed, and a log of our own would need new recovery code.
// bbolt has no checksums on data pages, which is why each record carries one.
package file
