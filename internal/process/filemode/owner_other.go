//go:build !unix

package filemode

import "io/fs"

func ownedByRoot(fs.FileInfo) bool { return false }
