package preemption

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

const (
	azureEvents = "/metadata/scheduledevents?api-version=2020-07-01"
	azureName   = "/metadata/instance/compute/name?api-version=2021-02-01&format=text"
)

// azure polls the scheduled events of an Azure virtual machine. It never acknowledges an event, because that would cut
// the notice period short for every machine in the event.
type azure struct {
	ask   *metadataClient
	asked bool
}

// pause returns a short polling interval, because a spot eviction is announced only 30 s ahead. It is no shorter
// because several agents may share the machine's limit of five requests a second.
func (a *azure) pause() time.Duration { return 2 * time.Second }

func (a *azure) poll(ctx context.Context) (*Notice, error) {
	r, err := a.get(ctx, azureEvents)
	if err != nil {
		return nil, err
	}
	var document struct{ Events []azureEvent }
	if err := json.Unmarshal([]byte(r.body), &document); err != nil {
		return nil, fmt.Errorf(`%s: %.80q is not JSON such as {"DocumentIncarnation": 1, "Events": []}`, azureEvents,
			r.body)
	}
	if !slices.ContainsFunc(document.Events, azureEvent.removesMachine) {
		return nil, nil
	}
	// The response includes the events of all machines in the scale set or availability set.
	name, err := a.get(ctx, azureName)
	if err != nil {
		return nil, err
	}
	return soonest(document.Events, name.body, r.now)
}

// azureEvent has the fields of a scheduled event that matter here.
type azureEvent struct {
	EventType string
	Resources []string
	// NotBefore is empty once the event has started.
	NotBefore string
}

// removesMachine reports whether an event removes its machines. The types Freeze, Reboot and Redeploy do not.
func (e azureEvent) removesMachine() bool {
	return e.EventType == "Preempt" || e.EventType == "Terminate"
}

func (e azureEvent) concerns(name string) bool {
	return slices.ContainsFunc(e.Resources, func(r string) bool { return strings.EqualFold(r, name) })
}

// soonest returns the notice for the earliest event that removes this machine.
func soonest(events []azureEvent, name string, now time.Time) (*Notice, error) {
	var first *Notice
	for _, e := range events {
		if !e.removesMachine() || !e.concerns(name) {
			continue
		}
		at := now
		if e.NotBefore != "" {
			var err error
			if at, err = http.ParseTime(e.NotBefore); err != nil {
				return nil, fmt.Errorf("%s: NotBefore: %.40q is not a time such as Mon, 27 Jul 2026 12:00:30 GMT",
					azureEvents, e.NotBefore)
			}
		}
		if n := (&Notice{Cloud: Azure, What: e.EventType, Within: until(at, now)}); first == nil ||
			n.Within < first.Within {
			first = n
		}
	}
	return first, nil
}

func (a *azure) get(ctx context.Context, path string) (*reply, error) {
	within := responseTimeout
	if !a.asked { // the first request switches scheduled events on, which may take two minutes
		within = 150 * time.Second
		a.asked = true
	}
	r, err := a.ask.do(ctx, within, http.MethodGet, path, header{"Metadata", "true"})
	if err == nil && (r.status != http.StatusOK || r.body == "") {
		err = r.unexpected(path)
	}
	return r, err
}
