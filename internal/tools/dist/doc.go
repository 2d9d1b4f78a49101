// Package dist tests what is published: all that `make dist` builds, and the systemd unit.
// They are built as for a release, in two copies of the tree.
//
// It is a module of its own, which also pins the tool that writes what the binaries are made of (cyclonedx-gomod):
// neither is the product's business.
package dist
