// Package ratelimit limits the requests of each caller. A caller is a token's name, or an address without tokens.
//
// A worker's calls about itself do not count against its caller. Each instance has a budget for each such call, so
// neither the size of a fleet nor a worker's other calls can starve its heartbeats.
//
// Memory is fixed. Under a flood of distinct keys, a table forgets its oldest budgets, which only refills them. So a
// flood never limits another caller.
package ratelimit
