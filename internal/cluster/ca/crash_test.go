package ca

import (
	"errors"
	"io"
	"io/fs"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/store/atomicfile"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// crashAfter runs change, which can write only so many files. It reports whether change wanted more.
func crashAfter(t *testing.T, files int, change func() error) (crashed bool) {
	defer func() { writeFile = atomicfile.Write }()
	writeFile = func(path string, mode fs.FileMode, content io.Reader) error {
		if files == 0 {
			crashed = true
			return errors.New("no power")
		}
		files--
		return atomicfile.Write(path, mode, content)
	}
	err := change()
	if !crashed {
		must(t, err)
	}
	return crashed
}

func mustLoad(t *testing.T, dir string) {
	t.Helper()
	loaded, err := identity.Load(dir, nil)
	must(t, err)
	must(t, loaded.Close())
}

func TestCAWorksAfterACrashInAnyChange(t *testing.T) {
	for step := range 4 { // the creation, and the three steps of a rotation
		for files, crashed := 0, true; crashed; files++ {
			dir := t.TempDir()
			change := func() error {
				a, err := Open(dir)
				if err != nil {
					_, err = Create(dir, "shop")
					return err
				}
				_, err = a.Rotate()
				return err
			}
			for range step {
				must(t, change())
			}
			crashed = crashAfter(t, files, change)
			a, err := Open(dir)
			if step == 0 && err != nil {
				a, err = Create(dir, "shop")
			}
			must(t, err)
			program := t.TempDir()
			cert, err := a.Issue(identity.Member, "n1", program, time.Hour)
			must(t, err)
			mustLoad(t, program)
			must(t, a.Revoke(cert.SerialNumber.Text(16)))
			trust, err := a.Trust()
			must(t, err)
			must(t, Install(program, trust, nil, nil))
			if _, err := identity.Load(program, nil); err == nil {
				t.Errorf("step %d, crash after %d files: a revoked certificate works", step, files)
			}
		}
	}
}

func TestProgramStartsAfterACrashWhileItGetsANewKey(t *testing.T) {
	a, err := Create(t.TempDir(), "shop")
	must(t, err)
	program := t.TempDir()
	issue := func() error {
		_, err := a.Issue(identity.Member, "n1", program, time.Hour)
		return err
	}
	must(t, issue())
	for files := 0; crashAfter(t, files, issue); files++ {
		mustLoad(t, program)
	}
	mustLoad(t, program)
	if keys, err := readKeys(program + "/" + identity.KeyFile); err != nil || len(keys) != 1 {
		t.Errorf("%d keys are left: %v, want 1", len(keys), err)
	}
}
