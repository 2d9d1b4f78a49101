package web

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// wording is the sentence and the colour for a type of event.
type wording struct{ key, sentence string }

// wordings has the wording of each type of event. The method sentence fills in the placeholders in braces.
var wordings = map[model.EventType]wording{ //nolint:gochecknoglobals // constant
	model.EventPeerJoined:            {green, "{worker} joined."},
	model.EventPeerDraining:          {blue, "{worker} began to drain."},
	model.EventPeerTerminated:        {grey, "{worker} shut down."},
	model.EventPeerStale:             {amber, "{worker} stopped sending heartbeats."},
	model.EventPeerRecovered:         {green, "{worker} resumed its heartbeats."},
	model.EventPeerRejoined:          {green, "{worker} came back after its shutdown."},
	model.EventPeerRemoved:           {grey, "{worker} was forgotten."},
	model.EventPeerIDConflict:        {amber, "Two processes used the id {worker}."},
	model.EventPeerStuck:             {amber, "{worker} stopped making progress."},
	model.EventPeerStuckEnded:        {green, "{worker} is no longer stuck."},
	model.EventPeerFlapping:          {amber, "{worker} keeps timing out and coming back."},
	model.EventPeerFlappingEnded:     {green, "{worker} is steady again."},
	model.EventPeerDrainRequested:    {blue, "{worker} was asked to drain."},
	model.EventPeerDrainRequestEnded: {grey, "{worker} is no longer asked to drain."},

	model.EventOrphanDetected:  {amber, "{worker} left {uncovered} without a worker."},
	model.EventOrphanEscalated: {grey, "{worker} ended before another worker had {uncovered}."},
	model.EventOrphanClaimed:   {blue, "{successor} claimed {work} from {worker}."},
	model.EventOrphanResolved:  {grey, "The wait for a new owner of {work} ended."},

	model.EventSubscriptionConflict:         {amber, "Several workers reported {work}."},
	model.EventSubscriptionConflictResolved: {green, "The conflict over {work} ended."},
	model.EventSubscriptionUnserved:         {amber, "Alarm: {work} stayed without a worker."},
	model.EventSubscriptionServed:           {green, "The alarm for {work} ended."},
	model.EventSubscriptionStalled:          {amber, "{work} stalled on {worker}."},
	model.EventSubscriptionStallEnded:       {green, "The stall of {work} ended."},
	model.EventSubscriptionPaused:           {grey, "An operator paused {work}."},
	model.EventSubscriptionResumed:          {green, "{work} may run again."},
	model.EventSubscriptionOrphaned:         {amber, "Alarm: {work} stayed without a worker after {worker} left."},
	model.EventSubscriptionOrphanedEnded:    {green, "The alarm for {work} ended."},
	model.EventSubscriptionOverdue:          {amber, "Alarm: {worker} kept {work} past its deadline."},
	model.EventSubscriptionOverdueEnded:     {green, "{worker} is no longer overdue."},
	model.EventSubscriptionStuck:            {amber, "Alarm: {worker} was stuck with {work}."},
	model.EventSubscriptionStuckEnded:       {green, "The alarm for {worker} ended."},
	model.EventRolloutFailing:               {amber, "Alarm: {work} kept failing in the rollout."},
	model.EventRolloutFailingEnded:          {green, "The rollout is no longer failing."},
	model.EventSubscriptionRewound:          {red, "Alarm: {work} went back to an older checkpoint."},
	model.EventSubscriptionRewoundEnded:     {green, "The alarm for the older checkpoint of {work} has ended."},
	model.EventSubscriptionUnsaved:          {red, "Alarm: a limit refused the saves of {work}."},
	model.EventSubscriptionUnsavedEnded:     {green, "The saves of {work} are no longer refused."},
	model.EventRunFailed:                    {amber, "{work} {end} on {worker}."},

	model.EventAssignmentCreated:      {blue, "{worker} was asked to take {work}."},
	model.EventAssignmentDelivered:    {blue, "{worker} received the request to take {work}."},
	model.EventAssignmentAcknowledged: {blue, "{worker} acknowledged the request to take {work}."},
	model.EventAssignmentExpired:      {grey, "{worker} did not answer the request to take {work}."},

	model.EventGroupMassStaleness:      {amber, "{stale} workers timed out together."},
	model.EventGroupMassStalenessEnded: {grey, "The delay for {stale} workers ended."},
	model.EventLeaderChanged:           {grey, "{leader} became the leader."},
	model.EventStoreFilling:            {red, "Alarm: the store is filling up."},
	model.EventStoreFillingEnded:       {green, "The store has room again."},
	model.EventBusUnavailable:          {red, "Alarm: the bus is unavailable, so crashes go unnoticed."},
	model.EventBusUnavailableEnded:     {green, "The bus is available again."},
	model.EventStoreRolledBack:         {amber, "The store lost {changes}."},
	model.EventDetectionSuspended:      {red, "Alarm: crash detection is suspended."},
	model.EventDetectionSuspendedEnded: {green, "Crash detection works again."},
	model.EventWebhookBroken:           {red, "Alarm: a webhook for people is broken."},
	model.EventWebhookBrokenEnded:      {green, "A webhook is no longer broken."},
	model.EventWebhookDisabled:         {amber, "The webhook {url} was disabled."},
}

