package redisbus

import (
	"strconv"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/coordsvc/coordsvc/internal/bus"
)

// A Redis channel has no headers, so a replica puts its process id into the first key of its messages' bodies.
const replicaIDPrefix = `{"coordsvc_replica":`

// marked returns the body of an outgoing message, which is a JSON object with at least one key.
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
