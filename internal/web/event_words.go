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

// wording is the colour (key) and the sentence with which one type of event is shown.
type wording struct{ key, sentence string }

// wordings has the wording of each type of event. The method sentence fills in the placeholders in braces.
var wordings = map[model.EventType]wording{ //nolint:gochecknoglobals // constant
	model.EventPeerJoined:            {toneGood, "{worker} joined."},
	model.EventPeerDraining:          {toneChanging, "{worker} began to drain."},
	model.EventPeerTerminated:        {toneNeutral, "{worker} shut down."},
	model.EventPeerStale:             {toneAttention, "{worker} stopped sending heartbeats."},
	model.EventPeerRecovered:         {toneGood, "{worker} resumed its heartbeats."},
	model.EventPeerRejoined:          {toneGood, "{worker} came back after its shutdown."},
	model.EventPeerRemoved:           {toneNeutral, "{worker} was forgotten."},
	model.EventPeerIDConflict:        {toneAttention, "Two processes used the id {worker}."},
	model.EventPeerStuck:             {toneAttention, "{worker} stopped making progress."},
	model.EventPeerStuckEnded:        {toneGood, "{worker} is no longer stuck."},
	model.EventPeerFlapping:          {toneAttention, "{worker} keeps timing out and coming back."},
	model.EventPeerFlappingEnded:     {toneGood, "{worker} is steady again."},
	model.EventPeerDrainRequested:    {toneChanging, "{worker} was asked to drain."},
	model.EventPeerDrainRequestEnded: {toneNeutral, "{worker} is no longer asked to drain."},

	model.EventOrphanDetected:  {toneAttention, "{worker} left {uncovered} without a worker."},
	model.EventOrphanEscalated: {toneNeutral, "{worker} ended before another worker had {uncovered}."},
	model.EventOrphanClaimed:   {toneChanging, "{successor} claimed {work} from {worker}."},
	model.EventOrphanResolved:  {toneNeutral, "The wait for a new owner of {work} ended."},

	model.EventSubscriptionConflict:         {toneAttention, "Several workers reported {work}."},
	model.EventSubscriptionConflictResolved: {toneGood, "The conflict over {work} ended."},
	model.EventSubscriptionUnserved:         {toneAttention, "Alarm: {work} stayed without a worker."},
	model.EventSubscriptionServed:           {toneGood, "The alarm for {work} ended."},
	model.EventSubscriptionStalled:          {toneAttention, "{work} stalled on {worker}."},
	model.EventSubscriptionStallEnded:       {toneGood, "The stall of {work} ended."},
	model.EventSubscriptionPaused:           {toneNeutral, "An operator paused {work}."},
	model.EventSubscriptionResumed:          {toneGood, "{work} may run again."},
	model.EventSubscriptionOrphaned:         {toneAttention, "Alarm: {worker} left {work} without a worker."},
	model.EventSubscriptionOrphanedEnded:    {toneGood, "The alarm for {work} ended."},
	model.EventSubscriptionOverdue:          {toneAttention, "Alarm: {worker} kept {work} past its deadline."},
	model.EventSubscriptionOverdueEnded:     {toneGood, "{worker} is no longer overdue."},
	model.EventSubscriptionStuck:            {toneAttention, "Alarm: {worker} was stuck with {work}."},
	model.EventSubscriptionStuckEnded:       {toneGood, "The alarm for {worker} ended."},
	model.EventRolloutFailing:               {toneAttention, "Alarm: {work} kept failing in the rollout."},
	model.EventRolloutFailingEnded:          {toneGood, "The rollout is no longer failing."},
	model.EventSubscriptionRewound:          {toneAlarm, "Alarm: {work} went back to an older checkpoint."},
	model.EventSubscriptionRewoundEnded:     {toneGood, "The alarm for the older checkpoint of {work} has ended."},
	model.EventSubscriptionUnsaved:          {toneAlarm, "Alarm: a limit refused the saves of {work}."},
	model.EventSubscriptionUnsavedEnded:     {toneGood, "The saves of {work} are no longer refused."},
	model.EventRunFailed:                    {toneAttention, "{work} {end} on {worker}."},

	model.EventAssignmentCreated:      {toneChanging, "{worker} was asked to take {work}."},
	model.EventAssignmentDelivered:    {toneChanging, "{worker} received the request to take {work}."},
	model.EventAssignmentAcknowledged: {toneChanging, "{worker} acknowledged the request to take {work}."},
	model.EventAssignmentExpired:      {toneNeutral, "{worker} is no longer asked to take {work}."},

	model.EventGroupMassStaleness:      {toneAttention, "{stale} workers timed out together."},
	model.EventGroupMassStalenessEnded: {toneNeutral, "The delay for {stale} workers ended."},
	model.EventLeaderChanged:           {toneNeutral, "{leader} became the leader."},
	model.EventStoreFilling:            {toneAlarm, "Alarm: the store is filling up."},
	model.EventStoreFillingEnded:       {toneGood, "The store has room again."},
	model.EventBusUnavailable:          {toneAlarm, "Alarm: the bus is unavailable, so crashes go unnoticed."},
	model.EventBusUnavailableEnded:     {toneGood, "The bus is available again."},
	model.EventStoreRolledBack:         {toneAttention, "The store lost {changes}."},
	model.EventDetectionSuspended:      {toneAlarm, "Alarm: crash detection is suspended."},
	model.EventDetectionSuspendedEnded: {toneGood, "Crash detection works again."},
	model.EventWebhookBroken:           {toneAlarm, "Alarm: a webhook for people is broken."},
	model.EventWebhookBrokenEnded:      {toneGood, "A webhook is no longer broken."},
	model.EventWebhookDisabled:         {toneAttention, "The webhook {url} was disabled."},
}

