package notify

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A team's webhook must not outlast the team's access, or its receiver would keep getting the events of the groups. It
// is not tied to the token that added it, so that a rotation changes nothing.

// TeamAdmins returns the groups of each caller that may manage teams' webhooks, and is limited to some groups. An
// expired token counts, because nobody has decided to end its access. All identities count as one caller, because a
// person may match several.
func TeamAdmins(credentials []state.Credential) []model.Team {
	var teams []model.Team
	var ofIdentities model.Team
	for _, c := range credentials {
		switch team := (model.Team{Groups: c.Groups, Patterns: c.GroupPatterns}); {
		case c.Scope != "admin" || !team.Restricted():
		case c.Kind == "identity":
			ofIdentities.Groups = append(ofIdentities.Groups, team.Groups...)
			ofIdentities.Patterns = append(ofIdentities.Patterns, team.Patterns...)
		default:
			teams = append(teams, team)
		}
	}
	if ofIdentities.Restricted() {
		teams = append(teams, ofIdentities)
	}
	return teams
}

// ManagementChanges returns the ids of the teams' webhooks whose field Unmanaged is out of date.
func ManagementChanges(s *state.State, admins []model.Team) (ids []string) {
	for id, w := range s.Webhooks.All() {
		if w.OfTeam && !w.Deleted && w.Unmanaged == isManaged(w, admins) {
			ids = append(ids, id)
		}
	}
	return ids
}

func isManaged(w *state.Webhook, admins []model.Team) bool {
	return slices.ContainsFunc(admins, w.MayBeManagedBy)
}

// UpdateManagement disables a webhook that has just lost its last team's admin. A new token does not enable it again,
// because whoever had the revoked one may have chosen the receiver.
func UpdateManagement(d *state.Draft, id string, admins []model.Team) {
	old := d.Webhooks.Get(id)
	if old == nil {
		return
	}
	w := *old
	w.Unmanaged = !isManaged(old, admins)
	if w.Unmanaged && !old.Unmanaged && w.Enabled && !w.Deleted {
		w.DisabledBy = state.DisabledAsUnmanaged
		disable(d, &w, "no team's token or identity may manage it any more")
	} else {
		d.PutWebhook(&w)
	}
}
