// Package web is the dashboard: server-rendered pages, the fragments that keep them current, and one stream
// that says when to fetch them.
//
// # Files
//
//	routes.go, handler.go   which page answers          view.go, narrow.go   what an address says
//	screen.go               pages, parts and tables     share.go             one rendering for many readers
//	actions.go              asking before acting        actions_*.go         what each action asks, does and says
//	result.go               what became of an action    live.go              the stream
//
// # Pages
//
// A page is complete without script and reloads itself every 15 s then. With script, one EventSource for all tabs of
// a browser carries invalidations (a scope and a revision, never rows); the parts of the page that depend on the
// scope are fetched again from the current address with `part=…` and If-None-Match, at most one a second each, and
// morphed in place.
//
// What must hold:
//   - Only a POST to /actions/ changes the service's state, and only what its form showed: it names the objects and
//     carries a digest of what was decided upon (actions.go). Kept are the theme and, for a minute, a result, in
//     cookies.
//   - Everything that a view depends on stands in its address: group, filters, search, order, page, time zone, pause.
//   - Equal pictures give equal bytes: no per-request value enters a body. The server's clock travels in a header
//     and in the stream.
//   - Every answer carries a Content-Security-Policy that allows this server's files and nothing inline.
//
// When a part of the service is away, its pages still answer; they name the part and the reason. A reader that
// cannot keep up with the stream is cut off after a write deadline, and beyond MaxStreams readers are refused with 503:
// their pages poll instead.
//
// Not here: what the numbers mean (coordinator), how they look (views, web/static), who a reader is (auth).
package web
