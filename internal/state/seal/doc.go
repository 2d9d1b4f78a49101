// Package seal encrypts the secrets in a store, with AES-256-GCM and the keys of --secret-key-file.
//
// The file has one key on each line. The first encrypts, and all decrypt. If the first line is "none", values are
// written in clear. A value in clear can always be read, so encryption can be turned on for an existing store.
//
// A sealed value is the bytes "\x00sealed1", the key's id in 8 characters, a random nonce, the ciphertext and its tag.
// The value's name is authenticated too, so a value cannot be moved to another record. The form is not JSON, so an
// older version refuses to load the record, and cannot overwrite it.
//
// No error or log line has any part of the file.
package seal
