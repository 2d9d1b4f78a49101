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
	// DrainTimeout is how long the other processes may take to stop after the main process has exited cleanly.
	DrainTimeout time.Duration
	// AfterAgent is how long the program may take to stop after the agent has died. A negative value means for ever.
	AfterAgent time.Duration
	// AfterKeeper is the signal that the program's process group gets if the keeper is killed.
	AfterKeeper syscall.Signal
	// Recycle starts the program again whenever it exits with 0 by itself.
	Recycle bool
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
	// Stop is true if the signal asks the whole program to stop. Otherwise only its process group gets the signal.
	Stop bool
	// FirstOnly sends the signal only to the program's main process.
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
