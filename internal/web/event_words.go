package web

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// wording is the colour (key) and the sentence with which one type of event is shown.
type wording struct{ key, sentence string }

// usualWording returns the wording of a type of event. The method sentence fills in the placeholders in braces.
func usualWording(t model.EventType) wording {
	colours := [...]string{
		model.ToneNeutral: toneNeutral, model.ToneGood: toneGood, model.ToneChanging: toneChanging,
		model.ToneAttention: toneAttention, model.ToneAlarm: toneAlarm,
	}
	spec := t.Spec()
	return wording{colours[spec.Tone], spec.Sentence}
}

func (p *screen) wordingOf(e *model.Event) wording {
	switch {
	case e.Type == model.EventPeerTerminated && p.stillLeaving(e):
		return wording{toneAttention, "{worker} passed its deadline, and may still be working."}
	case e.Type == model.EventPeerTerminated && e.Data.Intent == model.IntentHealthFailure:
		return wording{toneAttention, "{worker} crashed."}
	case e.Data.HandsBack && e.Type == model.EventPeerDraining:
		return wording{toneChanging, "{worker} began a hand-back."}
	case e.Data.HandsBack:
		return wording{toneGood, "{worker} finished its hand-back."}
	case e.Data.End == model.RunCrashed:
		return wording{toneAttention, "{worker} {ending} while it ran {work}."}
	case e.Data.CrashLoop:
		return wording{toneAttention, "Alarm: {work} was in a crash loop on {worker}."}
	case e.Type == model.EventOrphanDetected && e.Data.Cause == model.StatusDraining:
		return wording{toneChanging, "{worker} needed a successor for {uncovered}."}
	case e.Data.Resolution == model.ResolvedTakenOver:
		return wording{toneGood, "{successor} took {work} over from {worker}."}
	case e.Data.Resolution == model.ResolvedRecovered:
		return wording{toneGood, "{worker} took {work} back."}
	}
	return usualWording(e.Type)
}

// stillLeaving reports whether the worker of a drain event is still draining past its deadline.
func (p *screen) stillLeaving(e *model.Event) bool {
	x, err := p.Reader.Peer(model.PeerKey{Group: e.Data.Group, InstanceID: e.Data.InstanceID})
	return err == nil && (x.EndUncertain || x.Overdue) && x.Shutdown.ReceivedAt.Sub(e.Timestamp) < time.Microsecond
}

// sentence fills in a wording's placeholders. If brief is true, it lists fewer and shorter names.
func (p *screen) sentence(text string, d *model.EventData, brief bool) node {
	values := each(model.Placeholder.FindAllString(text, -1), func(at string) any { return p.phrase(at, d, brief) })
	return textf(model.Placeholder.ReplaceAllString(text, "{}"), values...)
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
	case "{version}":
		return cmp.Or(shortVersion(d.Version), textf("the new workers"))
	case "{verdict}":
		return nodeOf(string(cmp.Or(d.Verdict, "judged")))
	case "{ending}":
		return nodeOf(cmp.Or(d.WorkerEnd, model.Crashed).Verb())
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
	// The sentence names a hand-back, and the end of an orphan doesn't depend on why its worker has left.
	intent := when(!d.HandsBack && e.Type != model.EventOrphanResolved,
		intentNote(d.Intent, false, e.Type == model.EventPeerTerminated))
	busy := e.Type != model.EventPeerTerminated && d.InFlightCount != nil && *d.InFlightCount > 0
	return join(" · ", nodes(
		p.inGroup(d.Group), when(!resolutionSaid, enumWords(d.Resolution)),
		intent,
		sentence(d.Reason),
		textf("version {}", shortVersion(d.Version)), sentence(d.Detail),
		textf("on {}", firstFew(d.Peers, len(d.Peers), namesShown, shortLink)),
		textf("incarnations {}", joinFirst(d.Incarnations, 2)),
		when(busy, textf("{} in flight", optionalNumber(d.InFlightCount))),
		when(d.BehindSeconds > 0, textf("{} behind", behindText(d.BehindSeconds))), textf("by {}", d.By)))
}
