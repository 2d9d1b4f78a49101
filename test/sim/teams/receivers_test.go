package teams

import (
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	chatURL       = "http://127.0.0.1/chat"
	roomURL       = "http://127.0.0.1/room"
	pagerURL      = "http://127.0.0.1/pager"
	monitorURL    = "http://127.0.0.1/ping"
	chatTemplate  = `{"type": "{{type}}", "status": "{{status}}", "text": "{{text}}"}`
	keyedTemplate = `{"key": "{{key}}", "type": "{{type}}", "status": "{{status}}", "text": "{{text}}"}`
	// hangs stands for the status of a chat that never responds.
	hangs = -1
)

// message is what the chat shows.
type message struct {
	at                      time.Time
	Key, Type, Status, Text string
}

func (m *message) fires() bool { return m.Status == "firing" }

// alarm is the same for the beginning and the end of an alarm.
func (m *message) alarm() string {
	if m.Type == string(model.EventSubscriptionServed) {
		return string(model.EventSubscriptionUnserved)
	}
	return strings.TrimSuffix(strings.TrimSuffix(m.Type, "_ended"), "_resolved")
}

// saysWorkIsDown is true for the alarms that a person would read that way.
func saysWorkIsDown(alarm string) bool {
	return slices.Contains([]model.EventType{
		model.EventSubscriptionUnserved, model.EventSubscriptionOrphaned, model.EventSubscriptionUnderstaffed,
	}, model.EventType(alarm))
}

// receivers are a chat with its channels, a ping monitor and an automation.
type receivers struct {
	log        func(format string, args ...any)
	automation func(*http.Request) (status int, err error)
	room       room
	pager      pager

	mu sync.Mutex
	// chatStatus is the chat's response, or 0 while it works.
	chatStatus int
	messages   []message
	pings      []time.Time
}

func (r *receivers) setChatStatus(status int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.chatStatus = status
}

// RoundTrip implements http.RoundTripper.
func (r *receivers) RoundTrip(req *http.Request) (*http.Response, error) {
	status, err := r.take(req)
	if status == hangs {
		<-req.Context().Done()
		return nil, req.Context().Err()
	}
	response := &http.Response{StatusCode: cmp.Or(status, http.StatusOK), Body: http.NoBody}
	if status == http.StatusServiceUnavailable {
		response.Header = http.Header{"Retry-After": {"3600"}}
	}
	return response, err
}

func (r *receivers) take(req *http.Request) (status int, err error) {
	if strings.HasPrefix(req.URL.String(), automationURL) {
		return r.automation(req)
	}
	if req.URL.String() == dutyURL {
		return 0, r.pager.take(req.Body)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if req.URL.String() == pagerURL {
		return 0, nil
	}
	if req.URL.String() == monitorURL {
		r.pings = append(r.pings, time.Now())
		r.log("ping")
		return 0, nil
	}
	if r.chatStatus != 0 {
		return r.chatStatus, nil
	}
	if strings.HasPrefix(req.URL.String(), roomURL) {
		body, err := io.ReadAll(req.Body)
		r.room.post(string(body))
		r.log("ROOM %.300s", body)
		return 0, err
	}
	m := message{at: time.Now()}
	err = json.NewDecoder(req.Body).Decode(&m)
	r.messages = append(r.messages, m)
	r.log("CHAT %s %q", m.Type, m.Text)
	return 0, err
}

// openAt returns the alarms that the last message about each open incident has named, up to a time.
func (r *receivers) openAt(t time.Time) map[string]bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	byKey := map[string]string{}
	for _, m := range r.messages {
		switch {
		case m.at.After(t):
		case m.fires():
			byKey[m.Key] = m.alarm()
		default:
			delete(byKey, m.Key)
		}
	}
	return state.Set(slices.Collect(maps.Values(byKey)))
}

// knowsWorkIsDown reports whether the chat shows such an alarm at a time.
func (r *receivers) knowsWorkIsDown(t time.Time) bool {
	for alarm := range r.openAt(t) {
		if saysWorkIsDown(alarm) {
			return true
		}
	}
	return false
}

// knewWorkIsDown reports whether the chat has shown such an alarm at any time in a period.
func (r *receivers) knewWorkIsDown(p period) bool {
	return r.knowsWorkIsDown(p.from) || slices.ContainsFunc(r.all(), func(m message) bool {
		return p.contains(m.at) && m.fires() && saysWorkIsDown(m.alarm())
	})
}

// longestSilence returns the longest time without a ping in a period.
func (r *receivers) longestSilence(p period) (longest time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	last := p.from
	for _, at := range r.pings {
		if p.contains(at) {
			longest = max(longest, at.Sub(last))
			last = at
		}
	}
	return max(longest, p.to.Sub(last))
}

func (r *receivers) all() []message {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.messages)
}
