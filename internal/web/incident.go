package web

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// incidentPage renders one incident, with everything that explains it afterwards.
func (p *screen) incidentPage() []node {
	r, err := p.Reader.Incident(p.id)
	if p.failed(nameNotFound(err, "incident")) {
		return nil
	}
	p.title = "Incident in " + cmp.Or(r.Group, "coordsvc")
	links := p.acknowledgeLink(&r)
	if !r.IsAboutService() {
		links = append(links, p.to("Open the group", p.groupView(r.Group)))
	}
	return []node{
		views.Detail("incident", all(incidentTitle(&r), subline(textf("in {}", groupName(r.Group)))),
			block("text", views.Badge(incidentStatus(&r)), " ", p.incidentSentence(&r)),
			when(r.IsOpen(), block("text", p.currentProblems(&r)), block("text", onIt(&r))),
			views.Buttons(links), views.Facts(p.incidentFacts(&r)...)),
		p.incidentTimeline(&r),
	}
}

func (p *screen) incidentSentence(r *query.Incident) node {
	if r.IsOpen() {
		return textf("It began {}.", p.ago(r.StoppedAt))
	}
	return textf("It lasted {}. Outcome: {}.", durationText(r.Length), health.DescribeOutcome(&r.Incident))
}

func (p *screen) incidentFacts(r *query.Incident) []views.Fact {
	var cause node
	if len(r.Findings) > 0 {
		cause = sentence(r.Findings[0].Cause)
	}
	link := func(sub string) node { return p.subscriptionLink(r.Group, sub) }
	return []views.Fact{
		fact("Began", p.clock(r.StoppedAt)), fact("First alarm", p.clock(r.OpenedAt)),
		fact("Trouble over", p.clock(r.OverAt())), fact("Last alarm ended", p.clock(r.EndedAt)),
		fact("Deploy before it", p.deployLink(r)), fact("ID", name(r.ID)),
		fact("First cause", when(!r.IsOpen(), span("long", cause))), fact("First error", span("long", name(r.Error))),
		fact("Other incidents",
			when(!r.IsAboutService(), p.linkTo(p.at("/alarms", paramGroup, r.Group), "of this group"))),
		fact("Subscriptions", span("long", firstFew(r.Subscriptions, r.Count, state.SubscriptionsListed, link))),
	}
}

// rolloutOf returns the record of the rollout before an incident, or nil if there is none any more.
func (p *screen) rolloutOf(r *query.Incident) *query.RolloutRecord {
	records, _ := p.Reader.Rollouts(r.Group) // a group that is gone has none
	i := slices.IndexFunc(records, func(one query.RolloutRecord) bool { return one.Number == r.Deploy.Number })
	if i < 0 {
		return nil
	}
	return &records[i]
}

func (p *screen) deployLink(r *query.Incident) node {
	if r.Deploy == nil {
		return nil
	}
	version := cmp.Or(name(r.Deploy.Version), nodeOf("new workers"))
	if rollout := p.rolloutOf(r); rollout != nil {
		return p.linkTo(p.rolloutView(rollout), version)
	}
	return version
}

// moment is one row of an incident's timeline.
type moment struct {
	at            time.Time
	what, details node
}

func (p *screen) incidentTimeline(r *query.Incident) node {
	changes, unlisted := p.operatorMoments(r)
	moments := slices.Concat(p.deployMoments(r), findingMoments(r), changes, endMoments(r), p.messageMoments(r))
	slices.SortStableFunc(moments, func(a, b moment) int { return a.at.Compare(b.at) })
	layout := []views.Column{
		{Name: "What happened", Width: views.WidthFate},
		{Name: "Time", Width: views.WidthWhen},
		{Name: "Details", Wide: true},
	}
	n := 0
	t := tableExcerpt(p, "moments", "Timeline", layout, listOf(moments, len(moments)), func(m *moment) views.Row {
		n++
		return row("moment-"+strconv.Itoa(n), m.what, p.clock(m.at), m.details)
	})
	t.Count = ""
	wasTold := func(m state.Message) bool { return m.Result == state.MessageDelivered }
	t.note(when(!slices.ContainsFunc(r.Messages, wasTold), "No chat or pager has got a message about this incident."))
	t.note(p.linkTo(p.at("/audit", paramGroup, r.Group),
		plural(unlisted, "1 earlier change is in the audit.", "{} earlier changes are in the audit.")))
	from := formatRFC3339(r.StoppedAt.Add(-time.Minute))
	to := pick(r.IsOpen(), "", formatRFC3339(r.EndedAt.Add(time.Minute)))
	return t.links(p.to("events", p.at("/events", paramGroup, r.Group, paramFrom, from, paramTo, to)))
}

