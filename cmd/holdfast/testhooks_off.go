//go:build !jepsen

package main

import (
	"github.com/holdfast-db/holdfast/node"
)

// hasTestHooks reports whether this build includes the fault injection hooks used by the jepsen tests.
const hasTestHooks = false

// installTestHooks does nothing in a production build. Tests of this package replace it.
var installTestHooks = func(*node.Config) error { return nil }
