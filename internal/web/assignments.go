package web

import (
	"cmp"
	"context"
	"strconv"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const takeoversPerPage = 25

// assignments renders the page of claims, assignments and plans.
func (p *screen) assignments() []node {
	p.title = "Assignments and claims"
	ended := p.has(paramShow)
	asked, err := p.Reader.Assignments(query.AssignmentQuery{
		Page: p.page(takeoversPerPage), Group: p.group(), State: pick(ended, nil, openAssignments()),
	})
	p.failed(err)
	claims, err := p.Reader.Claims(query.ClaimQuery{
		Page: model.Page{Limit: takeoversPerPage, Cursor: p.cursorOf(paramClaims)}, Group: p.group(),
		State: pick(ended, nil, []model.ClaimState{model.ClaimActive}),
	})
	p.failed(err)
	return columns([]node{
		table(
			p,
			"assignments",
			"Assignments",
			assignmentColumns(),
			asked,
			p.assignmentRow,
		).
			links(
				p.toggle(paramShow, "with ended", "open only"),
			).
			ifEmpty(
				pick(ended, "No assignments are stored.", "No assignment waits for its target."),
			),
		table(p, paramClaims, "Claims", claimColumns(), claims, p.claimRow).
			ifEmpty(pick(ended, "No claims are stored.", "No active claims.")),
		p.planTable(),
	}, p.events(eventFilter{types: "assignment.* orphan.claimed orphan.resolved"}))
}

func assignmentColumns() []views.Column {
	return []views.Column{
		{Name: "Subscriptions"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Target", Width: views.WidthOwner, Wide: true},
		{Name: "Time", Width: views.WidthWhen, Wide: true},
	}
}

func claimColumns() []views.Column {
	return []views.Column{
		{Name: "Subscription"},
		{Name: "Status", Width: views.WidthState},
		{Name: "Holder", Width: views.WidthOwner, Wide: true},
		{Name: "Time", Width: views.WidthWhen, Wide: true},
	}
}

func openAssignments() []model.AssignmentState {
	return []model.AssignmentState{model.AssignmentPending, model.AssignmentDelivered}
}

func (p *screen) assignmentRow(a *state.Assignment) views.Row {
	tone := map[model.AssignmentState]string{
		model.AssignmentPending: toneAttention, model.AssignmentDelivered: toneChanging,
		model.AssignmentCovered: toneGood, model.AssignmentAcknowledged: toneGood, model.AssignmentExpired: toneNeutral,
	}[a.State]
	return row(elementID("a", a.ID), all(p.subscriptionLinks(a.Group, a.Subscriptions, namesShown), p.inGroup(a.Group)),
		all(views.Badge(status(tone, capitalise(a.Word()))),
			when(a.Priority != 0, subline(textf("priority {}", a.Priority)))),
		all(
			p.peerLink(a.Group, a.Target),
			subline(
				pick(a.Source == model.PlanSource, textf("by a plan"), textf("from {}", p.peerLink(a.Group, a.Source))),
			),
		),
		all(p.ago(a.AssignedAt),
			subline(cmp.Or(textf("ended {}", p.ago(a.EndedAt)), textf("valid {}", p.countdown(a.ExpiresAt, false)))),
			rowActions(p.unassignAction(a), a.Target)))
}

func (p *screen) claimRow(c *query.Claim) views.Row {
	st := badge(c.State, map[model.ClaimState]string{
		model.ClaimDone: toneGood, model.ClaimReleased: toneNeutral, model.ClaimExpired: toneNeutral,
		model.ClaimRevoked: toneNeutral,
	})
	if c.Active() {
		st = views.Badge(pick(p.isIdle(c), status(toneAttention, "Not started"),
			pick(c.Ready, status(toneGood, "Ready"), status(toneAttention, "Waiting"))))
	}
	return row(
		elementID("c", c.ID),
		all(p.subscriptionLink(c.Group, c.Subscription), p.inGroup(c.Group)),
		st,
		all(
			p.peerLink(c.Group, c.Holder),
			subline(textf("fencing token {}", c.Token)),
			rowActions(p.releaseAction(c), c.Subscription),
		),
		all(p.ago(c.ClaimedAt), subline(pick(c.Active(), p.claimProgress(c), textf("ended {}", p.ago(c.EndedAt))))),
	)
}

func (p *screen) releaseAction(c *query.Claim) []views.Link {
	if c == nil || !c.Active() {
		return nil
	}
	return p.actionLink("Release", "release", paramClaim, c.ID)
}

// askRelease builds the confirmation for releasing a worker's claim.
func (f *form) askRelease() (*confirmation, error) {
	c, err := f.Reader.ClaimByID(f.values.Get(paramClaim))
	q := newConfirmation(
		"Release",
		textf("Release the claim on {}?", c.Subscription),
		c.ID,
		strconv.FormatBool(c.Ready),
	)
	q.Group = c.Group
	q.Danger = true
	q.Facts = []views.Fact{
		fact("Holder", name(c.Holder)),
		fact("Claimed", f.ago(c.ClaimedAt)),
		fact("Fencing token", c.Token),
	}
	q.Effects = nodes("Any worker can then claim the subscription, and gets a larger fencing token.")
	q.Warnings = nodes(when(c.Ready, textf("{} may have started without reporting it. This does not stop it.", c.Holder)))
	if !c.Active() {
		q.noChangeMessage = withShortName("The claim on %s has ended already", c.Subscription)
	}
	q.do = func(ctx context.Context) (outcome, error) {
		_, err := f.Service.ReleaseClaim(ctx, c.ID)
		return successOutcome(withShortName("The claim on %s is released", c.Subscription)), err
	}
	return q, nameNotFound(err, "claim")
}
