// Package deploy tests the deployment files in this folder with the real tools, such as helm and promtool. It is a
// separate Go module, so that holdfast itself does not depend on Kubernetes libraries. The script .ci/deploy installs
// the tools and runs the tests.
package deploy
