package api

import (
	"cmp"
	"context"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/service"
	"github.com/coordsvc/coordsvc/internal/wire"
)

// The operations that are answered without the strict server.
const (
	opHeartbeat = "PostHeartbeat"
	opBatch     = "PostHeartbeatBatch"
	opEvents    = "ListEvents"
	opMetrics   = "GetMetrics"
	opOpenAPI   = "GetOpenAPI"
	opDocs      = "GetDocs"
	opDocsStyle = "GetDocsStyle"
)

// touches says what an operation is about, and so what a bound token needs for it.
type touches int

const (
	// everything: other groups too. No bound token gets there.
	everything touches = iota
	// aGroup, or all where none is named: the token is bound to no instances, and to no other group.
	aGroup
	// itsPeers: what the peers of a group know of one another. Instances that the token is bound to do not matter.
	itsPeers
	// anInstance: one, of one group. The token covers both.
	anInstance
	// aCandidate: an instance by the identity that it is elected under: its id, or that with a slash and more.
	aCandidate
	// nothing that belongs to anybody.
	nothing
)

// access says who may call an operation, and what that touches.
type access struct {
	scopes  []auth.Scope
	touches touches
}

// accessRules are the one table of who may call what. A test goes through all of it, and demands that every operation
// of the contract stands in it.
//
// Workers speak for themselves: they beat, drain, claim, acknowledge and are elected, and read what they need for it.
// Viewers read everything, operators act on peers, orphans and deliveries besides, admins decide where events are sent.
func accessRules() map[string]access {
	var (
		worker   = []auth.Scope{auth.Worker}
		readers  = []auth.Scope{auth.Viewer, auth.Worker}
		viewer   = []auth.Scope{auth.Viewer}
		operator = []auth.Scope{auth.Operator}
		admin    = []auth.Scope{auth.Admin}
	)
	return map[string]access{
		opHeartbeat:             {worker, anInstance},
		opBatch:                 {worker, nothing}, // each heartbeat is looked at by itself
		"PostShutdown":          {worker, anInstance},
		"CancelShutdown":        {worker, anInstance},
		"CreateClaim":           {worker, anInstance},
		"ReleaseClaim":          {worker, anInstance},
		"AcknowledgeAssignment": {worker, anInstance},
		"AcquireElection":       {worker, aCandidate},
		"RenewElection":         {worker, aCandidate},
		"ReleaseElection":       {worker, aCandidate},

		"ListPeers":                {readers, itsPeers},
		"GetPeer":                  {readers, itsPeers},
		"GetDirective":             {readers, anInstance},
		"GetOrphanedSubscriptions": {readers, itsPeers},
		"ListOrphans":              {readers, itsPeers},
		"GetOrphan":                {readers, itsPeers},
		"ListClaims":               {readers, itsPeers},
		"GetClaim":                 {readers, itsPeers},
		"ListAssignments":          {readers, itsPeers},
		"GetAssignment":            {readers, itsPeers},
		"ListElections":            {readers, itsPeers},
		"GetElection":              {readers, itsPeers},
		"GetLeader":                {readers, nothing},
		"GetReadyz":                {readers, nothing},
		"GetLivez":                 {readers, nothing},
		"GetHealthz":               {readers, nothing},
		opOpenAPI:                  {readers, nothing},
		opDocs:                     {readers, nothing},
		opDocsStyle:                {readers, nothing},

		opEvents:         {viewer, aGroup},
		opMetrics:        {viewer, everything},
		"ListGroups":     {viewer, everything},
		"GetSummary":     {viewer, everything},
		"ListPlans":      {viewer, aGroup},
		"GetPlan":        {viewer, aGroup},
		"ListSilences":   {viewer, everything},
		"GetSilence":     {viewer, aGroup},
		"ListWebhooks":   {viewer, everything},
		"GetWebhook":     {viewer, everything},
		"ListDeliveries": {viewer, everything},
		"GetDelivery":    {viewer, everything},

		"DeletePeer":          {operator, anInstance},
		"CreateDirective":     {operator, anInstance},
		"WithdrawDirective":   {operator, anInstance},
		"DismissOrphan":       {operator, anInstance},
		"CreateAssignment":    {operator, anInstance},
		"CreatePlan":          {operator, aGroup},
		"ApplyPlan":           {operator, aGroup},
		"PostNodeTermination": {operator, aGroup},
		"CreateSilence":       {operator, aGroup},
		"EndSilence":          {operator, aGroup},
		"HandOffLeadership":   {operator, everything},
		"RetryDelivery":       {operator, everything},
		"TestWebhook":         {operator, everything},

		"CreateWebhook":       {admin, everything},
		"UpdateWebhook":       {admin, everything},
		"DeleteWebhook":       {admin, everything},
		"RotateWebhookSecret": {admin, everything},
	}
}

// subject is what one request is about; without a group it is about all of them.
type subject struct{ group, instance string }

