//go:build linux

package crashfs

import (
	"context"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

const (
	// fileSystem is the name of the file system type. /proc/self/mounts shows it with the prefix "fuse.".
	fileSystem = "holdfast-lossy"
	// attributeTTL is how long the kernel may cache file attributes. A long time is safe: attributes change only
	// through this mount, and after a simulated power failure all inodes are new.
	attributeTTL = time.Hour
	requestBytes = 1 << 20
)

// mount mounts a store at the given path. The kernel must not cache file names, since a power failure can change them.
// Caching file contents is safe, since a power failure replaces every inode.
func mount(s *Store, at string) (*fuse.Server, error) {
	attributes := attributeTTL
	names := time.Duration(0)
	return fs.Mount(at, &node{store: s, inode: s.Root()}, &fs.Options{
		EntryTimeout: &names, NegativeTimeout: &names, AttrTimeout: &attributes, NullPermissions: true,
		RootStableAttr: &fs.StableAttr{Ino: rootNumber},
		MountOptions: fuse.MountOptions{
			FsName:                   fmt.Sprintf("hfj%d", os.Getpid()),
			Name:                     fileSystem,
			DirectMount:              os.Geteuid() == 0,
			AllowOther:               os.Geteuid() == 0,
			MaxWrite:                 requestBytes,
			DisableXAttrs:            true,
			ExplicitDataCacheControl: true,
			DisableReadDirPlus:       true,
		},
	})
}

// node adapts an Inode to the FUSE library.
type node struct {
	fs.Inode
	store *Store
	inode *Inode
}

type handle struct{}

var (
	_ fs.NodeLookuper  = (*node)(nil)
	_ fs.NodeReaddirer = (*node)(nil)
	_ fs.NodeGetattrer = (*node)(nil)
	_ fs.NodeSetattrer = (*node)(nil)
	_ fs.NodeCreater   = (*node)(nil)
	_ fs.NodeMkdirer   = (*node)(nil)
	_ fs.NodeUnlinker  = (*node)(nil)
	_ fs.NodeRmdirer   = (*node)(nil)
	_ fs.NodeRenamer   = (*node)(nil)
	_ fs.NodeOpener    = (*node)(nil)
	_ fs.NodeReader    = (*node)(nil)
	_ fs.NodeWriter    = (*node)(nil)
	_ fs.NodeFsyncer   = (*node)(nil)
	_ fs.NodeReleaser  = (*node)(nil)
	_ fs.NodeStatfser  = (*node)(nil)
)

func typeOf(st Stat) uint32 {
	if st.Folder {
		return syscall.S_IFDIR
	}
	return syscall.S_IFREG
}

func fill(out *fuse.Attr, st Stat) {
	out.Ino = st.Number
	out.Mode = typeOf(st) | st.Mode
	out.Size = uint64(st.Size)
	out.Nlink = 1
	out.Blocks = uint64(st.Size+511) / 512
	out.Blksize = 4096
	out.SetTimes(&st.Created, &st.Created, &st.Created)
}

// child returns the FUSE library's inode object for one of this package's Inodes. The same inode number always yields
// the same object.
func (n *node) child(ctx context.Context, inode *Inode, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	st, err := n.store.Stat(inode)
	if err != nil {
		return nil, fs.ToErrno(err)
	}
	fill(&out.Attr, st)
	return n.NewInode(ctx, &node{store: n.store, inode: inode}, fs.StableAttr{Mode: typeOf(st), Ino: st.Number}), 0
}

func (n *node) Lookup(ctx context.Context, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	inode, err := n.store.Lookup(n.inode, name)
	if err != nil {
		return nil, fs.ToErrno(err)
	}
	return n.child(ctx, inode, out)
}

func (n *node) Readdir(context.Context) (fs.DirStream, syscall.Errno) {
	all, err := n.store.List(n.inode)
	if err != nil {
		return nil, fs.ToErrno(err)
	}
	entries := make([]fuse.DirEntry, 0, len(all))
	for _, e := range all {
		entries = append(entries, fuse.DirEntry{Name: e.Name, Mode: typeOf(e.Stat), Ino: e.Number})
	}
	return fs.NewListDirStream(entries), 0
}

func (n *node) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	st, err := n.store.Stat(n.inode)
	fill(&out.Attr, st)
	return fs.ToErrno(err)
}

func (n *node) Setattr(ctx context.Context, f fs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	if size, ok := in.GetSize(); ok {
		if err := n.store.Truncate(n.inode, int64(size)); err != nil {
			return fs.ToErrno(err)
		}
	}
	if mode, ok := in.GetMode(); ok {
		if err := n.store.SetMode(n.inode, mode); err != nil {
			return fs.ToErrno(err)
		}
	}
	return n.Getattr(ctx, f, out)
}

func (n *node) Create(
	ctx context.Context, name string, _, mode uint32, out *fuse.EntryOut,
) (*fs.Inode, fs.FileHandle, uint32, syscall.Errno) {
	inode, err := n.store.Create(n.inode, name, mode)
	if err == nil {
		err = n.store.Open(inode)
	}
	if err != nil {
		return nil, nil, 0, fs.ToErrno(err)
	}
	child, failed := n.child(ctx, inode, out)
	return child, &handle{}, 0, failed
}

func (n *node) Mkdir(ctx context.Context, name string, mode uint32, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	inode, err := n.store.Mkdir(n.inode, name, mode)
	if err != nil {
		return nil, fs.ToErrno(err)
	}
	return n.child(ctx, inode, out)
}

func (n *node) Unlink(_ context.Context, name string) syscall.Errno {
	return fs.ToErrno(n.store.Unlink(n.inode, name))
}

func (n *node) Rmdir(_ context.Context, name string) syscall.Errno {
	return fs.ToErrno(n.store.Rmdir(n.inode, name))
}

func (n *node) Rename(_ context.Context, name string, to fs.InodeEmbedder, newName string, flags uint32) syscall.Errno {
	const noReplace = 1
	other, ours := to.(*node)
	if !ours || flags&^noReplace != 0 {
		return syscall.EINVAL
	}
	return fs.ToErrno(n.store.Rename(n.inode, name, other.inode, newName, flags == noReplace))
}

func (n *node) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return &handle{}, fuse.FOPEN_KEEP_CACHE, fs.ToErrno(n.store.Open(n.inode))
}

func (n *node) Release(context.Context, fs.FileHandle) syscall.Errno {
	n.store.Release(n.inode)
	return 0
}

func (n *node) Read(_ context.Context, _ fs.FileHandle, dest []byte, off int64) (fuse.ReadResult, syscall.Errno) {
	got, err := n.store.Read(n.inode, dest, off)
	return fuse.ReadResultData(dest[:got]), fs.ToErrno(err)
}

func (n *node) Write(_ context.Context, _ fs.FileHandle, data []byte, off int64) (uint32, syscall.Errno) {
	put, err := n.store.Write(n.inode, data, off)
	return uint32(put), fs.ToErrno(err)
}

func (n *node) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno {
	return fs.ToErrno(n.store.Sync(n.inode))
}

// Statfs reports the free space of the real disk.
func (n *node) Statfs(_ context.Context, out *fuse.StatfsOut) syscall.Errno {
	var st syscall.Statfs_t
	if err := syscall.Statfs(n.store.options.Dir, &st); err != nil {
		return fs.ToErrno(err)
	}
	out.FromStatfsT(&st)
	return 0
}
