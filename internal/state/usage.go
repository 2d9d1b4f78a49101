package state

import (
	"iter"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
	"github.com/coordsvc/coordsvc/internal/state/tree"
)

// Usage tracks how much of each shared resource each group uses. It is derived from the records: see usage_costs.go.
type Usage struct {
	// amounts is keyed by resource and group. The key of a resource alone has its total.
	amounts tree.Counts
	// ranks sorts the groups of each resource, the largest first.
	ranks tree.Set
}

func (a *Usage) fork() Usage { return Usage{amounts: a.amounts.Copy(), ranks: a.ranks.Copy()} }

// Of returns a group's amount.
func (a *Usage) Of(r model.Resource, group string) int {
	amount, _ := a.amounts.Get(Name(string(r), group))
	return amount
}

// Total returns the amount of all groups together.
func (a *Usage) Total(r model.Resource) int {
	amount, _ := a.amounts.Get(string(r))
	return amount
}

// Ranked yields the groups that use a resource with their amounts, the largest first.
func (a *Usage) Ranked(r model.Resource) iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for key := range table.SpanOf(&a.ranks).Under(string(r)).From("") {
			amount, group, _ := strings.Cut(key, sep)
			if !yield(group, int(fromDescending(amount))) {
				return
			}
		}
	}
}

// Largest returns the group that uses the most of a resource, and its amount. The amount is 0 if no group uses it.
func (a *Usage) Largest(r model.Resource) (group string, amount int) {
	for group, amount := range a.Ranked(r) {
		return group, amount
	}
	return "", 0
}

func (a *Usage) add(to model.UsageKey, more int) {
	resource := string(to.Resource)
	before := a.Of(to.Resource, to.Group)
	after := before + more
	a.amounts.Set(resource, a.Total(to.Resource)+more)
	a.ranks.Delete(Name(resource, descending(uint64(before)), to.Group))
	if after == 0 {
		a.amounts.Delete(Name(resource, to.Group))
		return
	}
	a.amounts.Set(Name(resource, to.Group), after)
	a.ranks.Insert(Name(resource, descending(uint64(after)), to.Group))
}

// replace updates the usage by the difference between two versions of a record. Either may be nil.
func (a *Usage) replace(old, written any) {
	b := costs(make([]costItem, 0, 4)).plusRecord(old)
	for i := range b {
		b[i].amount = -b[i].amount
	}
	for _, it := range b.plusRecord(written) {
		if it.amount != 0 { // most writes change no amount
			a.add(it.key, it.amount)
		}
	}
}

// costs lists what a record adds to the usage, with at most one item for each group and resource.
type costs []costItem

type costItem struct {
	key    model.UsageKey
	amount int
}

func (b costs) plus(group string, r model.Resource, amount int) costs {
	key := model.UsageKey{Group: group, Resource: r}
	for i := range slices.Backward(b) {
		if b[i].key == key {
			b[i].amount += amount
			return b
		}
	}
	return append(b, costItem{key, amount})
}
