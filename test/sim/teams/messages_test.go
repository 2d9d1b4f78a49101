package teams

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
)

var countInMessage = regexp.MustCompile(`(\d+) subscriptions are`)

// checkCounts demands that no message counts more subscriptions than the group has had.
func (d *day) checkCounts() {
	names := map[string]bool{"backup": d.SideJob}
	for _, w := range d.workers {
		for _, name := range w.names {
			names[name] = true
		}
	}
	size := 0
	for _, exists := range names {
		if exists {
			size++
		}
	}
	for _, m := range d.receivers.all() {
		for _, found := range countInMessage.FindAllStringSubmatch(m.Text, -1) {
			if n, _ := strconv.Atoi(found[1]); d.Period == 0 && n > size {
				d.t.Errorf("the group has %d subscriptions, but at %s the chat says %q", size, d.clock(m.at), m.Text)
			}
		}
	}
}

// findUnnamedVersion describes a crash loop beside a failed job whose messages have never named its version, or "".
func (d *day) findUnnamedVersion(loop *crashLoop) string {
	told := period{loop.from, loop.due.Add(onTime + catchUp)}
	namesIt := func(m message) bool { return told.contains(m.at) && strings.Contains(m.Text, loop.version) }
	if !d.SideJob || !d.Version || loop.to.Before(told.to) || len(d.disturbancesOf(&loop.outage)) > 0 ||
		slices.ContainsFunc(d.receivers.all(), namesIt) {
		return ""
	}
	return fmt.Sprintf("by %s, no message has named %s", d.clock(told.to), loop.version)
}

// checkOneAlarmEach reads the journal, and demands that no subscription gets subscription.orphaned while
// subscription.unserved is open for it. The reverse cannot be seen, because orphaned_ended waits for a worker's others.
func (d *day) checkOneAlarmEach() {
	leader, _ := d.service.leader(false)
	if leader == nil {
		return
	}
	unserved := map[string]bool{}
	for _, entry := range leader.View().Events.All() {
		for _, stored := range entry.Events {
			if e := stored.Decode(); e.Data.Group == group {
				d.followAlarm(unserved, &e)
			}
		}
	}
}

func (d *day) followAlarm(unserved map[string]bool, e *model.Event) {
	for _, sub := range e.Data.Subscriptions {
		switch e.Type { //nolint:exhaustive // the others are no outages
		case model.EventSubscriptionUnserved, model.EventSubscriptionServed:
			unserved[sub] = e.Type == model.EventSubscriptionUnserved
		case model.EventSubscriptionOrphaned:
			if unserved[sub] {
				d.t.Errorf("at %s, %s gets a second alarm", d.clock(e.Timestamp), sub)
			}
		}
	}
}
