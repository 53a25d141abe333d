package memcluster

import (
	"errors"
	"io/fs"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/store/disk"
)

// Disk is a simulated disk that outlives the processes that use it. Each process gets access by calling Mount, and
// loses it in a crash. It is safe for concurrent use.
type Disk struct {
	mu           sync.Mutex
	random       *rand.Rand
	faults       Faults
	hook         func(Step)
	capacity     uint64
	reserved     uint64 // bytes set aside by Reserve
	dirs         map[string]*dir
	raftLogs     map[string]*raftLog
	currentMount int // number of the current mount; older mounts have crashed
}

// Faults are the current faults of a disk. The zero value is a working disk.
type Faults struct {
	SyncTime   time.Duration // duration of every sync
	SyncJitter time.Duration // random additional duration
	WriteError error         // returned by every write
	SyncError  error         // returned by every sync, which then makes nothing durable
	LoseSyncs  bool          // syncs report success, but make nothing durable
	TearTails  bool          // in a crash, some unsynced data survives, with a corrupted end
}

// Step is an operation on the disk. A crash can happen just before or after it.
type Step struct {
	Name string // name of the folder, the file, or the folder of the Raft log
	Op   Op
	Done bool // false in the hook's call before the operation, true in the call after it
}

// Op is the kind of disk operation that a Step performs, such as a sync or a rename.
type Op uint8

const (
	SyncFile  Op = iota + 1
	SyncNames    // sync a folder
	Rename
	Append   // append to a Raft log
	SetValue // write a value, such as a vote, to Raft's stable store
	Truncate // truncate a Raft log
)

// Hook sets a function that is called before and after every Step. To simulate a crash at that point, the function can
// call PowerOff.
func (d *Disk) Hook(hook func(Step)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hook = hook
}

// errCrashed is returned to a process that uses the disk after its crash.
var errCrashed = errors.New("sim: this process has crashed")

// NewDisk returns an empty disk with this capacity in bytes.
func NewDisk(seed, capacity uint64) *Disk {
	return &Disk{
		random:   rand.New(rand.NewPCG(seed, 1)),
		capacity: capacity,
		dirs:     map[string]*dir{},
		raftLogs: map[string]*raftLog{},
	}
}

// SetFaults replaces the current faults.
func (d *Disk) SetFaults(f Faults) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.faults = f
}

// Mount returns a handle to the disk for a new simulated process. It first calls Crash, which invalidates older
// handles.
func (d *Disk) Mount() disk.Disk {
	d.Crash()
	d.mu.Lock()
	defer d.mu.Unlock()
	return &mount{d, d.currentMount}
}

// Crash discards unsynced data and makes all existing mounts of the disk fail.
func (d *Disk) Crash() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.currentMount++
	d.dirs, d.raftLogs = d.afterCrash()
}

// PowerOff returns a copy of the disk with the data that would survive a power failure now. The running node keeps
// using the original disk. PowerOff clears that disk's faults, so that the test can shut the node down without disk
// errors.
func (d *Disk) PowerOff() *Disk {
	d.mu.Lock()
	defer d.mu.Unlock()
	survivor := &Disk{random: d.random, faults: d.faults, hook: d.hook, capacity: d.capacity, reserved: d.reserved}
	survivor.dirs, survivor.raftLogs = d.afterCrash()
	d.random = rand.New(rand.NewPCG(d.random.Uint64(), 1))
	d.hook = nil
	d.faults = Faults{}
	return survivor
}

// afterCrash returns a copy of the folders and Raft logs as they would be after a crash.
func (d *Disk) afterCrash() (dirs map[string]*dir, rafts map[string]*raftLog) {
	dirs = map[string]*dir{}
	rafts = map[string]*raftLog{}
	for _, name := range slices.Sorted(maps.Keys(d.dirs)) {
		dirs[name] = d.dirs[name].afterCrash(d)
	}
	for _, name := range slices.Sorted(maps.Keys(d.raftLogs)) {
		rafts[name] = d.raftLogs[name].afterCrash(d)
	}
	return dirs, rafts
}

// Wipe deletes everything, as if the disk was replaced.
func (d *Disk) Wipe() {
	d.Crash()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.dirs = map[string]*dir{}
	d.raftLogs = map[string]*raftLog{}
	d.reserved = 0
}

// Fill adjusts the disk's capacity so that exactly the given number of bytes is free.
func (d *Disk) Fill(free uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.capacity = d.used() + free
}

// Remove deletes a file, or the Raft log in a folder, as an operator might do manually.
func (d *Disk) Remove(name string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.raftLogs, name)
	dir, file := path.Split(name)
	if folder := d.dirs[strings.TrimSuffix(dir, "/")]; folder != nil {
		delete(folder.visible, file)
		delete(folder.durable, file)
	}
}

// Files lists the files of a folder with their sizes.
func (d *Disk) Files(folder string) map[string]int {
	d.mu.Lock()
	defer d.mu.Unlock()
	sizes := map[string]int{}
	if f := d.dirs[folder]; f != nil {
		for name, file := range f.visible {
			sizes[name] = len(file.data)
		}
	}
	return sizes
}

