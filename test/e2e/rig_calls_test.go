//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/test/engine"
)

// times is how often a test that repeats itself does so: a few times, or in full with COORDSVC_FULL.
func times(short, full int) int {
	if fullForm {
		return full
	}
	return short
}

func asList(v any) []any {
	list, _ := v.([]any)
	return list
}

// draining is a notification of a long drain; the peer's one subscription has its name.
func draining(id string) object {
	return object{"instance_id": id, "intent": "graceful", "drain_timeout_seconds": 600, "subscriptions": []string{id}}
}

func (s *service) drain(id string) {
	s.t.Helper()
	s.call(http.StatusAccepted, http.MethodPost, "/v1/shutdowns", draining(id))
}

// timeless are settings under which a store does not change for ten years.
var timeless = []string{"--heartbeat-timeout", "1h", "--peer-retention", "87600h"}

func (s *service) post(want int, path string, body object) object {
	s.t.Helper()
	return s.call(want, http.MethodPost, path, body)
}

// takes repeats a request until the service has taken it.
func (s *service) takes(path string, body object) (answer object) {
	s.t.Helper()
	eventually(s.t, "it takes "+path, func() bool {
		status, got, err := s.try(http.MethodPost, path, body)
		answer = got
		return err == nil && status/100 == 2
	})
	return answer
}

// token claims a subscription for a new peer.
func (s *service) token(name string) float64 {
	s.t.Helper()
	s.takes("/v1/heartbeats", object{"instance_id": name})
	return s.takes("/v1/claims", object{"instance_id": name, "subscription": name})["fencing_token"].(float64)
}

// secure has the test call a service over TLS.
func (s *service) secure(cert *engine.Certificate) {
	s.client.Transport = cert.Transport()
	s.url = strings.Replace(s.url, "http://", "https://", 1)
}

func awaitJoin(s *service, id string) {
	s.t.Helper()
	eventually(s.t, id+" has joined", func() bool { return len(about(s.events("peer.joined"), id)) > 0 })
}

// outlives waits until a peer has sent a heartbeat more than a timeout after an instant.
func (s *service) outlives(id string, since time.Time, timeout time.Duration) {
	s.t.Helper()
	eventually(s.t, id+" sends heartbeats for a timeout", func() bool {
		status, peer, _ := s.try(http.MethodGet, "/v1/peers/"+id, nil)
		return status == http.StatusOK && moment(s.t, peer["last_seen"]).After(since.Add(timeout))
	})
}

func (s *service) awaitLogged(line string, times int) {
	s.t.Helper()
	eventually(s.t, line, func() bool { return strings.Count(s.logged(), line) >= times })
}

// text returns the body of a GET, whatever its status.
func (s *service) text(path string) string {
	s.t.Helper()
	return s.fetch(path, nil, "Accept", "*/*").text
}

// scrapes reports whether the metrics have a line.
func (s *service) scrapes(line string) bool {
	s.t.Helper()
	return strings.Contains(s.text("/metrics"), "\n"+line+"\n")
}

// holds reports whether a leader holds so many heartbeats.
func (s *service) holds(heartbeats int) bool {
	s.t.Helper()
	return s.scrapes(fmt.Sprint("coordsvc_held_heartbeats ", heartbeats))
}

// epochOf is that of who leads, and waits for somebody to: /v1/leader does not.
func epochOf(s *service) float64 {
	s.t.Helper()
	var summary object
	eventually(s.t, "a leader answers", func() bool {
		status, answer, err := s.try(http.MethodGet, "/v1/summary", nil)
		summary = answer
		return err == nil && status == http.StatusOK
	})
	return summary["leader"].(object)["epoch"].(float64)
}
