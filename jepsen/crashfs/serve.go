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

// A Disk and its server process exchange these messages, each as one line of JSON. Only the first request sets Serve.
type (
	request struct {
		Serve   *Config       `json:"serve,omitempty"`
		Do      string        `json:"do,omitempty"`       // freeze, deny, cut, resume, sync, close
		Seed    uint64        `json:"seed,omitempty"`     // for cut: the random seed
		Nth     int           `json:"nth,omitempty"`      // for freeze: number of changes to wait for, if any
		Timeout time.Duration `json:"patience,omitempty"` // for freeze: how long to wait for that change
	}
	answer struct {
		Error   string `json:"error,omitempty"`
		NotHere bool   `json:"not_here,omitempty"` // true if this machine does not permit mounting
		Counts  Counts `json:"counts"`
	}
)

// Serve is the main loop of the child process behind a Disk. It answers requests until it is asked to close or its
// input ends, and then unmounts the file system.
func Serve(in io.Reader, out io.Writer) error {
	lines, answers := bufio.NewScanner(in), json.NewEncoder(out)
	v := &server{}
	defer v.close()
	for lines.Scan() {
		var r request
		err := json.Unmarshal(lines.Bytes(), &r)
		if err == nil {
			err = v.do(r)
		}
		var a answer
		if v.store != nil {
			a.Counts = v.store.Counts()
		}
		if err != nil {
			a.Error, a.NotHere = err.Error(), errors.Is(err, ErrUnsupported)
		}
		if err := answers.Encode(a); err != nil {
			return err
		}
		if v.closed {
			return nil
		}
	}
	return lines.Err()
}

type server struct {
	store  *Store
	at     string
	fuse   *fuse.Server
	done   chan struct{} // closed when the server shuts down
	closed bool
}

func (v *server) do(r request) error {
	if (v.store == nil) != (r.Serve != nil) {
		return errors.New("the first request, and no other, must say what to serve")
	}
	switch {
	case r.Serve != nil:
		return v.start(r.Serve)
	case r.Do == "freeze" && r.Nth > 0:
		v.store.FreezeAt(r.Nth, r.Timeout)
	case r.Do == "freeze":
		v.store.Freeze()
	case r.Do == "deny":
		v.store.Deny()
	case r.Do == "resume":
		v.store.Resume()
	case r.Do == "cut":
		return v.store.Cut(r.Seed)
	case r.Do == "sync":
		return v.store.SyncAll()
	case r.Do == "close":
		return v.close()
	default:
		return fmt.Errorf("unknown request %q", r.Do)
	}
	return nil
}

func (v *server) start(what *Config) (err error) {
	o := Options{Dir: what.Dir, WriteBack: what.WriteBack}
	if what.LoseSyncs != "" {
		if o.LoseSyncs, err = regexp.Compile(what.LoseSyncs); err != nil {
			return err
		}
	}
	store, err := New(o)
	if err != nil {
		return err
	}
	if v.fuse, err = mount(store, what.Mount); err != nil {
		return fmt.Errorf("%w: mount: %w", ErrUnsupported, err)
	}
	v.store, v.at, v.done = store, what.Mount, make(chan struct{})
	if o.WriteBack > 0 {
		go v.writeBack(time.NewTicker(o.WriteBack/5 + 1))
	}
	return nil
}

func (v *server) writeBack(ticker *time.Ticker) {
	defer ticker.Stop()
	for {
		select {
		case <-v.done:
			return
		case <-ticker.C:
			_ = v.store.WriteBack() // an error is expected while the simulated power is off
		}
	}
}

// close unmounts the file system even if it is in use, and exports its files for inspection (see Store.Close).
func (v *server) close() error {
	if v.store == nil || v.closed {
		return nil
	}
	v.closed = true
	close(v.done)
	failed := v.store.Close()
	err := syscall.Unmount(v.at, syscall.MNT_DETACH)
	if err != nil {
		// Fall back to the fusermount helper, which can unmount without this process being root.
		err = v.fuse.Unmount()
	}
	return errors.Join(failed, err)
}
