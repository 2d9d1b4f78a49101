// Package agent makes an unchanged program a worker. It sends the program's heartbeats, announces its shutdown, and
// reports its exit.
//
// What must hold:
//
//   - The child comes first. It is started before the service is asked anything, and nothing that the service does or
//     does not answer delays its start, its signals (by more than SignalDelay, and only of a service that answered
//     before) or its end.
//   - A cloud's notice that the machine will be taken away drains as a SIGTERM does. A metadata service that is away,
//     slow or failing changes nothing.
//   - Every signal reaches the child, also one that came before the child was there. The one that ends it (SIGTERM,
//     SIGINT) is preceded by the shutdown notification.
//   - The child has ended when its last descendant has: see the package keeper. The agent ends as the first process
//     did: with its exit code, or 128 and the number of the signal.
//   - The child does not outlive an agent that was killed, for the service would hand its work to another worker while
//     it goes on.
//
// With Options.Each or Options.Elect the service comes first instead: a child runs only while it has a subscription or
// leads. Without them the agent claims nothing.
package agent
