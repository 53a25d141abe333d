//go:build linux

package main

import (
	"fmt"
	"os"

	"github.com/holdfast-db/holdfast/internal/testkit/crashfs"
	"github.com/holdfast-db/holdfast/jepsen/internal/cluster"
)

// crashfsCommand is the hidden subcommand that serves a crashfs file system.
const crashfsCommand = "serve-crashfs"

// runCrashfsProcess does nothing unless this process was started as a server for crashfs, the file system that
// simulates power failures. In that case it serves the file system and then exits.
func runCrashfsProcess(args []string) {
	if len(args) != 2 || args[1] != crashfsCommand {
		return
	}
	if err := crashfs.Serve(os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "jepsen:", err)
		os.Exit(exitFailed)
	}
	os.Exit(exitOK)
}

// crashfsConfig converts the value of the --disk flag to the cluster's crashfs settings.
func crashfsConfig(value string) (d cluster.CrashFS, err error) {
	switch value {
	case "auto":
		return d, nil
	case "crashfs", "crashfs-nosync":
	default:
		return d, fmt.Errorf("%w: --disk is auto, crashfs or crashfs-nosync", errUsage)
	}
	program, err := os.Executable()
	return cluster.CrashFS{Server: []string{program, crashfsCommand}, LoseSyncs: value == "crashfs-nosync"}, err
}
