package backup

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"
	"time"

	"filippo.io/age"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/archive"
	"github.com/holdfast-db/holdfast/internal/timing"
	"github.com/holdfast-db/holdfast/node"
)

// Verify downloads a backup and checks its files against the checksums in the manifest. If a decryption key is given,
// it also unpacks each shard into the system's temporary folder, replays its log and checks all invariants.
func Verify(ctx context.Context, from Location, m Manifest, key age.Identity) (reports []archive.Report, err error) {
	for _, f := range m.Files {
		if key == nil {
			d := newDownload(ctx, from, m, f)
			_, err := io.Copy(io.Discard, d)
			if err = errors.Join(err, d.finish()); err != nil {
				return reports, err
			}
			continue
		}
		err := withExtracted(ctx, from, m, f, key, "", func(dir string) error {
			report, err := archive.Verify(dir, nil)
			reports = append(reports, report)
			return err
		})
		if err != nil {
			return reports, err
		}
	}
	return reports, nil
}

// directoryReplayMargin is used in a point-in-time restore. The log of the event directory, which lists all events, is
// replayed this much further than the other logs. So it lists every restored event, even if the nodes' clocks differed
// slightly.
const directoryReplayMargin = 2 * time.Second

// Restore fills a node's empty data folder from a backup. It restores the state at the given time or, if that time is
// zero, at the end of the backup.
//
// The `key` argument decrypts the shards' files. personalKey decrypts the keys with which buyers' personal data is
// encrypted. If personalKey is nil, names and addresses are unreadable after the restore. Data that was erased stays
// erased.
//
// The node becomes the cluster's only member; other nodes can then join with empty data folders. Sales are suspended
// until payments have been reconciled: see node.Restore.
func Restore(
	ctx context.Context,
	from Location,
	m Manifest,
	at time.Time,
	key, personalKey age.Identity,
	cfg node.Config,
) error {
	restored := node.BackupContent{Cluster: m.Cluster}
	var err error
	if restored.ErasedHolds, err = readErased(ctx, from); err != nil {
		return err
	}
	if personalKey != nil {
		if restored.PersonKeys, err = readKeys(ctx, from, m.Name, personalKey); err != nil {
			return err
		}
	}
	for _, f := range m.Files {
		until := at
		if f.Shard == holdfast.Directory && !at.IsZero() {
			until = at.Add(directoryReplayMargin)
		}
		err := withExtracted(ctx, from, m, f, key, filepath.Dir(filepath.Clean(cfg.Dir)), func(dir string) error {
			state, err := archive.Replay(dir, until)
			if len(restored.Shards) > 0 && int(f.Shard) > restored.Shards[0].Shards &&
				errors.Is(err, holdfast.NotFound) {
				err = nil // the shard did not exist yet at the restore time, so it starts empty
			}
			restored.Shards = append(restored.Shards, state)
			return err
		})
		if err != nil {
			return err
		}
	}
	if err := checkMoves(restored.Shards); err != nil {
		return err
	}
	return node.Restore(ctx, cfg, restored)
}

func readKeys(
	ctx context.Context,
	from Location,
	name string,
	personal age.Identity,
) (keys []holdfast.PersonKey, err error) {
	content, err := from.Get(ctx, personKeysDir+name+ageSuffix, 0)
	if err != nil {
		return nil, &holdfast.Error{
			Kind:    holdfast.NotFound,
			Op:      "backup",
			Err:     err,
			Message: "the keys to personal data of this backup do not exist any more; without them no name and address can be read",
		}
	}
	defer content.Close()
	plain, err := age.Decrypt(content, personal)
	if err != nil {
		return nil, invalid("personal-key", "%v", err)
	}
	for {
		var k holdfast.PersonKey
		if err := binary.Read(plain, binary.LittleEndian, &k); errors.Is(err, io.EOF) {
			return keys, nil
		} else if err != nil {
			return nil, err
		}
		keys = append(keys, k)
	}
}

// withExtracted unpacks a shard's archive into a temporary folder and calls use with that folder.
func withExtracted(
	ctx context.Context,
	from Location,
	m Manifest,
	f File,
	key age.Identity,
	parentDir string,
	use func(dir string) error,
) (err error) {
	dir, err := os.MkdirTemp(parentDir, "holdfast-backup-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	d := newDownload(ctx, from, m, f)
	plain, err := age.Decrypt(d, key)
	if err != nil {
		return errors.Join(invalid("key", "%v", err), d.close())
	}
	if err := errors.Join(extract(plain, dir), d.finish()); err != nil {
		return fmt.Errorf("%s: %w", shardPath(m.Name, f.Shard), err)
	}
	return use(dir)
}

func extract(from io.Reader, dir string) error {
	for files := tar.NewReader(from); ; {
		head, err := files.Next()
		if errors.Is(err, io.EOF) {
			_, err := io.Copy(io.Discard, from)
			return err
		}
		if err != nil {
			return err
		}
		if head.Name != filepath.Base(head.Name) || head.Typeflag != tar.TypeReg {
			return fmt.Errorf("the backup has an unexpected file %q", head.Name)
		}
		file, err := os.OpenFile(filepath.Join(dir, head.Name), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		_, err = io.Copy(file, files)
		if err = errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
}

// A download reads a shard's backup file. If the connection breaks, it reconnects and continues where it stopped.
type download struct {
	ctx      context.Context
	from     Location
	name     string
	want     File
	hash     hash.Hash
	offset   int64
	content  io.ReadCloser // nil while not connected
	failures int           // failed attempts since the last byte was received
}

const (
	downloadTriesMax = 5
	downloadPause    = time.Second // delay before the first retry; doubles with each retry
)

func newDownload(ctx context.Context, from Location, m Manifest, f File) *download {
	return &download{ctx: ctx, from: from, name: shardPath(m.Name, f.Shard), want: f, hash: sha256.New()}
}

func (d *download) Read(b []byte) (n int, err error) {
	for d.offset < d.want.Bytes {
		if d.content == nil {
			d.content, err = d.from.Get(d.ctx, d.name, d.offset)
		}
		if err == nil {
			n, err = d.content.Read(b)
			d.offset += int64(n)
			d.hash.Write(b[:n])
			if n > 0 {
				d.failures = 0
				return n, nil
			}
		}
		if err == nil {
			continue
		}
		if d.failures++; d.failures == downloadTriesMax {
			return 0, unavailable(fmt.Errorf("%s after %d of %d bytes: %w", d.name, d.offset, d.want.Bytes, err))
		}
		_ = d.close() // the error does not matter: the next attempt opens a new connection
		if !timing.Sleep(d.ctx, downloadPause<<(d.failures-1)) {
			return 0, unavailable(d.ctx.Err())
		}
		err = nil
	}
	return 0, io.EOF
}

func (d *download) close() error {
	if d.content == nil {
		return nil
	}
	err := d.content.Close()
	d.content = nil
	return err
}

// finish closes the file and compares its checksum.
func (d *download) finish() error {
	_ = d.close() // the error does not matter: the checksum shows whether the download is complete
	if got := hex.EncodeToString(d.hash.Sum(nil)); got != d.want.SHA256 {
		return &holdfast.Error{
			Kind:    holdfast.Invalid,
			Op:      "backup",
			Message: fmt.Sprintf("%s is damaged: its checksum is not the one in the manifest", d.name),
		}
	}
	return nil
}
