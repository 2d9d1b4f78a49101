// Package views has the templ components from which the dashboard's pages are built: a layout, panels with tables or
// lists, forms, and inline pieces such as badges and times. Package web decides every text, link and class.
//
// Invariants:
//   - Nothing here reads a clock, so equal models give equal bytes. Instants are <time datetime>, which the browser
//     turns into ages and countdowns.
//   - templ escapes all text. Users' names stand in <bdi>, because they may have any direction.
//   - There is no inline script, style or event handler.
//   - Elements that are morphed in place have stable ids.
//
// The *_templ.go files are generated (make generate).
package views