func (p *screen) wordingOf(e *model.Event) wording {
	switch {
	case e.Type == model.EventPeerTerminated && p.stillLeaving(e):
		return wording{amber, "{worker} passed its deadline, and may still be working."}
	case e.Type == model.EventSubscriptionOrphaned && strings.HasPrefix(e.Data.Detail, state.CrashLoopDetail):
		return wording{amber, "Alarm: {work} was in a crash loop on {worker}."}
	case e.Type == model.EventOrphanDetected && e.Data.Cause == model.StatusDraining:
		return wording{blue, "{worker} needed a successor for {uncovered}."}
	case e.Data.Resolution == model.ResolvedTakenOver:
		return wording{green, "{successor} took {work} over from {worker}."}
	case e.Data.Resolution == model.ResolvedRecovered:
		return wording{green, "{worker} took {work} back."}
	}
	return cmp.Or(wordings[e.Type], wording{grey, string(e.Type)}) // a newer release may have written the journal
}

// stillLeaving reports whether the drain that an event is about goes on past its deadline.
func (p *screen) stillLeaving(e *model.Event) bool {
	x, err := p.Reader.Peer(model.PeerKey{Group: e.Data.Group, InstanceID: e.Data.InstanceID})
	return err == nil && (x.EndUncertain || x.Overdue) && x.Shutdown.ReceivedAt.Sub(e.Timestamp) < time.Microsecond
}

var namedPlace = regexp.MustCompile(`\{\w+\}`)

// sentence fills in a wording's placeholders. If brief is true, it lists fewer and shorter names.
func (p *screen) sentence(text string, d *model.EventData, brief bool) node {
	values := each(namedPlace.FindAllString(text, -1), func(place string) any { return p.phrase(place, d, brief) })
	return say(namedPlace.ReplaceAllString(text, "{}"), values...)
}

func (p *screen) phrase(place string, d *model.EventData, brief bool) node {
	workerLink := func(id string) node { return pick(brief, p.shortPeerLink, p.peerLink)(d.Group, id) }
	listed := pick(brief, 1, 2)
	switch place {
	case "{worker}":
		return cmp.Or(workerLink(d.InstanceID), say("a worker"))
	case "{work}":
		return cmp.Or(p.subscriptionLinks(d.Group, d.About(), listed), say("work"))
	case "{uncovered}":
		return cmp.Or(p.subscriptionLinks(d.Group, d.Uncovered, listed), say("work"))
	case "{successor}":
		ids := successorsIn(d)
		return cmp.Or(few(ids, len(ids), listed, workerLink), say("a successor"))
	case "{end}":
		return nodeOf(cmp.Or(d.End, model.RunFailed))
	case "{stale}":
		return say("{} of {}", d.StaleCount, d.PeerCount)
	case "{leader}":
		return name(cmp.Or(d.Identity, "A replica"))
	case "{changes}":
		return cmp.Or(say("the changes after {}", p.clock(*cmp.Or(d.LostSince, &time.Time{}))), say("all changes"))
	case "{url}":
		return views.Name(d.URL)
	}
	return nil
}

// eventDetails renders the fields of an event that its sentence leaves out.
func (p *screen) eventDetails(e *model.Event) node {
	d := &e.Data
	resolutionSaid := d.Resolution == model.ResolvedTakenOver || d.Resolution == model.ResolvedRecovered
	busy := e.Type != model.EventPeerTerminated && d.InFlightCount != nil && *d.InFlightCount > 0
	return join(" · ", nodes(
		p.inGroup(d.Group), when(!resolutionSaid, spaced(d.Resolution)),
		when(d.Intent != model.IntentGraceful, spaced(d.Intent)), name(d.Reason),
		say("version {}", name(d.Version)), name(d.Detail),
		say("on {}", p.peerLinks(d.Group, d.Peers, len(d.Peers))),
		say("incarnations {}", some(d.Incarnations, 2)),
		when(busy, say("{} in flight", given(d.InFlightCount))),
		when(d.BehindSeconds > 0, say("{} behind", behindText(d.BehindSeconds))), say("by {}", d.By)))
}