// subjectOf reads from a request what it is about. One that it does not know is about everything.
func (a *API) subjectOf(ctx context.Context, request any) (subject, error) {
	switch r := request.(type) {
	case apigen.PostShutdownRequestObject:
		return subject{groupOf(r.Body.Group), r.Body.InstanceID}, nil
	case apigen.CancelShutdownRequestObject:
		return subject{groupOf(r.Params.Group), r.InstanceID}, nil
	case apigen.DeletePeerRequestObject:
		return subject{groupOf(r.Params.Group), r.InstanceID}, nil
	case apigen.GetDirectiveRequestObject:
		return subject{groupOf(r.Params.Group), r.InstanceID}, nil
	case apigen.CreateDirectiveRequestObject:
		return subject{groupOf(r.Params.Group), r.InstanceID}, nil
	case apigen.WithdrawDirectiveRequestObject:
		return subject{groupOf(r.Params.Group), r.InstanceID}, nil
	case apigen.CreateClaimRequestObject:
		return subject{groupOf(r.Body.Group), r.Body.InstanceID}, nil
	case apigen.CreateAssignmentRequestObject:
		return subject{groupOf(r.Body.Group), r.Body.TargetInstanceID}, nil
	case apigen.AcquireElectionRequestObject:
		return a.subjectOfTerm(candidate(r.Params.Group, r.Body.Group, r.Name, r.Body.Identity))
	case apigen.RenewElectionRequestObject:
		return a.subjectOfTerm(term(r.Params.Group, r.Name, r.Body))
	case apigen.ReleaseElectionRequestObject:
		return a.subjectOfTerm(term(r.Params.Group, r.Name, r.Body))

	case apigen.GetPeerRequestObject:
		return subject{group: groupOf(r.Params.Group)}, nil
	case apigen.GetElectionRequestObject:
		return subject{group: groupOf(r.Params.Group)}, nil
	case apigen.GetOrphanedSubscriptionsRequestObject:
		return subject{group: groupOf(r.Params.Group)}, nil
	case apigen.CreatePlanRequestObject:
		return subject{group: groupOf(r.Body.Group)}, nil

	// These cover all groups unless they are narrowed to one.
	case apigen.ListPeersRequestObject:
		return subject{group: wire.Value(r.Params.Group)}, nil
	case apigen.ListOrphansRequestObject:
		return subject{group: wire.Value(r.Params.Group)}, nil
	case apigen.ListClaimsRequestObject:
		return subject{group: wire.Value(r.Params.Group)}, nil
	case apigen.ListAssignmentsRequestObject:
		return subject{group: wire.Value(r.Params.Group)}, nil
	case apigen.ListElectionsRequestObject:
		return subject{group: wire.Value(r.Params.Group)}, nil
	case apigen.ListPlansRequestObject:
		return subject{group: wire.Value(r.Params.Group)}, nil
	case apigen.ListEventsRequestObject:
		return subject{group: wire.Value(r.Params.Group)}, nil
	case apigen.PostNodeTerminationRequestObject:
		return subject{group: wire.Value(r.Body.Group)}, nil
	case apigen.CreateSilenceRequestObject:
		return subject{group: wire.Value(r.Body.Group)}, nil
	}
	return a.subjectByID(ctx, request)
}

func (a *API) subjectOfTerm(t service.Term, err error) (subject, error) {
	return subject{a.service.ElectionOf(t).Group, t.Identity}, err
}

// subjectByID looks up what a request names by an id.
func (a *API) subjectByID(ctx context.Context, request any) (subject, error) {
	switch r := request.(type) {
	case apigen.ReleaseClaimRequestObject:
		c, err := a.service.ClaimByID(r.ID)
		return subject{c.Group, c.InstanceID}, err
	case apigen.GetClaimRequestObject:
		c, err := a.service.ClaimByID(r.ID)
		return subject{group: c.Group}, err
	case apigen.AcknowledgeAssignmentRequestObject:
		x, err := a.service.AssignmentByID(r.ID)
		return subject{x.Group, x.TargetInstanceID}, err
	case apigen.GetAssignmentRequestObject:
		x, err := a.service.AssignmentByID(r.ID)
		return subject{group: x.Group}, err
	case apigen.GetOrphanRequestObject:
		o, err := a.service.Orphan(r.ID)
		return subject{group: o.Group}, err
	case apigen.DismissOrphanRequestObject:
		o, err := a.service.Orphan(r.ID)
		return subject{o.Group, o.InstanceID}, err
	case apigen.GetPlanRequestObject:
		p, err := a.service.PlanByID(ctx, r.ID)
		return subject{group: p.Group}, err
	case apigen.ApplyPlanRequestObject:
		p, err := a.service.PlanByID(ctx, r.ID)
		return subject{group: p.Group}, err
	case apigen.GetSilenceRequestObject:
		s, err := a.opts.Webhooks.Silence(ctx, r.ID)
		return subject{group: s.Group}, err
	case apigen.EndSilenceRequestObject:
		s, err := a.opts.Webhooks.Silence(ctx, r.ID)
		return subject{group: s.Group}, err
	}
	return subject{}, nil
}

// groupOf is the group that a request names.
func groupOf(group *string) string { return cmp.Or(wire.Value(group), model.DefaultGroup) }
