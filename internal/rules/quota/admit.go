package quota

import (
	"fmt"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Limit is how much of a resource all groups together may have.
type Limit struct {
	Resource model.Resource
	Most     int
	// Setting is the flag that changes Most, or "".
	Setting string
}

// Admit returns a *model.QuotaError if a group may not use the given additional amount of a resource.
func (l Limit) Admit(s *state.State, quotas model.Quotas, group string, more int) error {
	key := model.UsageKey{Group: group, Resource: l.Resource}
	quota, hasQuota := quotas[key]
	switch {
	case more <= 0:
	case hasQuota && s.Usage.Of(l.Resource, group)+more > quota:
		return Refuse(s, key, "its quota max_%s is %d", l.Resource, quota)
	case l.fits(s, group, more):
	case l.Setting == "":
		return Refuse(s, key, "the service's limit is %d, and it has used up its share", l.Most)
	default:
		return Refuse(s, key, "%s is %d, and it has used up its share", l.Setting, l.Most)
	}
	return nil
}

// Full reports whether all groups together have reached the limit.
func (l Limit) Full(s *state.State) bool { return s.Usage.Total(l.Resource) >= l.Most }

func (l Limit) fits(s *state.State, group string, more int) bool {
	total := s.Usage.Total(l.Resource)
	if total+more <= l.Most {
		return true
	}
	_, largest := s.Usage.Largest(l.Resource)
	reserve := 2*l.Most - total
	return s.Usage.Of(l.Resource, group)+more <= min(largest, reserve)
}

// AdmitMemory returns a *model.QuotaError if a group has no memory for one more worker or record.
func AdmitMemory(s *state.State, c *model.Config, group string) error {
	return AdmitBytes(s, c, group, 1)
}

// AdmitBytes is like AdmitMemory, for a request that needs the given number of bytes.
func AdmitBytes(s *state.State, c *model.Config, group string, more int) error {
	key := model.UsageKey{Group: group, Resource: model.ResourceMemory}
	// Previous checkpoints do not count, because FormerInExcess evicts them when needed.
	needed := s.Usage.Of(key.Resource, group) - s.FormerBytes(group) + more
	if quota, hasQuota := c.Quotas[key]; hasQuota && needed > quota {
		return Refuse(s, key, "its quota max_memory is %.4g MiB", float64(quota)/(1<<20))
	}
	use := c.MemoryUse()
	if !use.IsLow() {
		return nil
	}
	// The usage is an estimate, so the limit is converted to its scale.
	limit := Limit{Resource: key.Resource, Most: int(float64(s.Usage.Total(key.Resource)) / use.Fill)}
	if limit.fits(s, group, more) {
		return nil
	}
	return Refuse(s, key, "it has used up its share of the service's memory limit of %d MiB", use.Limit>>20)
}

// FormerInExcess returns a previous checkpoint value to delete, or nil. It takes one from a group that is above its
// memory quota, or from the largest group while the service is short of memory.
func FormerInExcess(s *state.State, c *model.Config) *state.FormerCheckpoint {
	var full []string
	for a, quota := range c.Quotas {
		if a.Resource == model.ResourceMemory && s.Usage.Of(a.Resource, a.Group) > quota &&
			s.FormerBytes(a.Group) > 0 {
			full = append(full, a.Group)
		}
	}
	if full != nil {
		return s.LeastNeededFormer(slices.Min(full))
	}
	if !c.MemoryUse().IsLow() {
		return nil
	}
	largest, _ := s.Usage.Largest(model.ResourceMemory)
	return s.LeastNeededFormer(largest)
}

// AtQuota reports whether a group has a quota, and has reached it.
func AtQuota(s *state.State, quotas model.Quotas, a model.UsageKey) bool {
	quota, hasQuota := quotas[a]
	return hasQuota && s.Usage.Of(a.Resource, a.Group) >= quota
}

// Refuse returns a *model.QuotaError with a reason.
func Refuse(s *state.State, a model.UsageKey, format string, args ...any) error {
	reason := fmt.Sprintf(format, args...)
	heldByPeers := a.Resource == model.ResourcePeers || a.Resource == model.ResourceMemory
	if heldByPeers && s.Peers.Orphaned(a.Group) > 0 {
		reason += "; its ended workers with open orphans count until you forget them"
	}
	return &model.QuotaError{UsageKey: a, Reason: reason}
}
