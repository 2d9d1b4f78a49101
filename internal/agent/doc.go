// Package agent makes an unchanged program a worker. It sends the program's heartbeats, announces its shutdown, and
// reports its exit.
//
// Invariants:
//
//   - A slow or unavailable service delays the child's start by at most a second, and a signal by at most SignalDelay.
//   - A child with fixed subscriptions starts only after their replacement has stopped.
//   - A cloud's preemption notice starts a drain, as SIGTERM does. A failing metadata service has no effect.
//   - Every signal is forwarded, even if it arrives before the child has started, except that SIGTERM and SIGINT cancel
//     a start that is still waiting. The shutdown notification is sent before either is forwarded.
//   - The child has exited when its last descendant has, or a job when its first process has: see the package keeper.
//     The agent exits with the first process's exit code, or with 128 plus the number of its signal.
//   - An agent that only watches kills no child that is stopping, unless it was given a drain timeout.
//   - The child does not outlive a killed agent, because the service would then give its work to another worker.
//
// With Options.Each or Options.Elect, the child runs only while it has a subscription or leads the election.
// With Options.Replacement, it starts only with the service's permission.
package agent
