package redisbus

import (
	"encoding/json/jsontext"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/bus"
)

// replicaIDPrefix begins the body of each message that a replica publishes on a channel. Channels have no headers, so
// the replica's process ID goes into the first JSON key.
const replicaIDPrefix = `{"coordsvc_replica":`

// bodyWithReplicaID returns an outgoing message's body with the replica's process ID inserted. The body must be a JSON
// object with at least one key.
func bodyWithReplicaID(m *bus.Message) []byte {
	body, _ := jsontext.AppendQuote([]byte(replicaIDPrefix), m.Headers[bus.HeaderReplica]) // an identity is valid UTF-8
	body = append(body, ',')
	return append(body, m.Body[1:]...)
}

func replicaIDOf(body string) (run string, found bool) {
	rest, found := strings.CutPrefix(body, replicaIDPrefix)
	if !found {
		return "", false
	}
	quoted, err := strconv.QuotedPrefix(rest)
	if err == nil {
		run, err = strconv.Unquote(quoted)
	}
	return run, err == nil
}
