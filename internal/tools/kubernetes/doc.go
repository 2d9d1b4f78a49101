// Package kubernetes tests the Kubernetes manifests and the Helm chart in deploy. It has tests only, and is a module of
// its own so that their dependencies are not the product's.
//
// Most tests need no cluster: Kustomize and Helm build in this process, and the objects are compared with one another
// and with the program. The tests named OnACluster start a control plane with the nodes of the package standin, and run
// the guide's commands.
package kubernetes
