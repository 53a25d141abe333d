package queuehttp

import (
	"errors"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// isStillWaiting reports whether the visitor has not had their turn and is not on the waitlist. The shard keeps no
// individual record of such visitors.
func (s *Service) isStillWaiting(r *server.Request, entry *Entry) bool {
	return entry.Token.State == queue.TokenWaiting && s.tokenStatus(r, entry, r.Event.Queue()).State == holdfast.QueueEntryWaiting
}

// leave removes the visitor from the queue. If the visitor is still waiting, the shard has no record of them, so no
// command is sent. Their turn simply goes unused, as it would if they had closed the tab. In a phase for codes
// the shard must know, because it then gives the entry back to the code.
func (s *Service) leave(r *server.Request, entry *Entry) error {
	// Decide this first, because VerifyToken may reset the token's state.
	shardHasRecord := !s.isStillWaiting(r, entry) || codecheck.Audience(r.Event) == eventspec.ForCodes
	err := s.VerifyToken(r, entry)
	if err == nil && shardHasRecord {
		err = queue.Leave(r.Context(), s.cfg.Client, entry.EntryRef(r))
	}
	if errors.Is(err, holdfast.QueueEntryUsed) {
		err = nil
	}
	if err == nil {
		r.Event.Joins.EvictEntry(entry.Token.Key)
	}
	return err
}

func (s *Service) leaveQueue(r *server.Request) error {
	entry, err := s.OwnEntry(r)
	if err == nil {
		err = s.leave(r, &entry)
	}
	if err != nil {
		return err
	}
	if r.Visitor.Token == "" {
		s.dropToken(r)
	}
	return r.NoContent()
}

func (s *Service) leaveForm(p *server.PageRequest) error {
	if entry, ok := s.RenewedEntry(p); ok {
		if err := s.leave(p.Request, &entry); err != nil {
			return p.RedirectError(err, "/queue")
		}
		s.dropToken(p.Request)
		if savedWish(p) != nil {
			DropSavedWish(p)
		}
		p.SetNotice(page.NoticeInfo, p.Locale.Text("You left the queue."))
	}
	return p.Redirect("")
}
