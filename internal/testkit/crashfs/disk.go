//go:build linux

package crashfs

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Config configures a Disk. Dir and Command are required.
type Config struct {
	Dir       string        // holds the durable data; created if necessary; must not itself be on crashfs
	Mount     string        // mount point, created if necessary; defaults to a folder in Dir
	Command   []string      // a program that calls Serve with its standard input and output
	Env       []string      // additional environment of that program
	WriteBack time.Duration // for Options.WriteBack
	LoseSyncs string        // regular expression for Options.LoseSyncs
}

// ErrUnsupported means that this machine does not permit mounting a FUSE file system.
var ErrUnsupported = errors.New("FUSE is not available")

// CheckSupported returns nil if a Disk can be mounted on this machine, or an error explaining why not.
func CheckSupported() error {
	f, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnsupported, err)
	}
	f.Close()
	if _, err := exec.LookPath("fusermount3"); err != nil && os.Geteuid() != 0 {
		return fmt.Errorf("%w: not root, and %w", ErrUnsupported, err)
	}
	return nil
}

// Disk is a mounted crashfs file system, served by a child process. When this process ends for any reason, the child
// unmounts the file system and ends.
type Disk struct {
	mountPoint string
	cmd        *exec.Cmd

	mu  sync.Mutex
	in  io.WriteCloser
	out *bufio.Reader
}

func Start(cfg Config) (_ *Disk, err error) {
	if err := CheckSupported(); err != nil {
		return nil, err
	}
	unmountStale()
	cfg.Mount = cmp.Or(cfg.Mount, filepath.Join(cfg.Dir, "mount"))
	if err := errors.Join(os.MkdirAll(cfg.Dir, 0o755), os.MkdirAll(cfg.Mount, 0o755)); err != nil {
		return nil, err
	}
	d := &Disk{mountPoint: cfg.Mount, cmd: exec.Command(cfg.Command[0], cfg.Command[1:]...)}
	d.cmd.Env = append(os.Environ(), cfg.Env...)
	d.cmd.Stderr = os.Stderr
	// Give the child its own process group, so that terminal signals such as Ctrl-C do not reach it.
	d.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if d.in, err = d.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := d.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	d.out = bufio.NewReader(out)
	if err := d.cmd.Start(); err != nil {
		return nil, err
	}
	if err := d.do(request{Serve: &cfg}); err != nil {
		return nil, errors.Join(err, d.awaitExit())
	}
	return d, nil
}

// Path is the mount point.
func (d *Disk) Path() string { return d.mountPoint }

// ask sends a request to the child process and waits for its answer.
func (d *Disk) ask(r request) (Counts, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := json.NewEncoder(d.in).Encode(r); err != nil {
		return Counts{}, err
	}
	line, err := d.out.ReadBytes('\n')
	if err != nil {
		return Counts{}, fmt.Errorf("the process that serves %s ended: %w", d.mountPoint, err)
	}
	var a answer
	if err := json.Unmarshal(line, &a); err != nil {
		return Counts{}, fmt.Errorf("%s: %w", line, err)
	}
	switch {
	case a.Unsupported:
		return a.Counts, fmt.Errorf("%w: %s", ErrUnsupported, a.Error)
	case a.Error != "":
		return a.Counts, errors.New(a.Error)
	}
	return a.Counts, nil
}

// do sends a request to the child process, waits for the answer, and returns only its error.
func (d *Disk) do(r request) error {
	_, err := d.ask(r)
	return err
}

// Freeze blocks all operations on the file system, as if the power had failed. It and the methods below call the Store
// method of the same name in the child process.
func (d *Disk) Freeze() error { return d.do(request{Action: "freeze"}) }

func (d *Disk) FreezeAt(nth int, timeout time.Duration) error {
	return d.do(request{Action: "freeze", Nth: nth, Timeout: timeout})
}

func (d *Disk) FailOperations() error { return d.do(request{Action: "deny"}) }

// Cut simulates a power failure (see Store.Cut), and returns the file system's current counters.
func (d *Disk) Cut(seed uint64) (Counts, error) { return d.ask(request{Action: "cut", Seed: seed}) }

func (d *Disk) Resume() error { return d.do(request{Action: "resume"}) }

// Sync makes all data durable.
func (d *Disk) Sync() error { return d.do(request{Action: "sync"}) }

// Close unmounts the file system. Its content remains in the subfolder "tree" of Config.Dir.
func (d *Disk) Close() error {
	return errors.Join(d.do(request{Action: "close"}), d.awaitExit())
}

// exitTimeout is how long the child process gets to exit before it is killed.
const exitTimeout = 10 * time.Second

// awaitExit waits for the child process to exit, and unmounts the file system if necessary.
func (d *Disk) awaitExit() error {
	d.in.Close()
	timer := time.AfterFunc(exitTimeout, func() { _ = d.cmd.Process.Kill() })
	defer timer.Stop()
	err := d.cmd.Wait()
	unmountStale()
	return err
}

// unmountStale unmounts file systems left behind by processes that have exited.
func unmountStale() {
	mounts, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		return
	}
	for line := range strings.Lines(string(mounts)) {
		// The first three fields are the source ("hfj" and the server's pid), the mount point and the type.
		fields := strings.Fields(line)
		if len(fields) < 3 || fields[2] != "fuse."+fileSystem {
			continue
		}
		if _, err := os.Stat("/proc/" + strings.TrimPrefix(fields[0], "hfj")); err != nil {
			_ = syscall.Unmount(unescape.Replace(fields[1]), syscall.MNT_DETACH)
		}
	}
}

// unescape reverses the kernel's escapes in /proc/self/mounts.
var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)
