//go:build linux

package crashfs

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// These types are the messages between a Disk and the child process that implements it. Each message is one line of
// JSON. The field Serve is set only in the first request.
type (
	request struct {
		Serve   *Config       `json:"serve,omitempty"`
		Action  string        `json:"do,omitempty"`       // freeze, deny, cut, resume, sync, close
		Seed    uint64        `json:"seed,omitempty"`     // for cut: the random seed
		Nth     int           `json:"nth,omitempty"`      // for freeze: number of changes to wait for, if any
		Timeout time.Duration `json:"patience,omitempty"` // for freeze: how long to wait for that change
	}
	answer struct {
		Error       string `json:"error,omitempty"`
		Unsupported bool   `json:"not_here,omitempty"` // true if this machine does not permit mounting
		Counts      Counts `json:"counts"`
	}
)

// Serve is the main loop of the child process behind a Disk. It answers requests until it is asked to close or its
// input ends, and then unmounts the file system.
func Serve(in io.Reader, out io.Writer) error {
	lines := bufio.NewScanner(in)
	answers := json.NewEncoder(out)
	srv := &server{}
	defer srv.close()
	for lines.Scan() {
		var r request
		err := json.Unmarshal(lines.Bytes(), &r)
		if err == nil {
			err = srv.do(r)
		}
		var a answer
		if srv.store != nil {
			a.Counts = srv.store.Counts()
		}
		if err != nil {
			a.Error = err.Error()
			a.Unsupported = errors.Is(err, ErrUnsupported)
		}
		if err := answers.Encode(a); err != nil {
			return err
		}
		if srv.closed {
			return nil
		}
	}
	return lines.Err()
}

type server struct {
	store      *Store
	mountPoint string
	fuse       *fuse.Server
	done       chan struct{} // closed when the server shuts down
	closed     bool
}

func (srv *server) do(r request) error {
	if (srv.store == nil) != (r.Serve != nil) {
		return errors.New("the first request, and no other, must say what to serve")
	}
	switch {
	case r.Serve != nil:
		return srv.start(r.Serve)
	case r.Action == "freeze" && r.Nth > 0:
		srv.store.FreezeAt(r.Nth, r.Timeout)
	case r.Action == "freeze":
		srv.store.Freeze()
	case r.Action == "deny":
		srv.store.FailOperations()
	case r.Action == "resume":
		srv.store.Resume()
	case r.Action == "cut":
		return srv.store.Cut(r.Seed)
	case r.Action == "sync":
		return srv.store.SyncAll()
	case r.Action == "close":
		return srv.close()
	default:
		return fmt.Errorf("unknown request %q", r.Action)
	}
	return nil
}

func (srv *server) start(cfg *Config) (err error) {
	o := Options{Dir: cfg.Dir, WriteBack: cfg.WriteBack}
	if cfg.LoseSyncs != "" {
		if o.LoseSyncs, err = regexp.Compile(cfg.LoseSyncs); err != nil {
			return err
		}
	}
	store, err := New(o)
	if err != nil {
		return err
	}
	if srv.fuse, err = mount(store, cfg.Mount); err != nil {
		return fmt.Errorf("%w: mount: %w", ErrUnsupported, err)
	}
	srv.store = store
	srv.mountPoint = cfg.Mount
	srv.done = make(chan struct{})
	if o.WriteBack > 0 {
		go srv.writeBack(time.NewTicker(o.WriteBack/5 + 1))
	}
	return nil
}

func (srv *server) writeBack(ticker *time.Ticker) {
	defer ticker.Stop()
	for {
		select {
		case <-srv.done:
			return
		case <-ticker.C:
			_ = srv.store.WriteBack() // an error is expected while the simulated power is off
		}
	}
}

// close unmounts the file system even if it is in use, and exports its files for inspection (see Store.Close).
func (srv *server) close() error {
	if srv.store == nil || srv.closed {
		return nil
	}
	srv.closed = true
	close(srv.done)
	failed := srv.store.Close()
	err := syscall.Unmount(srv.mountPoint, syscall.MNT_DETACH)
	if err != nil {
		// Fall back to the fusermount helper, which can unmount without this process being root.
		err = srv.fuse.Unmount()
	}
	return errors.Join(failed, err)
}
