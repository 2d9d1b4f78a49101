// Package keeper runs a program together with all processes that it starts.
//
// A program's processes can leave its process group, and outlive their parents. So each program gets a keeper: this
// executable, started once more as the program's parent. On Linux the keeper is a child subreaper, so orphaned
// descendants become its children. The program has ended when the keeper has no child left. Other systems have no
// subreapers, and there the keeper sees only the program's process group.
//
// The agent and the keeper talk over a socket pair, in gob, because arguments need not be UTF-8. If the socket closes,
// the agent has died, and the keeper stops the program. If the keeper dies, the agent kills the program. If both die,
// the kernel signals the program's process group.
package keeper
