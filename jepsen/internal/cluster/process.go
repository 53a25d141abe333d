package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"
)

type process struct {
	cmd          *exec.Cmd
	ended        chan struct{} // closed when the process has ended
	err          error         // result of cmd.Wait; valid once the ended channel is closed
	exitExpected bool          // set when the harness stops the process on purpose, so that the exit is not reported
}

// startProcess starts a program and appends its output to a file. The program is killed when this process ends.
func startProcess(logFile string, env []string, args ...string) (*process, error) {
	log, err := os.OpenFile(logFile, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	fmt.Fprintf(log, "-- started at %s\n", time.Now().UTC().Format(time.RFC3339Nano))
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), env...), log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
	p, started := &process{cmd: cmd, ended: make(chan struct{})}, make(chan error)
	go func() {
		// Linux sends Pdeathsig when the thread that started the child exits, so keep the thread until the child ends.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		defer close(p.ended)
		started <- cmd.Start()
		p.err = cmd.Wait() // returns at once if Start failed
	}()
	if err := <-started; err != nil {
		return nil, err
	}
	return p, nil
}

func (p *process) running() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

func (p *process) pid() int { return p.cmd.Process.Pid }

func (p *process) signal(s syscall.Signal) error { return p.cmd.Process.Signal(s) }

// kill kills the process and waits for it to exit.
func (p *process) kill() {
	_ = p.cmd.Process.Kill() // an error only means that the process has already exited
	<-p.ended
}

// stop asks the process to end, and kills it after the timeout. It reports false if it had to kill the process.
func (p *process) stop(timeout time.Duration) (graceful bool) {
	_ = p.signal(syscall.SIGTERM)
	_ = p.signal(syscall.SIGCONT)
	select {
	case <-p.ended:
		return true
	case <-time.After(timeout):
		p.kill()
		return false
	}
}
