// Package backup copies a running cluster to a folder or to S3, and restores it.
//
// A backup contains each shard's archive: a full copy of the state (a checkpoint), and the log entries after it. The
// cluster can thus be restored to any point in time since the previous backup. The files are encrypted with a public
// key, using the tool age (https://age-encryption.org), so the program that makes backups cannot read them.
//
// A buyer's personal data is encrypted with one key per hold, and is erased by destroying that key. Backups must not
// undo an erasure. These keys are therefore stored in separate files, which have their own age key and are deleted
// after a few days. In addition, one list names all erased holds, and every restore leaves out their keys.
//
//	backups/TIME/manifest.json   written last: without it the backup is not complete
//	backups/TIME/shard-N.age     a shard's archive, as a tar file; shard 0 is the event directory
//	personal/TIME.age            encryption keys of personal data
//	erased                       ids of the holds whose keys were destroyed, 16 bytes each
package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Manifest describes one backup.
type Manifest struct {
	Format  int       `json:"format"`
	Name    string    `json:"name"`
	Cluster string    `json:"cluster"`
	Since   time.Time `json:"since"` // earliest time to which this backup can be restored
	Time    time.Time `json:"time"`  // the backup contains everything that was acknowledged before this time
	Files   []File    `json:"files"` // one per shard, in shard order
}

// File describes the backup file of one shard.
type File struct {
	Shard  holdfast.ShardID `json:"shard"`
	Index  uint64           `json:"index"` // the file contains the log at least up to this entry
	Bytes  int64            `json:"bytes"`
	SHA256 string           `json:"sha256"` // checksum of the encrypted file
}

const (
	manifestFormat = 2
	nameTimeLayout = "20060102T150405Z"
	backupsDir     = "backups/"
	personKeysDir  = "personal/"
	ageSuffix      = ".age"
	erasedListName = "erased"
	// manifestBytesMax limits the size of a manifest. A manifest for 64 shards needs less than a tenth of this.
	manifestBytesMax = 1 << 20
)

func manifestPath(name string) string { return backupsDir + name + "/manifest.json" }
func shardPath(name string, shard holdfast.ShardID) string {
	return fmt.Sprintf("%s%s/shard-%d%s", backupsDir, name, shard, ageSuffix)
}

// Bytes returns the size of all files.
func (m Manifest) Bytes() (bytes int64) {
	for _, f := range m.Files {
		bytes += f.Bytes
	}
	return bytes
}

func (m Manifest) hasAllShards() bool {
	for i, f := range m.Files {
		if int(f.Shard) != i {
			return false
		}
	}
	return len(m.Files) > 1
}

// List returns the complete backups, oldest first.
func List(ctx context.Context, from Location) (all []Manifest, err error) {
	names, err := from.List(ctx, backupsDir)
	if err != nil {
		return nil, unavailable(err)
	}
	for _, name := range names {
		if path.Base(name) != "manifest.json" {
			continue
		}
		content, err := from.Get(ctx, name, 0)
		if err != nil {
			return nil, unavailable(err)
		}
		m := Manifest{}
		err = json.NewDecoder(io.LimitReader(content, manifestBytesMax)).Decode(&m)
		content.Close()
		if err == nil && m.Format != manifestFormat {
			return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: "backup", Field: "location", Message: fmt.Sprintf(
				"%s has format %d, but this build reads only format %d: use the build that wrote it, or another location",
				name,
				m.Format,
				manifestFormat,
			)}
		}
		if err != nil || m.Name != path.Base(path.Dir(name)) || !m.hasAllShards() {
			return nil, &holdfast.Error{
				Kind:    holdfast.Invalid,
				Op:      "backup",
				Field:   "location",
				Err:     err,
				Message: name + " cannot be read by this version",
			}
		}
		all = append(all, m)
	}
	return all, nil
}

// Find returns the backup with the given name. If name is empty, it returns the first backup that covers the time `at`,
// or the latest backup if `at` is zero.
func Find(ctx context.Context, from Location, name string, at time.Time) (Manifest, error) {
	all, err := List(ctx, from)
	if err != nil {
		return Manifest{}, err
	}
	for i, m := range all {
		if m.Name == name || name == "" && (at.IsZero() && i == len(all)-1 || !at.IsZero() && !m.Time.Before(at)) {
			return m, nil
		}
	}
	return Manifest{}, &holdfast.Error{
		Kind:    holdfast.NotFound,
		Op:      "backup",
		Message: "there is no such backup: list them with holdfast backup list",
	}
}

func unavailable(err error) error {
	return &holdfast.Error{
		Kind:    holdfast.Unavailable,
		Op:      "backup",
		Message: "the location of the backups cannot be used",
		Err:     err,
	}
}

// readErased returns the ids of the holds whose personal data has been erased, from the list stored with the backups.
func readErased(ctx context.Context, from Location) (holds []holdfast.HoldID, err error) {
	content, err := from.Get(ctx, erasedListName, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, unavailable(err)
	}
	defer content.Close()
	for {
		var hold holdfast.HoldID
		if _, err := io.ReadFull(content, hold[:]); errors.Is(err, io.EOF) {
			return holds, nil
		} else if err != nil {
			return nil, unavailable(err)
		}
		holds = append(holds, hold)
	}
}

// checksum returns the size and hash of a stored file.
func checksum(ctx context.Context, from Location, name string) (bytes int64, sum string, err error) {
	content, err := from.Get(ctx, name, 0)
	if err != nil {
		return 0, "", err
	}
	defer content.Close()
	h := sha256.New()
	bytes, err = io.Copy(h, content)
	return bytes, hex.EncodeToString(h.Sum(nil)), err
}

// timeOf parses the timestamp in the name of a backup or key file.
func timeOf(name string) (time.Time, error) {
	return time.Parse(nameTimeLayout, strings.TrimSuffix(path.Base(name), ageSuffix))
}
