//go:build faultinject

package faultinject

import (
	"os"
	"slices"
)

// Built reports whether this build can inject faults.
const Built = true

// Active reports whether the fault f is enabled in this process.
func Active(f Fault) bool { return f == selected }

var selected = parse(Fault(os.Getenv(EnvVar)))

// parse returns f, and panics if f is not a known fault. Without this check, a misspelled name would inject no fault,
// and the passing tests would be reported as having missed a bug.
func parse(f Fault) Fault {
	if f != "" && !slices.ContainsFunc(All(), func(d FaultDescription) bool { return d.Fault == f }) {
		panic(EnvVar + " names the unknown fault " + string(f))
	}
	return f
}
