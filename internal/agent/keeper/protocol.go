package keeper

import (
	"syscall"
	"time"
)

// processName is the keeper's argv[0]. It lacks "coordsvc", so that pkill -f coordsvc leaves the keeper to clean up.
const processName = "agent-keeper"

// Spec describes a program. It is the agent's first message.
type Spec struct {
	Path          string
	Args, Environ []string
	// StopSignal asks the program to stop, if the keeper does so on its own.
	StopSignal syscall.Signal
	// DrainTimeout is how long the other processes may take to stop after the first process has exited cleanly.
	DrainTimeout time.Duration
	// LimitsLeftovers applies DrainTimeout during a stop too, for an agent that sets no deadline of its own.
	LimitsLeftovers bool
	// AfterAgent is how long the program may take to stop after the agent has died. A negative value means for ever.
	AfterAgent time.Duration
	// AfterKeeper is the signal that the program's process group gets if the keeper is killed.
	AfterKeeper syscall.Signal
	// Recycle starts the program again whenever it exits with 0 by itself.
	Recycle bool
	// ThroughShells sends a signal also to the children of each shell that gets it, because a shell runs its trap only
	// after its foreground child has ended.
	ThroughShells bool
	// Job leaves daemons alone, and all other processes too if the first one ends by itself.
	Job bool
	// KeepStderr makes Exit include the tail of the program's standard error.
	KeepStderr bool
}

// Exit is how a program's first process ended.
type Exit struct {
	Code int
	// Signal is 0 if the process exited by itself.
	Signal syscall.Signal
	// Stderr is empty without Spec.KeepStderr.
	Stderr string
}

// signalRequest is a message from the agent that asks the keeper to send a signal.
type signalRequest struct {
	Signal syscall.Signal
	// Stop is true if the signal asks the whole program to stop, including the processes that it leaves behind.
	Stop bool
	// FirstOnly sends the signal only to the program's first process, even with Spec.ThroughShells.
	FirstOnly bool
}

// report is a message from the keeper to the agent. Exactly one field is set.
type report struct {
	// Started is the id of the program's first process.
	Started int
	// Failed is why the program could not be started.
	Failed syscall.Errno
	// Leftovers is true if the keeper is stopping processes that the first one has left behind.
	Leftovers bool
	// Terminated is true if the keeper got SIGTERM or SIGINT. A program may send that to its parent, to make it leave.
	Terminated bool
	Ended      *Exit
}
