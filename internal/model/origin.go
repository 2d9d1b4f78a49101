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

// Refuses reports whether the object belongs to another source than the given one. A team and the service's admin
// cannot see each other's names, so their sources differ even if they have the same one.
func (o Origin) Refuses(source string, by Applier) bool {
	isOfOthers := o.AppliedBy != "" && by != "" && o.AppliedBy != by
	return o.Source != "" && source != "" && (o.Source != source || isOfOthers)
}

// After returns the origin after a write. source is nil if the write names none, and by is "" unless the write comes
// from `coordsvc apply`.
func (o Origin) After(source *string, by Applier) Origin {
	if source != nil && (*source != o.Source || *source == "") {
		o = Origin{Source: *source}
	}
	if source != nil || o.Source == "" { // files without a name cannot claim an object of a source
		o.AppliedBy = cmp.Or(by, o.AppliedBy)
	}
	return o
}