func (p *screen) wordingOf(e *model.Event) wording {
	switch {
	case e.Type == model.EventPeerTerminated && p.stillLeaving(e):
		return wording{toneAttention, "{worker} passed its deadline, and may still be working."}
	case e.Type == model.EventSubscriptionOrphaned && strings.HasPrefix(e.Data.Detail, state.CrashLoopDetail):
		return wording{toneAttention, "Alarm: {work} was in a crash loop on {worker}."}
	case e.Type == model.EventOrphanDetected && e.Data.Cause == model.StatusDraining:
		return wording{toneChanging, "{worker} needed a successor for {uncovered}."}
	case e.Data.Resolution == model.ResolvedTakenOver:
		return wording{toneGood, "{successor} took {work} over from {worker}."}
	case e.Data.Resolution == model.ResolvedRecovered:
		return wording{toneGood, "{worker} took {work} back."}
	}
	// The type may be unknown if a newer release wrote the event.
	return cmp.Or(wordings[e.Type], wording{toneNeutral, string(e.Type)})
}

// stillLeaving reports whether the worker of a drain event is still draining past its deadline.
func (p *screen) stillLeaving(e *model.Event) bool {
	x, err := p.Reader.Peer(model.PeerKey{Group: e.Data.Group, InstanceID: e.Data.InstanceID})
	return err == nil && (x.EndUncertain || x.Overdue) && x.Shutdown.ReceivedAt.Sub(e.Timestamp) < time.Microsecond
}

var namedPlace = regexp.MustCompile(`\{\w+\}`)

// sentence fills in a wording's placeholders. If brief is true, it lists fewer and shorter names.
func (p *screen) sentence(text string, d *model.EventData, brief bool) node {
	values := each(namedPlace.FindAllString(text, -1), func(place string) any { return p.phrase(place, d, brief) })
	return textf(namedPlace.ReplaceAllString(text, "{}"), values...)
}

func (p *screen) phrase(place string, d *model.EventData, brief bool) node {
	workerLink := func(id string) node { return pick(brief, p.shortPeerLink, p.peerLink)(d.Group, id) }
	workLink := func(id string) node { return pick(brief, p.shortSubscriptionLink, p.subscriptionLink)(d.Group, id) }
	listed := pick(brief, 1, 2)
	switch place {
	case "{worker}":
		return cmp.Or(workerLink(d.InstanceID), textf("a worker"))
	case "{work}":
		return cmp.Or(firstSubscriptions(d.SubscriptionNames(), listed, workLink), textf("work"))
	case "{uncovered}":
		return cmp.Or(firstSubscriptions(d.Uncovered, listed, workLink), textf("work"))
	case "{successor}":
		ids := successorsIn(d)
		return cmp.Or(firstFew(ids, len(ids), listed, workerLink), textf("a successor"))
	case "{end}":
		return nodeOf(cmp.Or(d.End, model.RunFailed))
	case "{stale}":
		return textf("{} of {}", d.StaleCount, d.PeerCount)
	case "{leader}":
		return name(cmp.Or(d.Identity, "A replica"))
	case "{changes}":
		return cmp.Or(textf("the changes after {}", p.clock(*cmp.Or(d.LostSince, &time.Time{}))), textf("all changes"))
	case "{url}":
		return views.Name(d.URL)
	}
	return nil
}

// eventDetails renders the fields of an event that its sentence leaves out.
func (p *screen) eventDetails(e *model.Event) node {
	d := &e.Data
	resolutionSaid := d.Resolution == model.ResolvedTakenOver || d.Resolution == model.ResolvedRecovered
	shortLink := func(id string) node { return p.shortPeerLink(d.Group, id) }
	busy := e.Type != model.EventPeerTerminated && d.InFlightCount != nil && *d.InFlightCount > 0
	return join(" · ", nodes(
		p.inGroup(d.Group), when(!resolutionSaid, enumWords(d.Resolution)),
		when(d.Intent != model.IntentGraceful, enumWords(d.Intent)), name(d.Reason),
		textf("version {}", name(d.Version)), name(d.Detail),
		textf("on {}", firstFew(d.Peers, len(d.Peers), namesShown, shortLink)),
		textf("incarnations {}", joinFirst(d.Incarnations, 2)),
		when(busy, textf("{} in flight", optionalNumber(d.InFlightCount))),
		when(d.BehindSeconds > 0, textf("{} behind", behindText(d.BehindSeconds))), textf("by {}", d.By)))
}
