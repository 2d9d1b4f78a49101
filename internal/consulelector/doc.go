// Package consulelector elects one leader among replicas through a Consul session that locks one key. Package elector
// has the election logic and its timing.
//
// A renewal renews the session, and checks that the session still holds the key. Consul lets no session lock the key
// within LockDelay of a session's end, which is longer than TrustWindow. A release frees the key explicitly and is not
// delayed. The key is never deleted.
//
// # Reasons
//
// Consul's Lock helper can notice a lost lock minutes late, so the package uses sessions directly. A session is bound
// to the replica's own checks and not to serfHealth, which would end the session whenever gossip marks the agent's node
// as failed.
package consulelector
