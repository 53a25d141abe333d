package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Options configure Create.
type Options struct {
	Recipient age.Recipient // public key to which the backup is encrypted
	// PersonalRecipient is the public key that protects the backup of the keys for buyers' personal data. If it is nil,
	// those keys are not backed up, and names and addresses are unreadable after a restore.
	PersonalRecipient age.Recipient
	PersonalRetention time.Duration // how long to keep those keys; 0 means PersonalRetentionDefault
	KeepCount         int           // number of backups to keep; 0 keeps all
	// OnMemberSkipped is optional. It is called when a member could not send its archive of a shard, for example
	// because it is down or the archive is damaged. Create then tries the next member. It may be called from another
	// goroutine.
	OnMemberSkipped func(member string, err error)
}

// PersonalRetentionDefault is how long, by default, backups keep the keys that decrypt buyers' personal data.
const PersonalRetentionDefault = 7 * 24 * time.Hour

// Create backs up a running cluster. The backup includes every change that was acknowledged before the call. It counts
// as complete only after each file has been read back and its checksum verified. Members check their archives while
// they send them, so a damaged one is never copied. Finally, Create deletes old backups according to the options.
func Create(ctx context.Context, c *client.Client, to Location, opts Options) (m Manifest, err error) {
	existing, err := List(ctx, to)
	if err != nil {
		return m, err
	}
	routes, err := admin.Of(c).Routes(ctx)
	if err != nil {
		return m, err
	}
	now := time.Now().UTC().Truncate(time.Millisecond)
	m = Manifest{
		Format:  manifestFormat,
		Name:    now.Format(nameTimeLayout),
		Cluster: routes.GetCluster(),
		Since:   now,
		Time:    now,
	}
	since := map[holdfast.ShardID]uint64{}
	if len(existing) > 0 {
		last := existing[len(existing)-1]
		if last.Cluster != m.Cluster {
			return m, invalid(
				"location",
				"it has backups of the cluster %s, but this is %s; nothing was changed",
				last.Cluster,
				m.Cluster,
			)
		}
		if last.Name == m.Name {
			return m, invalid("location", "it has a backup of this second")
		}
		for _, f := range last.Files {
			since[f.Shard] = f.Index
		}
		m.Since = last.Time
	}
	if err := UpdateErased(ctx, c, to); err != nil {
		return m, err
	}
	if m.Files, err = copyShards(ctx, c, to, m.Name, routes, since, opts); err != nil {
		return m, err
	}
	if opts.PersonalRecipient != nil {
		if err := copyKeys(ctx, c, to, m.Name, opts.PersonalRecipient); err != nil {
			return m, err
		}
	}
	manifest, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return m, err
	}
	if err := to.Put(ctx, manifestPath(m.Name), bytes.NewReader(manifest)); err != nil {
		return m, unavailable(err)
	}
	return m, deleteOld(ctx, to, now, opts)
}

