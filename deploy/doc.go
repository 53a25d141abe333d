// Package deploy checks the files in this folder with the tools that use them. It is a module of its own, so that the
// product does not depend on the types of Kubernetes. .ci/deploy installs the tools and runs it.
package deploy
