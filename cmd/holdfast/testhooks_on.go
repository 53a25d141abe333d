//go:build jepsen

package main

import (
	"github.com/holdfast-db/holdfast/internal/testkit/testhooks"
)

// hasTestHooks reports whether this build includes the fault injection hooks used by the jepsen tests.
const hasTestHooks = true

// installTestHooks lets the jepsen tests shift this process's clock and inject faults into its network connections.
var installTestHooks = testhooks.Install
