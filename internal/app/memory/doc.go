// Package memory keeps the process within its memory limit. It paces the garbage collector, and says when the service
// must refuse new workers, and slow down new connections.
//
// The limit is a setting, or else that of the process's cgroup. It is compared with what the process needs: its live
// heap, its stacks and the runtime's own memory. Garbage does not count.
package memory
