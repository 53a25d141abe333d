// Package filemode decides whether a file is protected well enough for a secret.
package filemode

import (
	"io/fs"
	"os"
)

// Exposed reports whether other users can read or change a regular file. As in PostgreSQL, a root-owned file may be
// group-readable if the process is not running as root, because Kubernetes and systemd pass secrets in this way.
func Exposed(info fs.FileInfo) bool {
	return info.Mode().IsRegular() && exposed(info.Mode().Perm(), ownedByRoot(info) && os.Geteuid() != 0)
}

func exposed(perm fs.FileMode, groupMayRead bool) bool {
	return perm&0o037 != 0 || perm&0o040 != 0 && !groupMayRead
}
