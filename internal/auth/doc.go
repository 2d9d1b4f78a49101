// Package auth says who a caller is and what it may do: principals, their scopes, and the token file
// that they stand in.
//
// A token is a random string that its owner sends as `Authorization: Bearer …`. The file holds its id and its
// SHA-256, never the token: who reads the file can let nobody in. A plain hash is enough, without salt and without
// stretching, because a token's secret has 256 bits of entropy from crypto/rand: there is no dictionary of those, and
// no two are alike.
//
// # What holds
//
// Verify is lock-free and costs one hash and one comparison in constant time, whether the id is known or not. A token
// shows in no error, log line or state, even where somebody wrote one into the file by mistake; nor does a hash.
//
// # When something fails
//
// Open fails on a file that cannot be used, with the entry, the key and what would be right. Once a file is in force, a
// later version that cannot be used changes nothing: the one before stays in force, one line is logged, and Problem
// tells until it is mended. A file that is gone, or empty, revokes nobody.
//
// # What it does not do
//
// It does not decide which call needs which scope: that is for whoever
// serves the call. It limits no rate, and tokens do not expire: taking an entry out of the file revokes its token.
//
// # Sessions
//
// A session is a cookie that says which token was shown, when, and when it was last used, signed with a key that all
// replicas share; nothing of it is kept. So it holds at every replica, and ends at once when its token is taken out of
// the file. It ends by itself when nothing was asked for a while, and at the latest half a day after the login.
//
// The cookie can be read by no script, is sent by no other site's forms, and over TLS bears the prefix __Host-, with
// which browsers let nobody else set it (RFC 6265bis). Logging out takes the cookie from the browser; whoever copied it
// before keeps it until it ends, or its token is revoked.
package auth
