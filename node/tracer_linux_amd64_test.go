package node_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
)

// tracer runs a process under ptrace and watches its fsync and fdatasync calls, to find out which data would survive a
// power cut. When a sync succeeds, the content that the file or folder had at the start of the call counts as durable.
type tracer struct {
	dir    string                             // only syncs inside this folder are recorded
	ignore func(path string, isDir bool) bool // selects syncs to treat as if they never happened; may be nil

	mu     sync.Mutex
	pid    int
	killed bool
	root   inode
	images map[inode]image
	isDir  map[inode]bool
	counts map[string]int // number of syncs, including ignored ones, by path relative to dir
}

func newTracer(dir string, overlook func(string, bool) bool) *tracer {
	return &tracer{
		dir:    dir,
		ignore: overlook,
		images: map[inode]image{},
		isDir:  map[inode]bool{},
		counts: map[string]int{},
	}
}

// kill kills the traced process.
func (tr *tracer) kill() {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.killed = true
	if tr.pid != 0 {
		syscall.Kill(tr.pid, syscall.SIGKILL)
	}
}

// synced returns the number of syncs of a file.
func (tr *tracer) synced(path string) int {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	return tr.counts[path]
}

const (
	wait4Thread  = 0x20000000 // __WNOTHREAD: children of this thread only, not those of other tests
	wait4All     = 0x40000000 // __WALL: wait for threads as well as processes
	optExitKill  = 0x100000   // PTRACE_O_EXITKILL: kill the traced process when the tracer exits
	syscallTrap  = syscall.SIGTRAP | 0x80
	callFsync    = 74
	callDatasync = 75
)

// run starts the process and traces it until it ends. The file out is closed as soon as the process has inherited it.
func (tr *tracer) run(cmd *exec.Cmd, out io.Closer) error {
	runtime.LockOSThread() // only the thread that started a process may trace it
	defer runtime.UnlockOSThread()
	cmd.SysProcAttr = &syscall.SysProcAttr{Ptrace: true}
	err := cmd.Start()
	out.Close()
	if err != nil {
		return err
	}
	tr.mu.Lock()
	tr.pid = cmd.Process.Pid
	if tr.killed {
		syscall.Kill(tr.pid, syscall.SIGKILL)
	}
	tr.mu.Unlock()
	var status syscall.WaitStatus
	// Wait for the initial stop, which a traced process makes when it calls exec.
	if _, err := syscall.Wait4(tr.pid, &status, 0, nil); err != nil {
		return err
	}
	if err := syscall.PtraceSetOptions(tr.pid,
		syscall.PTRACE_O_TRACECLONE|syscall.PTRACE_O_TRACESYSGOOD|optExitKill); err != nil {
		return err
	}
	if err := syscall.PtraceSyscall(tr.pid, 0); err != nil {
		return err
	}
	defer cmd.Process.Release()
	return tr.loop()
}

// loop handles the ptrace stops of all threads until the traced process has ended.
func (tr *tracer) loop() error {
	// pending maps each thread that is in an fsync or fdatasync call to the function to run if the call succeeds.
	pending := map[int]func(){}
	for {
		var status syscall.WaitStatus
		tid, err := syscall.Wait4(-1, &status, wait4All|wait4Thread, nil)
		switch {
		case errors.Is(err, syscall.EINTR):
			continue
		case errors.Is(err, syscall.ECHILD):
			return nil
		case err != nil:
			return err
		case status.Exited() || status.Signaled():
			if tid == tr.pid {
				return nil
			}
			continue
		}
		forward := 0
		switch signal := status.StopSignal(); {
		case signal == syscallTrap:
			if err := tr.call(tid, pending); err != nil && !errors.Is(err, syscall.ESRCH) {
				return err
			}
		case signal == syscall.SIGTRAP || signal == syscall.SIGSTOP: // ptrace reports a new thread; do not forward
		default:
			forward = int(signal)
		}
		if err := syscall.PtraceSyscall(tid, forward); err != nil && !errors.Is(err, syscall.ESRCH) {
			return err
		}
	}
}

// call handles a ptrace stop of thread tid at the start or end of a system call.
func (tr *tracer) call(tid int, pending map[int]func()) error {
	var regs syscall.PtraceRegs
	if err := syscall.PtraceGetRegs(tid, &regs); err != nil {
		return err
	}
	if regs.Orig_rax != callFsync && regs.Orig_rax != callDatasync {
		return nil
	}
	// Rax is -ENOSYS on entry to a system call. Any other value is the result of a call that has finished.
	if result := int64(regs.Rax); result != -int64(syscall.ENOSYS) {
		if done := pending[tid]; done != nil && result == 0 {
			done()
		}
		delete(pending, tid)
		return nil
	}
	path, err := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", tid, regs.Rdi))
	if errors.Is(err, os.ErrNotExist) {
		return nil // the process was killed: this sync makes nothing durable
	}
	if err != nil {
		return err
	}
	done, err := tr.begins(path)
	pending[tid] = done
	return err
}

// Call begins when the traced process starts to sync path. It copies the current content of path. If the sync succeeds,
// the caller must call done, which records that copy as durable.
func (tr *tracer) begins(path string) (done func(), err error) {
	rel, err := filepath.Rel(tr.dir, path)
	if err != nil || strings.HasPrefix(rel, "..") {
		return nil, err
	}
	st, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	count := func() {
		tr.mu.Lock()
		defer tr.mu.Unlock()
		tr.counts[rel]++
	}
	if tr.ignore != nil && tr.ignore(path, st.IsDir()) {
		return count, nil
	}
	at := inodeOf(st)
	img := image{}
	if st.IsDir() {
		img.names, err = tr.list(path)
	} else {
		img.data, err = readToLastHole(path)
		img.size = st.Size()
	}
	return func() {
		count()
		tr.mu.Lock()
		defer tr.mu.Unlock()
		tr.images[at] = img
		if rel == "." {
			tr.root = at
		}
	}, err
}

// readToLastHole reads a sparse file up to the end of its data, and skips the unwritten space (the hole) after it. This
// matters for bbolt, whose files are much larger than their data.
func readToLastHole(path string) ([]byte, error) {
	const (
		seekData = 3
		seekHole = 4
	)
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	end := int64(0)
	for {
		data, err := f.Seek(end, seekData)
		if errors.Is(err, syscall.ENXIO) { // no data after this offset
			break
		}
		if err != nil {
			return nil, err
		}
		if end, err = f.Seek(data, seekHole); err != nil {
			return nil, err
		}
	}
	data := make([]byte, end)
	_, err = f.ReadAt(data, 0)
	return data, err
}

// list returns the entries of a folder.
func (tr *tracer) list(path string) (map[string]inode, error) {
	entries, err := os.ReadDir(path)
	names := map[string]inode{}
	for _, e := range entries {
		st, err := os.Lstat(filepath.Join(path, e.Name()))
		if errors.Is(err, os.ErrNotExist) {
			continue // another thread has just removed the file
		}
		if err != nil {
			return nil, err
		}
		names[e.Name()] = inodeOf(st)
		tr.isDir[inodeOf(st)] = st.IsDir()
	}
	return names, err
}

func inodeOf(st os.FileInfo) inode {
	sys := st.Sys().(*syscall.Stat_t)
	return inode{sys.Dev, sys.Ino}
}