// Damage flips a bit in one byte of a file.
func (d *Disk) Damage(name string, at int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	dir, name := path.Split(name)
	f := d.dirs[strings.TrimSuffix(dir, "/")].visible[name]
	f.data = slices.Clone(f.data)
	f.data[at] ^= 1
	f.synced = f.data
}

// DamageLog flips a bit in the entry with the given index, in the Raft log of the named folder.
func (d *Disk) DamageLog(name string, index uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, s := range []*raftState{d.raftLogs[name].visible, d.raftLogs[name].durable} {
		e := s.entries[index]
		e.Data = slices.Clone(e.Data)
		e.Data[len(e.Data)/2] ^= 1
		s.entries[index] = e
	}
}

// Entries lists the indexes of all command entries in the Raft log of a folder.
func (d *Disk) Entries(name string) (indexes []uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if l := d.raftLogs[name]; l != nil {
		for index, e := range l.visible.entries {
			if e.Type == raft.LogCommand && len(e.Data) > 0 {
				indexes = append(indexes, index)
			}
		}
	}
	slices.Sort(indexes)
	return indexes
}

func (d *Disk) used() uint64 {
	used := d.reserved
	for _, folder := range d.dirs {
		for _, f := range folder.visible {
			used += uint64(len(f.data))
		}
	}
	for _, l := range d.raftLogs {
		used += l.visible.bytes
	}
	return used
}

// checkWrite returns the injected write error, if any, or ENOSPC if the bytes do not fit. The caller holds the lock.
func (d *Disk) checkWrite(bytes int) error {
	if d.faults.WriteError != nil {
		return d.faults.WriteError
	}
	if d.used()+uint64(bytes) > d.capacity {
		return syscall.ENOSPC
	}
	return nil
}

// mount is one process's view of a Disk.
type mount struct {
	disk   *Disk
	number int
}

// locked calls f while holding the disk's lock. If the simulated process has crashed, it returns errCrashed instead.
func (m *mount) locked(f func(d *Disk) error) error {
	m.disk.mu.Lock()
	defer m.disk.mu.Unlock()
	if m.number != m.disk.currentMount {
		return errCrashed
	}
	return f(m.disk)
}

// awaitSync sleeps for the simulated duration of a sync. Data becomes durable only afterwards, so a crash during the
// wait loses it.
func (m *mount) awaitSync() error {
	var pause time.Duration
	err := m.locked(func(d *Disk) error {
		pause = d.faults.SyncTime
		if d.faults.SyncJitter > 0 {
			pause += time.Duration(d.random.Int64N(int64(d.faults.SyncJitter)))
		}
		return nil
	})
	if pause > 0 {
		time.Sleep(pause)
	}
	return err
}

// sync simulates one sync. It waits for the disk and then calls f, which makes the data durable. It skips f if the disk
// fails or ignores syncs.
func (m *mount) sync(step Step, f func(d *Disk)) error {
	if err := m.awaitSync(); err != nil {
		return err
	}
	m.callHook(step)
	err := m.locked(func(d *Disk) error {
		if d.faults.SyncError == nil && !d.faults.LoseSyncs {
			f(d)
		}
		return d.faults.SyncError
	})
	step.Done = true
	m.callHook(step)
	return err
}

// callHook calls the disk's hook, if any. It releases the lock first, so that the hook can use the disk.
func (m *mount) callHook(step Step) {
	m.disk.mu.Lock()
	hook := m.disk.hook
	m.disk.mu.Unlock()
	if hook != nil {
		hook(step)
	}
}

func (m *mount) Dir(name string) (disk.Dir, error) {
	err := m.locked(func(d *Disk) error {
		if d.dirs[name] == nil {
			d.dirs[name] = &dir{visible: map[string]*file{}, durable: map[string]*file{}}
		}
		return nil
	})
	return &dirHandle{m, name}, err
}

func (m *mount) Raft(name string, create bool) (disk.RaftStore, error) {
	h := &raftHandle{mount: m, name: name}
	err := m.locked(func(d *Disk) error {
		if d.raftLogs[name] == nil {
			if !create {
				return &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
			}
			d.raftLogs[name] = newRaftLog(emptyRaft())
		}
		h.log = d.raftLogs[name]
		return nil
	})
	return h, err
}

func (m *mount) Free() (free uint64, err error) {
	err = m.locked(func(d *Disk) error {
		free = d.capacity - min(d.capacity, d.used())
		return nil
	})
	return free, err
}

func (m *mount) Reserve(bytes uint64) error {
	return m.locked(func(d *Disk) error {
		d.reserved = 0
		if err := d.checkWrite(int(bytes)); err != nil {
			return err
		}
		d.reserved = bytes
		return nil
	})
}

// Close unmounts the disk without syncing it. The next Mount discards unsynced data, as a crash would.
func (m *mount) Close() error {
	return m.locked(func(d *Disk) error {
		d.currentMount++
		return nil
	})
}
