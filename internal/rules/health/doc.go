// Package health answers "is it working?". Of gives a subscription its state, and OfGroup gives a group its health. The
// API, the commands, the dashboard, the metrics and the messages for people print these two, and judge nothing
// themselves.
//
// The package is pure, and only reads. A group is degraded or down exactly while it has an open alarm, and the shipped
// alert rules have an alert for each kind of alarm. The cost of OfGroup does not grow with the group.
package health
