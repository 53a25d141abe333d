//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"
)

// A process is a server that this program has started.
type process struct {
	cmd  *exec.Cmd
	done chan struct{}
	log  string
}

// startProcess runs a server with its output in dir/name.log. The server dies with this program. user may be nil.
func startProcess(dir, name string, user *syscall.Credential, command string, args ...string) (*process, error) {
	p := &process{cmd: exec.Command(command, args...), done: make(chan struct{}), log: filepath.Join(dir, name+".log")}
	log, err := os.Create(p.log)
	if err != nil {
		return nil, err
	}
	defer func() { _ = log.Close() }() // the server writes through its own descriptor
	p.cmd.Dir = dir
	p.cmd.Stdout = log
	p.cmd.Stderr = log
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Credential: user, Pdeathsig: syscall.SIGKILL}
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		_ = p.cmd.Wait() // waitUntil reports the state
		close(p.done)
	}()
	return p, nil
}

func stopAll(processes []*process, signal syscall.Signal) {
	for _, p := range processes {
		_ = p.cmd.Process.Signal(signal) // fails only if it has ended
	}
	for _, p := range processes {
		select {
		case <-p.done:
		case <-time.After(10 * time.Second):
			_ = p.cmd.Process.Kill()
			<-p.done
		}
	}
}

// waitUntil calls try until it succeeds. It gives up after 30 s, or when a server has ended.
func waitUntil(ctx context.Context, processes []*process, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	for {
		err := try(ctx)
		if err == nil {
			return nil
		}
		for _, p := range processes {
			select {
			case <-p.done:
				log, _ := os.ReadFile(p.log) // only adds to the error
				return fmt.Errorf("%s ended: %v\n%s", p.cmd.Path, p.cmd.ProcessState, log[max(0, len(log)-2000):])
			default:
			}
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("not ready in time: %w", err)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// freePorts returns n loopback ports that were free a moment ago. They lie below the range of outgoing connections, so
// that none is lost to one of those before its server listens.
func freePorts(n int) (ports []int, err error) {
	const lowest, highest = 20_000, 32_000
	for range 1000 {
		port := lowest + rand.IntN(highest-lowest)
		l, err := net.Listen("tcp", loopback(port))
		if err != nil || l.Close() != nil || slices.Contains(ports, port) {
			continue
		}
		ports = append(ports, port)
		if len(ports) == n {
			return ports, nil
		}
	}
	return nil, errors.New("no port is free")
}

func loopback(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }
