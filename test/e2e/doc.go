// Package e2e tests the real binary from outside, as workers, operators and init systems meet it: over HTTP, by
// signals, by exit codes, and by what is on disk afterwards.
//
// A file's name is its subject, and then its feature:
//
//	access_      tokens, teams, TLS, the audit and encrypted secrets
//	agent_       `coordsvc agent` and the programs that it runs
//	backup_      backups, restores, and the export of one group
//	bus_         RabbitMQ, Redis and Kafka as buses
//	commands_    the command line
//	compat_      the stores, scripts and workers of the releases, and upgrades from them
//	deploy_      the files and recipes for systemd, Kubernetes, nginx and AWS
//	go_client_   workers that use the Go package
//	limits_      the limits on connections and memory
//	monitoring_  health, Prometheus alerts and traces
//	placement_   work that coordsvc hands out, with its members and checkpoints
//	replicas_    several replicas: failover, forwarding and isolation
//	service_     the start and the stop of one process
//	store_       each store under faults, and kill -9
//	watched_     workers that choose their own work
//	webhooks_    webhooks and silences
//	rig_         no tests: the helpers that start services, clusters, agents and receivers
//
// The subjects share one package, because each further package would link another test binary, and start its own
// Consul, PostgreSQL and RabbitMQ. The folders below have their own rigs: browser tests the dashboard, clients the
// workers' packages, compat the released interfaces, faults the clients under random faults, and tour the manual.
//
// The build tag e2e has the tests that need only the service. The tag engines adds those with a store or a bus, and
// compat those with a release. COORDSVC_KILLS sets how often the crash test kills the service.
package e2e
