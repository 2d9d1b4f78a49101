// Package dist tests the release artefacts: everything that `make dist` builds, and the systemd unit. They are built as
// for a release, in two copies of the tree.
//
// It is a separate module, which also pins the SBOM generator cyclonedx-gomod, so that neither adds dependencies to the
// product.
package dist
