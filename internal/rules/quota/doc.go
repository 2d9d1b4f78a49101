// Package quota has the one rule for what all groups share: when a resource is full, the group that has most of it is
// refused or trimmed.
//
// What is in use cannot be taken away. So the smaller groups go on in a reserve, which is as large as the limit. No
// group gets more than is left of that reserve, or two greedy groups would use it up.
//
// A history has no reserve. Its largest group loses its oldest records.
//
// The package does not know who created a group. A caller that may invent groups is counted for each.
package quota
