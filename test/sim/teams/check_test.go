package teams

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

const (
	// onTime is how long after its due time a page may come, if coordsvc and its receivers are well.
	onTime = 15 * time.Second
	// whileUnwell is how long it may take otherwise, until the chat knows of some problem or the pings have stopped.
	whileUnwell = 4 * time.Minute
	// monitorGrace is the silence after which the manual's ping monitor alerts.
	monitorGrace = 3 * time.Minute
	// catchUp is how long a chat that is back may wait for its message.
	catchUp = time.Minute
)

// whileUnwell allows for the one timeout by which interruptions may delay a page, if that is long.
func (d *day) whileUnwell() time.Duration {
	if d.hasLongTimeout() {
		return whileUnwell + d.Timeout*11/10 // the replicas are down for a part of that time
	}
	return whileUnwell
}

// check compares what ran with what the receivers got.
func (d *day) check() {
	for _, o := range d.outages() {
		if o.due.Add(onTime).Before(o.to) {
			d.checkOutage(o, d.findFalseEnd(&o))
		}
	}
	d.checkStatements()
	d.checkCounts()
	for _, loop := range d.crashLoops {
		d.checkCrashLoop(loop)
	}
	for i := range d.episodes {
		e := &d.episodes[i]
		d.checkBadDeploys(e)
		d.checkNotAbandoned(e)
		if e.action.clean && e.surrounding.routine {
			d.census.count(cleanEpisodes)
			d.excuseEpisode(e, cmp.Or(d.findFalsePage(e), d.findWrongVerdict(e)))
		}
	}
}

// checkOutage demands an alarm for an outage. other is a further complaint about it, or "".
func (d *day) checkOutage(o outage, other string) {
	d.census.count(outagesDue)
	d.excuseOutage(&o, cmp.Or(d.findSilence(&o), other))
	if len(d.disturbancesOf(&o)) > 0 {
		o.whileUnwell = true
		d.excuseOutage(&o, d.findLackOfAnySign(&o))
	}
}

// findSilence describes when the chat should have shown an alarm for an outage, and did not. It returns "" if it did.
func (d *day) findSilence(o *outage) string {
	knownFrom := o.due.Add(onTime)
	for _, e := range d.disturbancesOf(o) {
		knownFrom = model.Later(knownFrom, e.disturbed.to.Add(d.longestDelay()+catchUp+o.repeats))
	}
	for t := knownFrom; t.Before(o.to); t = t.Add(time.Second) {
		if !d.receivers.knowsWorkIsDown(t) {
			return fmt.Sprintf("silent: %s is down from %s to %s, and due at %s, but at %s the chat shows no such alarm",
				o.what, d.clock(o.from), d.clock(o.to), d.clock(o.due), d.clock(t))
		}
	}
	return ""
}

// disturbancesOf returns the episodes in which coordsvc or its receivers were not well before an outage was due.
func (d *day) disturbancesOf(o *outage) []episode {
	return slices.DeleteFunc(slices.Clone(d.episodes), func(e episode) bool {
		return e.surrounding.well || !e.disturbed.overlaps(period{o.from.Add(-d.Timeout - d.Period), o.due.Add(onTime)})
	})
}

// findLackOfAnySign is for an outage during which coordsvc or its receivers were not well.
func (d *day) findLackOfAnySign(o *outage) string {
	limit := o.due.Add(d.whileUnwell())
	for t := o.from; !t.After(limit); t = t.Add(time.Second) {
		if len(d.receivers.openAt(t)) > 0 {
			return ""
		}
	}
	if d.receivers.longestSilence(period{o.from, limit.Add(monitorGrace)}) >= monitorGrace {
		return ""
	}
	return fmt.Sprintf("silent: %s is down from %s to %s, and due at %s, but by %s the chat knows nothing, and the "+
		"pings go on", o.what, d.clock(o.from), d.clock(o.to), d.clock(o.due), d.clock(limit))
}

// findFalseEnd ignores an outage's last moments, because its workers return one by one.
func (d *day) findFalseEnd(o *outage) string {
	known := o.due
	if o.repeats == 0 && !o.ofJob && !o.ofStaff && !o.besideOthers && len(d.disturbancesOf(o)) == 0 {
		known = o.due.Add(onTime/3 - d.AlertAfter) // coordsvc knows of the stop before its alarm is due
	}
	if o.freezes && len(d.disturbancesOf(o)) > 0 { // it cannot add up the stops that it could not record
		known = o.due.Add(o.due.Sub(o.from))
	}
	for _, m := range d.receivers.all() {
		ends := !m.fires() && saysWorkIsDown(m.alarm()) && !d.receivers.knowsWorkIsDown(m.at)
		if ends && (period{known, o.to.Add(-onTime)}).contains(m.at) {
			return fmt.Sprintf("false end: %s is down from %s to %s, but at %s the chat says %q",
				o.what, d.clock(o.from), d.clock(o.to), d.clock(m.at), m.Text)
		}
	}
	return ""
}

var silentFor = regexp.MustCompile(`Cause: (\S+) [^.]*went stale (?:at least )?(\d+) (s|min) ago`)

// checkStatements demands that no message blames the wrong cause, or calls a worker silent for too long.
func (d *day) checkStatements() {
	for _, m := range d.receivers.all() {
		diskIsFull := func(e episode) bool { return e.surrounding.name == fullDisk && e.contains(m.at) }
		if m.Type == string(model.EventDetectionSuspended) && slices.ContainsFunc(d.episodes, diskIsFull) &&
			!strings.Contains(m.Text, "no space left") {
			d.t.Errorf("at %s, the chat gets a wrong cause: %q", d.clock(m.at), m.Text)
		}
		said := silentFor.FindStringSubmatch(m.Text)
		if said == nil {
			continue
		}
		age, _ := time.ParseDuration(said[2] + said[3][:1])
		heardLater := func(w *worker) bool {
			w.mu.Lock()
			defer w.mu.Unlock()
			return w.id == said[1] && w.heardAt.Before(m.at) && w.heardAt.After(m.at.Add(onTime-age))
		}
		if d.NewIDs && slices.ContainsFunc(d.workers, heardLater) {
			d.t.Errorf("at %s, the chat gets a wrong time: %q", d.clock(m.at), m.Text)
		}
	}
}

func (d *day) findFalsePage(e *episode) string {
	messages := d.receivers.all()
	if i := slices.IndexFunc(messages, func(m message) bool { return m.fires() && e.contains(m.at) }); i >= 0 {
		return fmt.Sprintf("false page for %s with %s, at %s: %q",
			e.action.name, e.surrounding.name, d.clock(messages[i].at), messages[i].Text)
	}
	if silence := d.receivers.longestSilence(e.period); silence >= monitorGrace {
		return fmt.Sprintf("false page for %s with %s: no ping for %v", e.action.name, e.surrounding.name, silence)
	}
	return ""
}