// copyShards copies the archive of every shard to the backup location. The since map gives, for each shard, the log
// index at which the previous backup ended.
func copyShards(ctx context.Context, c *client.Client, to Location, name string, routes *api.RoutesResponse,
	since map[holdfast.ShardID]uint64, opts Options) (files []File, err error) {
	before, err := moveProgress(ctx, c, len(routes.GetShards()))
	if err != nil {
		return nil, err
	}
	// Copy shard 0, which lists all events, last. Its copy then includes every event that appears in the copies of the
	// other shards.
	shards := slices.SortedFunc(slices.Values(routes.GetShards()), func(a, b *api.Route) int {
		return cmp.Or(cmp.Compare(min(b.GetShard(), 1), min(a.GetShard(), 1)), cmp.Compare(a.GetShard(), b.GetShard()))
	})
	for _, shard := range shards {
		f, err := copyShard(
			ctx,
			c,
			to,
			name,
			shard,
			since[holdfast.ShardID(shard.GetShard())],
			routes.GetMembers(),
			opts,
		)
		if err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	slices.SortFunc(files, func(a, b File) int { return cmp.Compare(a.Shard, b.Shard) })
	after, err := moveProgress(ctx, c, len(shards))
	if err == nil && after != before {
		err = &holdfast.Error{Kind: holdfast.Unavailable, Op: "backup",
			Message: "an event moved to another shard while the shards were copied; no backup was made: try again"}
	}
	return files, err
}

// copyShard stores the archive of a shard. It tries to download it from followers first, to keep load off the leader.
func copyShard(ctx context.Context, c *client.Client, to Location, name string, shard *api.Route, since uint64,
	members []*api.Member, opts Options) (f File, err error) {
	f.Shard = holdfast.ShardID(shard.GetShard())
	at, err := admin.Of(c).HashState(ctx, f.Shard)
	if err != nil {
		return f, err
	}
	f.Index = at.Index
	isLeader := func(m *api.Member) bool { return m.GetId() == shard.GetLeader() }
	sources := slices.DeleteFunc(slices.Clone(members), isLeader)
	if i := slices.IndexFunc(members, isLeader); i >= 0 {
		sources = append(sources, members[i])
	}
	for _, m := range sources {
		if f.Bytes, f.SHA256, err = storeEncrypted(
			ctx,
			to,
			shardPath(name, f.Shard),
			opts.Recipient,
			func(w io.Writer) error {
				err := admin.Of(c).BackupShard(ctx, m.GetClientAddress(), f.Shard, since, f.Index, w)
				// Report the node as skipped only if the download failed. A closed pipe means that storing the file failed.
				if err != nil && !errors.Is(err, io.ErrClosedPipe) && opts.OnMemberSkipped != nil {
					opts.OnMemberSkipped(m.GetName(), err)
				}
				return err
			},
		); err == nil ||
			ctx.Err() != nil {
			return f, err
		}
	}
	return f, fmt.Errorf("shard %d: %w", f.Shard, err)
}

// storeEncrypted encrypts the output of the write callback and stores it. Then it reads the file back and compares the
// checksum.
func storeEncrypted(
	ctx context.Context,
	to Location,
	name string,
	r age.Recipient,
	write func(io.Writer) error,
) (size int64, sum string, err error) {
	content, pipe := io.Pipe()
	defer content.Close()
	h, written := sha256.New(), make(chan error, 1)
	go func() {
		out, err := age.Encrypt(io.MultiWriter(pipe, h), r)
		if err == nil {
			err = write(out)
		}
		if err == nil {
			err = out.Close()
		}
		written <- err
		pipe.CloseWithError(err)
	}()
	if err := to.Put(ctx, name, content); err != nil {
		select {
		case failed := <-written: // if the callback failed, report its error instead
			return 0, "", cmp.Or(failed, unavailable(err))
		default:
			return 0, "", unavailable(err)
		}
	}
	size, got, err := checksum(ctx, to, name)
	if err != nil {
		return 0, "", unavailable(err)
	}
	if sum = hex.EncodeToString(h.Sum(nil)); got != sum {
		return 0, "", &holdfast.Error{
			Kind:    holdfast.Internal,
			Op:      "backup",
			Message: name + " was stored, but its content is different when it is read",
		}
	}
	return size, sum, nil
}

// copyKeys backs up the encryption keys for personal data, encrypted to the recipient r.
func copyKeys(ctx context.Context, c *client.Client, to Location, name string, r age.Recipient) error {
	all, err := admin.Of(c).ExportPersonKeys(ctx, true)
	if err != nil {
		return err
	}
	_, _, err = storeEncrypted(
		ctx,
		to,
		personKeysDir+name+ageSuffix,
		r,
		func(w io.Writer) error { return binary.Write(w, binary.LittleEndian, all.Keys) },
	)
	return err
}

// UpdateErased records in the backup location which holds have had their personal data erased, so that a restore does
// not bring that data back. Call it often: a restore does not know about erasures made after the last call.
func UpdateErased(ctx context.Context, c *client.Client, to Location) error {
	recorded, err := readErased(ctx, to)
	if err != nil {
		return err
	}
	all, err := admin.Of(c).ExportPersonKeys(ctx, false)
	if err != nil {
		return err
	}
	listed := make(map[holdfast.HoldID]bool, len(recorded))
	for _, hold := range recorded {
		listed[hold] = true
	}
	added := slices.DeleteFunc(all.Erased, func(hold holdfast.HoldID) bool { return listed[hold] })
	if len(added) == 0 {
		return nil
	}
	var list bytes.Buffer
	for _, hold := range append(recorded, added...) {
		list.Write(hold[:])
	}
	if err := to.Put(ctx, erasedListName, &list); err != nil {
		return unavailable(err)
	}
	return nil
}

// abandonedAfter is the age from which a backup without a manifest is deleted. A younger one may still be running.
const abandonedAfter = 24 * time.Hour

// deleteOld deletes abandoned backups. It also deletes backups and saved encryption keys that opts no longer retains.
func deleteOld(ctx context.Context, to Location, now time.Time, opts Options) error {
	complete, err := List(ctx, to)
	if err != nil {
		return err
	}
	if f, ok := to.(folder); ok {
		if err := f.deletePartialFiles(ctx, now.Add(-abandonedAfter)); err != nil {
			return unavailable(err)
		}
	}
	files, err := to.List(ctx, "")
	if err != nil {
		return unavailable(err)
	}
	for _, name := range files {
		old := false
		if rest, ok := strings.CutPrefix(name, backupsDir); ok {
			backup, _, _ := strings.Cut(rest, "/")
			if i := slices.IndexFunc(complete, func(m Manifest) bool { return m.Name == backup }); i >= 0 {
				old = opts.KeepCount > 0 && i < len(complete)-opts.KeepCount
			} else if began, err := timeOf(backup); err == nil {
				old = now.Sub(began) > abandonedAfter
			}
		} else if strings.HasPrefix(name, personKeysDir) {
			made, err := timeOf(name)
			old = err == nil && now.Sub(made) > cmp.Or(opts.PersonalRetention, PersonalRetentionDefault)
		}
		if old {
			if err := to.Delete(ctx, name); err != nil {
				return unavailable(err)
			}
		}
	}
	return nil
}
