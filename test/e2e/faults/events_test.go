//go:build clients

package faults

import (
	"bufio"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"time"
)

type eventPage struct {
	Items []event
	Head  string
	Next  string `json:"next_cursor"`
}

// followEvents receives all later events twice: by a webhook, and by a stream that keeps changing its replica.
func (w *world) followEvents() {
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var e event
		if json.NewDecoder(r.Body).Decode(&e) == nil { // a replica may be killed while it sends
			w.edit(func(h *history) { h.delivered[e.ID] = append(h.delivered[e.ID], r.Header.Get("Webhook-Id")) })
		}
	}))
	w.t.Cleanup(hook.Close)
	w.must("POST", "/v1/webhooks", object{"url": hook.URL, "event_types": []string{"*"}}, nil)

	var before eventPage
	w.must("GET", "/v1/events", nil, &before)
	w.earlierEvents = len(before.Items)
	var following sync.WaitGroup
	following.Go(func() {
		position := before.Head
		for turn := 0; w.t.Context().Err() == nil; turn++ {
			position = w.stream(w.replicas[turn%len(w.replicas)], position)
			time.Sleep(100 * time.Millisecond)
		}
	})
	w.t.Cleanup(following.Wait)
}

// stream records one replica's events after a position, until its client times out. It returns the new position.
func (w *world) stream(r *replica, position string) string {
	req, err := http.NewRequestWithContext(w.t.Context(), http.MethodGet, w.url(r.addr)+"/v1/events", http.NoBody)
	if err != nil {
		return position
	}
	req.Header.Set("Accept", "text/event-stream")
	req.Header.Set("Last-Event-ID", position)
	resp, err := r.client.Do(req)
	if err != nil {
		return position
	}
	defer resp.Body.Close()
	fields := map[string]string{}
	for lines := bufio.NewScanner(resp.Body); lines.Scan(); {
		name, value, _ := strings.Cut(lines.Text(), ": ")
		fields[name] = value
		if lines.Text() != "" {
			continue
		}
		if fields["data"] != "" {
			var e event
			_ = json.Unmarshal([]byte(fields["data"]), &e) // anything but an event differs from the journal
			w.edit(func(h *history) { h.streamed = append(h.streamed, e.ID) })
			position = fields["id"]
		}
		clear(fields)
	}
	return position
}

// collectEvents reads the journal, and gives the stream and the webhook time to catch up with it.
func (w *world) collectEvents() {
	var journal []event
	for query := (url.Values{"order": {"oldest"}, "limit": {"1000"}}); ; {
		var page eventPage
		w.must("GET", "/v1/events?"+query.Encode(), nil, &page)
		journal = append(journal, page.Items...)
		if page.Next == "" {
			break
		}
		query.Set("cursor", page.Next)
	}
	w.edit(func(h *history) { h.journal = journal[w.earlierEvents:] })
	within(patience, func() (complete bool) {
		w.edit(func(h *history) { complete = len(h.checkDelivery()) == 0 })
		return complete
	})
}
