//go:build !faultinject

package faultinject

// Built reports whether this build can inject faults.
const Built = false

// Active always returns false, because this build cannot inject faults.
func Active(Fault) bool { return false }
