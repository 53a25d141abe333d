package storage

import (
	"errors"

	"github.com/hashicorp/raft"
)

// RepairLog removes log entries that conflict with the newest snapshot, and reports whether it removed any. The Raft
// library can leave such entries behind when it installs a snapshot (hashicorp/raft#697). RepairLog looks up the
// snapshot's last index in the log. If the entry there has a different term, the log has diverged from the leader's and
// is removed entirely. If the log has a gap there, only the entries before the gap are removed.
func (s *Shard) RepairLog() (removed bool, err error) {
	metas, err := s.Snapshots.List()
	if err != nil || len(metas) == 0 {
		return false, err
	}
	first, err := s.Log.FirstIndex()
	if err != nil {
		return false, err
	}
	last, err := s.Log.LastIndex()
	newest := metas[0]
	if err != nil || newest.Index < first || newest.Index > last {
		return false, err
	}
	var entry raft.Log
	switch err := s.Log.GetLog(newest.Index, &entry); {
	case errors.Is(err, raft.ErrLogNotFound):
		return true, s.Log.DeleteRange(first, newest.Index)
	case err != nil || entry.Term == newest.Term:
		return false, err
	}
	return true, s.Log.DeleteRange(first, last)
}
