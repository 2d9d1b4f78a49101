// Package choice says which worker should get a subscription, and why not the others. It is pure, and only reads.
//
// One table has all objections to a worker: see objections.go. For some purposes an objection forbids the worker. For
// others it ranks the worker lower, and the earlier row decides. The instance id breaks a tie.
//
// The choice is greedy: it looks at one subscription, and moves no other. Balancing evens out the loads later.
package choice
