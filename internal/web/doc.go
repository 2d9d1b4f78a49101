// Package web is the dashboard: pages rendered on the server, and one stream that says when to fetch them again.
//
// # Files
//
//	routes.go, handler.go   which page answers          view.go, filter.go   what an address says
//	screen.go               the frame, and tables       kit.go, text.go      sentences, names and times
//	headline.go             the line above everything   share.go             one rendering for many readers
//	actions.go              asking before acting        actions_*.go         what each action asks and does
//	group.go                a group's verdict           seats.go, timeline.go   its squares, and its history
//	reader.go               what a token may do         team.go              reads of a token bound to groups
//	result.go               the outcome of an action    live.go              the stream
//
// # Pages
//
// A page is a function that returns a list of parts. It is complete without script, and then reloads every 15 s.
// With script, one EventSource serves all tabs of a browser. At each notice the page is fetched whole, at most once a
// second, and morphed in place.
//
// What must hold:
//   - Only a POST to /actions/ changes the service, and only what its form showed: the form names its objects and
//     carries a digest of their state.
//   - The address holds everything that a view depends on. Cookies hold only the theme and, for a minute, a result.
//   - Equal states give equal bytes. The server's clock travels in a header and in the stream.
//   - Red says that work stands still, and nothing else.
//   - The Content-Security-Policy allows this server's files and nothing inline.
//
// Beyond MaxStreams, readers of the stream get 503, and their pages poll.
package web
