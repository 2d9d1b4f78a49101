// Package quota enforces the limits on the resources that all groups share. When a resource is exhausted, the group
// that uses most of it is refused more, or loses its oldest history.
//
// Resources that are in use cannot be taken away, so the smaller groups may exceed the limit, using a reserve of the
// same size. No group gets more than is left of that reserve, because two greedy groups would otherwise use it up.
//
// A history has no reserve. Its largest group loses its oldest records.
//
// The package does not know who created a group. A caller that may invent groups is counted for each.
package quota
