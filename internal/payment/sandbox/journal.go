package sandbox

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"
)

// journal is an append-only file that keeps the sandbox's data across restarts. Each change to an object adds a JSON
// line, and the last line for an object wins. A request's changes and the response saved for its idempotency key go
// into a single write, so that a crash cannot keep one without the other. Pending webhooks are lost on a restart, which
// a shop must tolerate anyway.
//
// A nil journal writes nothing.
type journal struct {
	file     *os.File
	pending  []byte
	writeErr error
}

// journalLine is one line of the journal. It holds one changed object; the fields for other kinds of objects are nil.
type journalLine struct {
	Intent  *intent       `json:"intent,omitempty"`
	Inner   *intentState  `json:"inner,omitempty"`
	Charge  *charge       `json:"charge,omitempty"`
	Refund  *refund       `json:"refund,omitempty"`
	DueMs   int64         `json:"due_ms,omitempty"` // when the refund next changes state
	Dispute *dispute      `json:"dispute,omitempty"`
	Key     *storedAnswer `json:"key,omitempty"`
	Serial  uint64        `json:"serial,omitempty"` // counter of the last generated id
	// AheadMs is how far the sandbox's clock is ahead of real time. It is rounded up, so that a restart never sets the
	// clock back.
	AheadMs int64 `json:"ahead_ms,omitempty"`
}

// openJournal loads the named journal file into s, and then compacts the file by dropping outdated lines.
func openJournal(name string, s *Server) (*journal, error) {
	fail := func(err error) (*journal, error) {
		return nil, fmt.Errorf("sandbox: journal %s: %w", name, err)
	}
	old, err := os.Open(name)
	if err == nil {
		err = readJournal(old, s)
		old.Close()
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fail(err)
	}
	file, err := os.OpenFile(name+".new", os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return fail(err)
	}
	j := &journal{file: file}
	s.journal = j
	for _, in := range s.data.intentsByAge {
		s.save(in)
	}
	for _, c := range s.data.charges {
		s.save(c)
	}
	for _, of := range s.data.refundsOf {
		for _, r := range of {
			s.save(r)
		}
	}
	for _, of := range s.data.disputesOf {
		for _, d := range of {
			s.save(d)
		}
	}
	s.idempotencyKeys.deleteOld(s.now())
	for _, k := range s.idempotencyKeys.byAge {
		j.add(journalLine{Key: k})
	}
	j.add(journalLine{Serial: s.data.lastID, AheadMs: s.clockOffsetMs()})
	if err := errors.Join(j.flush(), file.Sync(), os.Rename(name+".new", name)); err != nil {
		return fail(errors.Join(err, file.Close()))
	}
	return j, nil
}

func readJournal(from io.Reader, s *Server) error {
	r := bufio.NewReaderSize(from, 1<<16)
	for {
		raw, err := r.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return nil // end of the journal; a partial last line, left by a crash, is ignored
		}
		if err != nil {
			return err
		}
		var l journalLine
		if err := json.Unmarshal(raw, &l); err != nil {
			return err
		}
		s.restore(l)
	}
}

// restore applies one journal line to the server's data.
func (s *Server) restore(l journalLine) {
	b := s.data
	b.lastID = max(b.lastID, l.Serial)
	s.clockOffset = max(s.clockOffset, time.Duration(l.AheadMs)*time.Millisecond)
	switch {
	case l.Intent != nil:
		if l.Inner != nil {
			l.Intent.private = *l.Inner
		}
		b.putIntent(l.Intent)
	case l.Charge != nil:
		b.charges[l.Charge.ID] = l.Charge
	case l.Refund != nil:
		l.Refund.dueMs = l.DueMs
		b.putRefund(l.Refund)
	case l.Dispute != nil:
		b.putDispute(l.Dispute)
	case l.Key != nil:
		s.idempotencyKeys.put(l.Key)
	}
}

// save stores changed objects in memory and in the journal. The caller must hold the server's lock.
func (s *Server) save(objects ...any) {
	for _, o := range objects {
		l := journalLine{Serial: s.data.lastID}
		switch o := o.(type) {
		case *intent:
			s.data.putIntent(o)
			l.Intent = o
			l.Inner = &o.private
		case *charge:
			s.data.charges[o.ID] = o
			l.Charge = o
		case *refund:
			s.data.putRefund(o)
			l.Refund = o
			l.DueMs = o.dueMs
		case *dispute:
			s.data.putDispute(o)
			l.Dispute = o
		}
		s.journal.add(l)
	}
}

func (j *journal) add(l journalLine) {
	if j == nil {
		return
	}
	raw, err := json.Marshal(l)
	if err != nil {
		panic(err) // a journalLine always encodes as JSON
	}
	j.pending = append(append(j.pending, raw...), '\n')
}

// flush writes the pending lines to the file. After a write error, the sandbox refuses all requests, because it can no
// longer save their changes.
func (j *journal) flush() error {
	if j == nil {
		return nil
	}
	if len(j.pending) > 0 && j.writeErr == nil {
		_, j.writeErr = j.file.Write(j.pending)
	}
	j.pending = j.pending[:0]
	return j.writeErr
}

func (j *journal) close() error {
	if j == nil {
		return nil
	}
	return errors.Join(j.flush(), j.file.Close())
}
