// Package standin simulates three Kubernetes nodes for a real control plane, without a kubelet. Each container is a
// process of this machine.
//
// It imitates variables and the downward API; Secret, ConfigMap, projected, empty and claimed volumes; init containers;
// HTTP startup and readiness probes; restarts; the preStop sleep, SIGTERM and the grace period; and port-forward. A
// Service is a TCP relay to its ready pods.
//
// It isolates nothing, and rewrites variables and arguments instead. A mount path becomes a directory of the pod, a
// wildcard address the pod's own on loopback, and NAME.NAMESPACE.svc the relay's. An image is a directory.
//
// It has no users, read-only root, resource limits, liveness probes, NetworkPolicy or DNS, and updates no mounted file.
package standin
