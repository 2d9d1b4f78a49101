// Package file keeps the ledger in a file of its own, for a single replica.
//
// An entry is one transaction of bbolt, which is on disk before it is answered. A record stands with the entry that
// wrote it and a checksum over both and its key; the head has the newest entry's number, how many records there are,
// and a fingerprint of all: a bit that flipped, a record that is gone and one that came back are found when the file is
// read, at the start of every term.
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
