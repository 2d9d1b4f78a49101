// Package workercheck implements `coordsvc worker check`, which tests a worker program against the rules of
// docs/integrate/protocol.md.
//
// Each test is a scenario called a story, and runs in its own scene: a real service, a proxy, and a process of the
// program. The proxy records the program's messages, and drops, delays or replaces responses. Messages cannot show
// whether work has really stopped, so the program may also print when its work starts and stops, and those lines are
// then checked too.
package workercheck
