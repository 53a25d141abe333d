//go:build !nextversion

package command

// pretendedVersion is used only by test builds: see next.go.
const pretendedVersion = 0
