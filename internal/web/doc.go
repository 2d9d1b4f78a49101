// Package web is the dashboard: pages rendered on the server, and one stream that says when to fetch them again.
//
// # Files
//
//	routes.go, navigation.go        the pages, and the tabs that lead to them
//	view.go, filter.go, period.go   a page's URL and its filters
//	screen.go, panel.go             the state of one rendering, and tables
//	kit.go, text.go                 helpers for sentences, names and times
//	headline.go, banners.go         what stands above every page
//	overview.go, group.go, peer.go  one file for each page, and for each of its larger panels
//	actions.go, actions_*.go        the confirmation of actions, and what each one does
//	reader.go, login.go             permissions and sessions
//	live.go, coalesce.go            the stream of changes, and renderings that users share
//
// # Pages
//
// A page is a function that returns a list of components. It works without JavaScript, and then reloads every 15 s.
// With JavaScript, one EventSource serves all tabs of a browser. At each notice the page is fetched whole, at most once
// a second, and morphed in place.
//
// What must hold:
//   - Only a POST to /actions/ changes the service, and only what its form showed: the form names its objects and
//     carries a digest of their state.
//   - The URL holds everything that a view depends on. Cookies hold only the theme and, for a minute, a result.
//   - The same state always renders the same bytes. The server's clock travels in a header and in the stream.
//   - A page judges nothing: states, causes and health come from package health. Red says that a person is needed.
//   - The Content-Security-Policy allows this server's files and nothing inline.
//
// Beyond MaxStreams, readers of the stream get 503, and their pages poll.
package web
