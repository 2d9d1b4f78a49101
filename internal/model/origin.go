package model

import "cmp"

// Applier says whose token `coordsvc apply` has used for an object. Teams have no ids, and need none here, because a
// team can prune only the objects of its own groups.
type Applier string

// The appliers. AppliedByAdmin stands for any token that is not limited to some groups.
const (
	AppliedByAdmin Applier = "admin"
	AppliedByTeam  Applier = "team"
)

// Applier returns the mark that this team's `coordsvc apply` leaves.
func (t Team) Applier() Applier {
	if t.Restricted() {
		return AppliedByTeam
	}
	return AppliedByAdmin
}

// Origin says which files manage a workload or a webhook. It is zero for an object that was made by hand.
type Origin struct {
	// Source names the set of files, or is "".
	Source string `json:"source,omitempty"`
	// AppliedBy is "" until the files of Source have been applied, so that `--prune` spares the object until then.
	AppliedBy Applier `json:"applied_by,omitempty"`
}

// IsManaged reports whether the next `coordsvc apply` may undo a change of the object.
func (o Origin) IsManaged() bool { return o != Origin{} }

// Refuses reports whether the object belongs to another source than the given one.
func (o Origin) Refuses(source string) bool {
	return o.Source != "" && source != "" && o.Source != source
}

// After returns the origin after a write. source is nil if the write names none, and by is "" unless the write comes
// from `coordsvc apply`.
func (o Origin) After(source *string, by Applier) Origin {
	if source != nil && (*source != o.Source || *source == "") {
		o = Origin{Source: *source}
	}
	// If the service's admin runs a team's pipeline once, the admin's own `--prune` must still spare the team's objects.
	if o.AppliedBy != AppliedByTeam {
		o.AppliedBy = cmp.Or(by, o.AppliedBy)
	}
	return o
}
