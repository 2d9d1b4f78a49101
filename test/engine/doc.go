// Package engine gives a test a PostgreSQL, Consul, RabbitMQ, Redis, Kafka or Kubernetes API server of its own: real
// servers on loopback, which can be killed and started again. It also has the shipped HAProxy.
// Tests import it; the service does not.
//
// The servers are those of scripts/services, called with a SERVICES_DIR of their own, so that neither two tests nor two
// packages that run side by side disturb each other. They are gone when the test ends, with all they wrote. A test
// process that was killed cannot clean up: the next one that starts an engine does it.
//
// Invariants: an engine that was started serves. If an engine does not start, the test fails with the script's
// output. If it is not installed, program.LeaveOut decides. Addresses stay what they are over Kill and Start.
//
// Failure behaviour: what goes wrong later ends the test with tb.Fatalf, so that the methods are called from the
// test's own goroutine; a shared engine, which belongs to no test, panics. When a test fails,
// the end of its engines' logs is in its output.
//
// It does not build or install by itself, and does not limit how long a test uses a server.
package engine
