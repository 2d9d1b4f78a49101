// Package workercheck runs a program through the rules of docs/worker.md. The program talks to a real service through
// a proxy, which records its messages and loses, refuses or repeats answers. Only the messages are judged: whether a
// handler has really stopped cannot be seen from here.
package workercheck
