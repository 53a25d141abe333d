// Package tidy has only tests. They enforce the project's rules on imports, deterministic state machines, package names
// and docs.
package tidy
