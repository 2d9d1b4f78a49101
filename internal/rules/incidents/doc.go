// Package incidents sorts alarms into incidents, and adds stops up into each group's daily totals. An incident is one
// occasion on which a group needed a person, so a pager gets one alert for it.
//
//	a new alarm                                                               goes to
//	------------------------------------------------------------------------  ------------------------------------
//	is about coordsvc itself                                                  the open one of its kind and owner
//	finds the group down, and the newest is older than two minutes and never  a new one
//	found it down
//	is about a subscription that an open incident has                         that one
//	comes within ten minutes of the newest incident's last new alarm          that one
//	is any other                                                              a new one
//
// An alarm stays in its incident until it ends. An incident ends with its last alarm, unless other work has stopped by
// then and has no alarm yet. It then waits until that work returns or gets its alarm, for at most ten minutes, because
// workers that fail one after another would otherwise resolve a page just before they cause the next.
//
// The rules that raise an alarm call Join. The state notices each alarm's end by itself, and Rules.SettleIncidents in
// the parent package describes and ends the incidents, because that needs the group's health.
package incidents
