//go:build jepsen

package main

import (
	"github.com/holdfast-db/holdfast/jepsen/testhooks"
)

// hasTestHooks reports whether this build has the fault harness's hooks.
const hasTestHooks = true

// installTestHooks lets the fault harness move this process's clock and disturb its connections.
var installTestHooks = testhooks.Install
