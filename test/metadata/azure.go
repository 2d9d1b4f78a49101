package metadata

import (
	"encoding/json"
	"net/http"
	"slices"
	"time"
)

// Azure is the instance metadata service of a virtual machine.
type Azure struct {
	common
	// Name is the machine's.
	Name        string
	incarnation int
	events      []AzureEvent
}

// AzureEvent is a scheduled one.
type AzureEvent struct {
	ID          string   `json:"EventId"`
	Type        string   `json:"EventType"`
	Kind        string   `json:"ResourceType"`
	Resources   []string `json:"Resources"`
	Status      string   `json:"EventStatus"`
	NotBefore   string   `json:"NotBefore"`
	Description string   `json:"Description"`
	Source      string   `json:"EventSource"`
	Duration    int      `json:"DurationInSeconds"`
}

// Schedule adds an event that begins at that time; the zero time: it has begun.
func (a *Azure) Schedule(kind string, at time.Time, resources ...string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	e := AzureEvent{
		ID: "C7061BAC-AFDC-4513-B24B-AA5F13A16123", Type: kind, Kind: "VirtualMachine", Resources: resources,
		Status: "Started", Source: "Platform", Duration: -1,
	}
	if !at.IsZero() {
		e.Status = "Scheduled"
		e.NotBefore = at.UTC().Format(http.TimeFormat)
	}
	a.incarnation++
	a.events = append(a.events, e)
}

func (a *Azure) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !a.begins(w, r) {
		return
	}
	version := r.URL.Query().Get("api-version")
	bad := r.Header.Get("Metadata") != "true" || r.Header.Get("X-Forwarded-For") != ""
	switch {
	case r.URL.Path == "/metadata/instance/compute/name" && r.Method == http.MethodGet:
		if bad || version != "2021-02-01" || r.URL.Query().Get("format") != "text" {
			http.Error(w, `{ "error": "Bad request" }`, http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = w.Write([]byte(a.Name))
	case r.URL.Path == "/metadata/scheduledevents" && r.Method == http.MethodGet:
		if bad || version != "2020-07-01" {
			http.Error(w, `{ "error": "Bad request" }`, http.StatusBadRequest)
			return
		}
		a.answer(w)
	default:
		w.WriteHeader(http.StatusNotFound)
	}
}

func (a *Azure) answer(w http.ResponseWriter) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if slices.ContainsFunc(a.events, func(e AzureEvent) bool { return slices.Contains(e.Resources, a.Name) }) {
		a.notice()
	}
	w.Header().Set("Content-Type", "application/json; charset=utf-8")
	events := a.events
	if events == nil {
		events = []AzureEvent{}
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"DocumentIncarnation": a.incarnation, "Events": events})
}