// deployMoments has the rollout before an incident, and those that began during it, such as a rollback.
func (p *screen) deployMoments(r *query.Incident) (moments []moment) {
	if r.IsAboutService() {
		return nil
	}
	if r.Deploy != nil && p.rolloutOf(r) == nil {
		moments = append(moments, moment{r.Deploy.BeganAt, nodeOf("A deploy began"), p.deployLink(r)})
	}
	records, _ := p.Reader.Rollouts(r.Group) // a group that is gone has none
	for i := range records {
		one := &records[i]
		isBefore := r.Deploy != nil && one.Number == r.Deploy.Number
		if isBefore || one.BeganAt.After(r.StoppedAt) && one.BeganAt.Before(cmp.Or(r.EndedAt, p.now)) {
			link := p.linkTo(p.rolloutView(one), rolloutName(one))
			moments = append(moments, moment{one.Start(), nodeOf("A deploy began"), link})
			if one.End != "" {
				moments = append(moments, moment{
					model.Later(one.EndedAt, one.MovedAt),
					nodeOf(pick(one.RolledBack, "The new version was last heard", "The deploy ended")),
					all(link, sentence(one.Phrase), subline(sentence(one.Detail))),
				})
			}
		}
	}
	return moments
}

func findingMoments(r *query.Incident) []moment {
	var moments []moment
	if r.OpenedAt.Sub(r.StoppedAt) >= time.Second || len(r.Findings) == 0 {
		moments = append(moments, moment{at: r.StoppedAt, what: nodeOf("The trouble began")})
	}
	for _, f := range r.Findings {
		moments = append(moments, moment{
			f.At, all(coloured(toneAlarm, "Alarm"), subline(string(f.Kind))),
			all(sentence(capitalise(f.What)), subline(sentence(f.Cause)),
				subline(when(f.GroupDown, "The whole group was down."))),
		})
	}
	return moments
}

func endMoments(r *query.Incident) (moments []moment) {
	if r.IsOpen() {
		return nil
	}
	if r.EndedAt.Sub(r.OverAt()) >= time.Second {
		moments = append(moments, moment{at: r.OverAt(), what: nodeOf("The trouble was over")})
	}
	s := incidentStatus(r)
	return append(moments,
		moment{r.EndedAt, coloured(s.Key, s.Label), sentence(capitalise(health.DescribeOutcome(&r.Incident)))})
}

func (p *screen) messageMoments(r *query.Incident) []moment {
	return each(r.Messages, func(m state.Message) moment {
		if m.Result == state.MessageSilenced {
			return moment{m.At, nodeOf("Silenced"), nodeOf("A silence held the message about an alarm back.")}
		}
		receiver := join(" ", nodes(webhook.LabelOf(m.Format), textf("({})", m.Name)))
		if m.WebhookID == "" {
			receiver = textf("The platform's {}", receiver)
		}
		repeats := plural(m.Repeats, "This was repeated once.", "This was repeated {} times.")
		about := map[state.MessageKind]string{
			state.MessageAlarm: "the alarm", state.MessageUpdate: "an update", state.MessageReminder: "a reminder",
			state.MessageAcknowledgement: "the acknowledgement", state.MessageEnd: "the end",
		}[m.Kind]
		if m.Result == state.MessageFailed {
			return moment{
				m.At, coloured(toneAttention, "Message failed"),
				all(textf("{} did not get {}.", receiver, about), repeats),
			}
		}
		return moment{m.At, nodeOf("Message sent"), all(textf("{} got {}.", receiver, about), repeats)}
	})
}

// operatorMoments has the audit's records from shortly before an incident until its end, and counts those beyond the
// newest page.
func (p *screen) operatorMoments(r *query.Incident) (moments []moment, unlisted int) {
	const before, shown = 10 * time.Minute, 50
	q := query.AuditQuery{Page: model.Page{Limit: shown}, Group: r.Group, Since: r.StoppedAt.Add(-before)}
	if !r.IsOpen() {
		q.Until = r.EndedAt.Add(time.Nanosecond) // a pause or a dismissal has the same time as the end
	}
	list, err := p.Reader.Audit(q)
	p.failed(err)
	ack := r.Acknowledgement
	for _, record := range slices.Backward(list.Items) {
		isAck := record.Changes[0].Kind == "incident"
		if record.Group != r.Group ||
			isAck && (record.Changes[0].Name != r.ID || ack != nil && record.At.Equal(ack.At)) {
			continue
		}
		changes := record.Changes[:min(len(record.Changes), namesShown)]
		moments = append(moments, moment{
			record.At, all(cmp.Or(name(record.By), nodeOf("An operator")), subline(record.Action)),
			all(join("", each(changes, briefChange)),
				subline(plural(len(record.Changes)-len(changes), "and 1 more change", "and {} more changes"))),
		})
	}
	if ack != nil {
		moments = append(moments, moment{ack.At, nodeOf("Acknowledged"), onIt(r)})
	}
	return moments, list.Total - len(list.Items)
}

// briefChange leaves out the fields of an object that was created or deleted, most of which are defaults.
func briefChange(c model.Change) node {
	if c.Verb() == "" || c.Kind == "silence" {
		return changeText(c)
	}
	return block("", changedObject(&c))
}
