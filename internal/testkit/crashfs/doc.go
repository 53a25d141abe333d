// Package crashfs is a FUSE file system that loses unsynced data when its power is cut. It is used to find missing
// syncs. Killing a process cannot reveal them, because its unsynced writes survive in the kernel's page cache.
//
// It guarantees what POSIX guarantees, and no more:
//
//   - Until the power fails, all processes see the latest writes and directory operations, by read and by mmap.
//   - A sync of a file (fsync, fdatasync, O_SYNC, msync) makes its data and size durable, but not its name. ext4 also
//     writes the name of a new file; programs that rely on that lose files on other file systems.
//   - A sync of a folder makes the directory operations in it durable, but neither the folder's own name nor the files'
//     data. ext4 writes a file's data before a rename replaces another file (auto_da_alloc); here the file can be empty
//     after such a rename.
//   - Unsynced data may survive a power failure; a seed decides. Each sector of a file (512 bytes or 4 KiB, chosen anew
//     for each power failure) has its state after any of the writes since the last sync. Sectors are independent, so
//     large writes can be torn and small ones reordered; a single sector is never torn. Unwritten parts of an extended
//     file are zero.
//   - A truncation survives completely or not at all. If it is lost, so are later writes beyond its size.
//   - Creating, removing and renaming survive completely or not at all. Changes in one folder keep their order, as in a
//     journal; different folders are independent.
//   - Changes older than Options.WriteBack become durable without a sync, like the kernel's writeback. So does the file
//     with the most unsynced data when the total exceeds Options.UnsyncedMax bytes.
//
// Not supported: links, extended attributes, fallocate, moving a folder into another, timestamps other than the
// creation time, owners, and sync(2), which the kernel does not report to FUSE servers. Permissions are durable at
// once. Files use no more real disk space than their content, and stay sparse.
//
// Store is the file system without a mount. serve.go mounts it in a process of its own, since a process can deadlock
// when it memory-maps a file that it serves itself. disk.go starts that process and cuts its power.
package crashfs
