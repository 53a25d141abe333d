package frontend

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/eventcache"
	"github.com/holdfast-db/holdfast/frontend/httpcache"
	"github.com/holdfast-db/holdfast/frontend/page"
	"github.com/holdfast-db/holdfast/frontend/queue"
)

// queueResponse is the public state of a queue.
type queueResponse struct {
	State        string `json:"state"`
	Paused       bool   `json:"paused"`
	Leaderless   bool   `json:"leaderless"`
	Joined       uint32 `json:"joined"`
	CalledUpTo   uint32 `json:"called_up_to"`
	Sessions     uint32 `json:"sessions"`
	DrawnEntries uint32 `json:"drawn_entries,omitempty"`
	OpensMs      int64  `json:"opens_ms,omitempty"`
	DrawMs       int64  `json:"draw_ms,omitempty"`
	Commitment   string `json:"commitment,omitempty"`
	JoinLogHash  string `json:"join_log_hash,omitempty"` // hash of all joins; fixed once the queue is frozen
	Seed         string `json:"seed,omitempty"`
}

func newQueueResponse(v *eventcache.View) queueResponse {
	rules := &v.Event.Spec.Queue
	out := queueResponse{State: holdfast.QueueUnopened.String(), Leaderless: v.Leaderless, OpensMs: rules.OpensMs, DrawMs: rules.DrawMs}
	if q := v.Queue; q != nil {
		out.State, out.Paused, out.Joined, out.CalledUpTo, out.Sessions, out.DrawnEntries = q.State.String(), q.Paused, q.Joined, uint32(q.CalledUpTo), q.Sessions, q.DrawnEntries
		out.Commitment, out.JoinLogHash = hexHash(q.Commitment), hexHash(q.Chain)
		if q.DrawnMs != 0 {
			out.Seed = hexHash(q.Seed)
		}
	}
	return out
}

// hexHash returns the hash in hex, or "" if it is zero.
func hexHash(hash [32]byte) string {
	if hash == [32]byte{} {
		return ""
	}
	return hex.EncodeToString(hash[:])
}

// queueEntryResponse is a visitor's queue entry. The browser reloads its page when Page, Paused, Leaderless or Sale
// changes.
type queueEntryResponse struct {
	Number       uint32   `json:"number"`
	State        string   `json:"state"`
	Page         string   `json:"page"`
	Position     *uint32  `json:"position"` // null before the draw
	Ahead        int64    `json:"ahead"`    // -1 before the draw
	CalledUpTo   uint32   `json:"called_up_to"`
	Joined       uint32   `json:"joined"`
	Token        string   `json:"token,omitempty"`       // set only when the token was issued or renewed
	Key          string   `json:"key,omitempty"`         // the visitor's queue key; sent only on joining
	BatchIndex   *uint16  `json:"batch_index,omitempty"` // index within the join batch
	Proof        []string `json:"proof,omitempty"`
	NextPollMs   int64    `json:"next_poll_ms"`
	Availability string   `json:"availability"`
	WaitMinMs    int64    `json:"wait_min_ms"` // estimated wait range; both 0 if unknown
	WaitMaxMs    int64    `json:"wait_max_ms"`
	WaitReason   string   `json:"wait_reason,omitempty"` // why the wait grew
	Message      string   `json:"message,omitempty"`     // the organizer's announcement to waiting visitors
	Paused       bool     `json:"paused"`
	Leaderless   bool     `json:"leaderless"`
	Sale         string   `json:"sale"`
	JoinLogHash  string   `json:"join_log_hash,omitempty"`

	Tiers []queue.TierStock `json:"tiers"` // in the order of the event's price categories

	CallRemainingMs    int64  `json:"call_remaining_ms,omitempty"`
	SessionRemainingMs int64  `json:"session_remaining_ms,omitempty"`
	Hold               string `json:"hold,omitempty"` // the visitor's open hold, or an offer from the waitlist

	waitReasonCode queue.WaitReason
}

// chooseScreen chooses which waiting room screen to show for a queue entry's status.
func chooseScreen(s queue.Status, v *eventcache.View) page.Screen {
	switch s.State {
	case holdfast.EntryAdmitted, holdfast.EntryOffered:
		return page.ScreenAdmitted
	case holdfast.EntryFinished:
		return page.ScreenPurchased
	case holdfast.EntryLeft:
		return page.ScreenLeft
	}
	switch {
	case v.SaleEnded():
		return page.ScreenSaleClosed
	case v.SoldOut():
		return page.ScreenSoldOut
	}
	switch s.State {
	case holdfast.EntryCalled, holdfast.EntryNoShow:
		return page.ScreenTurn
	case holdfast.EntryRequeued:
		return page.ScreenRequeued
	case holdfast.EntrySessionExpired:
		return page.ScreenBackOfQueue
	}
	if !s.Drawn {
		return page.ScreenBeforeDraw
	}
	return page.ScreenWaiting
}

// getQueueEntry answers a poll. It does not contact the cluster while the visitor is still waiting. When their turn has
// come, it starts their session.
func (s *Server) getQueueEntry(r *request) error {
	q, err := s.queueEntry(r)
	if err != nil {
		return err
	}
	status, changed, err := s.advanceEntry(r, &q)
	if err != nil {
		return err
	}
	out := s.queueEntryResponse(r, &q, status)
	if changed || q.token.NeedsRenewal(s.now()) {
		out.Token = s.issueToken(r, &q)
	}
	return r.json(http.StatusOK, out)
}

// issueToken gives the visitor a new token with the entry's current state.
func (s *Server) issueToken(r *request, q *queueEntry) string {
	text := q.token.Issue(s.cfg.Secret.keys(forQueueTokens, r.event.Ref.ID), s.signingKeys.Signer(), s.now())
	if r.visitor.token == "" {
		s.setToken(r, text)
	}
	return text
}

// advanceEntry determines the entry's current status. If it is the visitor's turn, it starts their session. changed reports
// whether q.token has changed, so that the visitor needs a new one.
func (s *Server) advanceEntry(r *request, q *queueEntry) (status queue.Status, changed bool, err error) {
	view, before := r.event.Summary(s.now()), q.token
	status = q.token.Status(view.Queue)
	if before.State != queue.TokenAdmitted && view.SaleEnded() {
		status, err = s.finalStatus(r, q, status)
		return status, false, err
	}
	if status.State == holdfast.EntryAdmitted {
		if status, err = s.sessionStatus(r, q, status); err != nil || view.SaleEnded() {
			return status, false, err
		}
		if status.State == holdfast.EntryCalled {
			// The session has ended, and the visitor has been given another turn.
			q.token.State, q.token.Position = queue.TokenRequeued, status.Position
		}
	}
	switch status.State {
	case holdfast.EntryCalled:
		// Starting a session requires the token's signature, not just its MAC. The shard then checks the Merkle proof.
		if err := s.verifyToken(r, q); err != nil {
			return status, false, err
		}
		status, err = s.startSession(r, q, status)
	case holdfast.EntryWaiting, holdfast.EntryRequeued:
		if before.State == queue.TokenWaitlisted {
			status, err = s.findOffer(r, q, status)
		}
		if before.State != queue.TokenAdmitted {
			return status, false, err
		}
	}
	switch status.State {
	case holdfast.EntryAdmitted, holdfast.EntryOffered:
		q.token.State = queue.TokenAdmitted
	case holdfast.EntryRequeued, holdfast.EntrySessionExpired:
		q.token.State, q.token.Position = queue.TokenRequeued, status.Position
	}
	return status, before.State != q.token.State || before.Position != q.token.Position, err
}

// finalStatus reads an entry's final state from the shard after the queue has closed. The event cache does not have it.
func (s *Server) finalStatus(r *request, q *queueEntry, status queue.Status) (queue.Status, error) {
	entry, err := s.readEntry(r, q)
	if errors.Is(err, holdfast.NotFound) {
		return status, queue.ErrTokenInvalid
	} else if err != nil {
		return status, err
	}
	status.State, status.Position = entry.State, entry.Position
	return status, nil
}

// startSession asks the shard to admit a visitor whose turn has come.
func (s *Server) startSession(r *request, q *queueEntry, status queue.Status) (queue.Status, error) {
	turn, err := s.cfg.Client.StartSession(r.Context(), q.entryRef(r))
	var refused *client.Refusal
	switch {
	case err == nil:
		status.State, status.Remaining = holdfast.EntryAdmitted, turn.Remaining
		return status, nil
	case !errors.As(err, &refused):
		return status, err
	}
	switch refused.Outcome {
	case holdfast.TurnMissed:
		status.State, status.Position = holdfast.EntryRequeued, refused.Entry.Position
	case holdfast.TurnPending:
		// A different position means that the shard requeued the entry after this token was issued.
		if refused.Entry.Position != status.Position {
			status.State, status.Position = holdfast.EntryRequeued, refused.Entry.Position
		} else {
			// The leader says that the turn has not come yet, which overrides the cache.
			status.State = holdfast.EntryWaiting
		}
	case holdfast.SessionsFull, holdfast.QueuePaused:
		status.RetryAfter = max(refused.RetryAfter, pollDuringTurn)
	case holdfast.QueueEntryUsed: // the visitor has bought or left
		v, err := s.cfg.Client.Visitor(r.Context(), r.event.Ref, q.token.Key.Buyer())
		if err == nil {
			status.State = v.State
		}
		return status, err
	case holdfast.QueueProofInvalid:
		return status, queue.ErrTokenInvalid
	default:
		return status, err
	}
	return status, nil
}

// sessionStatus reads an admitted visitor's state from a cluster member. Doing so on every poll is affordable because
// the number of sessions is limited.
func (s *Server) sessionStatus(r *request, q *queueEntry, status queue.Status) (queue.Status, error) {
	v, err := s.cfg.Client.Visitor(r.Context(), r.event.Ref, q.token.Key.Buyer(), client.AllowStale())
	if errors.Is(err, holdfast.NotFound) || err == nil && (v.State == holdfast.EntryWaiting || v.State == holdfast.EntryCalled) {
		// The token says that the visitor was admitted. The member that answered may be lagging, so ask the leader.
		v, err = s.cfg.Client.Visitor(r.Context(), r.event.Ref, q.token.Key.Buyer())
	}
	if err != nil {
		return status, err
	}
	status.State, status.Position = v.State, v.Position
	if v.Session != 0 {
		status.Remaining = r.event.HoldClock(s.now()).Until(min(v.Session, v.Latest))
	}
	if len(v.Holds) > 0 {
		status.Hold = v.Holds[0]
	}
	return status, nil
}

// findOffer asks the shard whether a waitlisted visitor has been offered seats that became free again.
func (s *Server) findOffer(r *request, q *queueEntry, status queue.Status) (queue.Status, error) {
	v, err := s.cfg.Client.Visitor(r.Context(), r.event.Ref, q.token.Key.Buyer(), client.AllowStale())
	if errors.Is(err, holdfast.NotFound) {
		return status, nil
	}
	if err == nil && v.State == holdfast.EntryOffered && len(v.Holds) > 0 {
		status.State, status.Hold = holdfast.EntryOffered, v.Holds[0]
	}
	return status, err
}

func (s *Server) queueEntryResponse(r *request, q *queueEntry, status queue.Status) queueEntryResponse {
	v := r.event.Summary(s.now())
	d, state := r.event.QueueDocument(&v, s.now(), s.pollBudget(&v)), chooseScreen(status, &v)
	if !status.Drawn {
		// status was computed before the draw and has no position, but d may be newer. Clear its seed, so that Outlook
		// also treats the draw as not yet made.
		d.Seed = ""
	}
	o, number := d.Outlook(status.Position), uint32(q.token.Number)
	out := queueEntryResponse{Number: number, State: status.State.String(), Page: state.String(), Ahead: o.Ahead, Availability: string(o.Availability),
		WaitMinMs: o.WaitMin.Milliseconds(), WaitMaxMs: o.WaitMax.Milliseconds(), waitReasonCode: d.WaitReason, Message: d.Message,
		Joined:     max(d.Joined, number+1), // the cached event may not include this entry yet
		CalledUpTo: d.CalledUpTo, Paused: d.Paused, Leaderless: d.Leaderless, Sale: d.SaleState, JoinLogHash: d.JoinLogHash, Tiers: d.Tiers}
	if status.Drawn {
		out.Position = new(uint32(status.Position))
	}
	if d.WaitReason != queue.WaitNormal {
		out.WaitReason = s.locale(r).Text(d.WaitReason.Text())
	}
	switch state {
	case page.ScreenTurn:
		out.CallRemainingMs = status.Remaining.Milliseconds()
	case page.ScreenAdmitted:
		out.SessionRemainingMs = status.Remaining.Milliseconds()
	}
	if !status.Hold.IsZero() {
		out.Hold = holdName(r.event.Ref.ID, status.Hold)
	}
	out.NextPollMs = nextPoll(&v, q, status, state, o.NextPoll).Milliseconds()
	return out
}

// Poll intervals, depending on the state of the visitor's queue entry.
const (
	pollDuringTurn = 2 * time.Second
	pollAdmitted   = 5 * time.Second
	pollWaitlisted = 10 * time.Second
	pollAfterEnd   = 30 * time.Second
)

func nextPoll(v *eventcache.View, q *queueEntry, status queue.Status, state page.Screen, planned time.Duration) time.Duration {
	spread := binary.LittleEndian.Uint32(q.token.Key[len(q.token.Key)-4:]) ^ uint32(v.Revision)*2654435761
	switch {
	case status.RetryAfter > 0:
		return status.RetryAfter
	case q.token.State == queue.TokenWaitlisted:
		return pollWaitlisted
	case state == page.ScreenTurn:
		return pollDuringTurn
	case state == page.ScreenAdmitted:
		return pollAdmitted
	case state == page.ScreenSaleClosed, state == page.ScreenPurchased, state == page.ScreenLeft, state == page.ScreenSoldOut:
		return max(pollAfterEnd, planned)
	}
	return queue.Jitter(max(planned, pollDuringTurn), spread)
}

// getQueue serves the document that all waiting visitors poll.
func (s *Server) getQueue(r *request) error {
	doc, err := r.event.Documents.Get("queue", func() (doc httpcache.Response, err error) {
		v := r.event.Summary(s.now())
		doc.Body, err = json.Marshal(r.event.QueueDocument(&v, s.now(), s.pollBudget(&v)))
		return doc, err
	})
	if err != nil {
		return err
	}
	r.w.Header().Set("Cache-Control", httpcache.ForOneSecond)
	return r.bytes(http.StatusOK, "application/json", doc.Body)
}

// isStillWaiting reports whether the entry has not had its turn and is not on the waitlist. The shard keeps no
// individual record of such an entry.
func (q *queueEntry) isStillWaiting(event *eventcache.Event) bool {
	return q.token.State == queue.TokenWaiting && q.token.Status(event.Queue()).State == holdfast.EntryWaiting
}

// leave removes the visitor from the queue. If the visitor is still waiting, no command is sent to the shard. Their
// turn will simply go unused, and admission control expects some unused turns.
func (s *Server) leave(r *request, q *queueEntry) error {
	// Check this first, because verifyToken may reset the token's state.
	recorded := !q.isStillWaiting(r.event)
	err := s.verifyToken(r, q)
	if err == nil && recorded {
		err = s.cfg.Client.LeaveQueue(r.Context(), q.entryRef(r))
	}
	if errors.Is(err, holdfast.QueueEntryUsed) {
		err = nil
	}
	if err == nil {
		r.event.Joins.EvictEntry(q.token.Key)
	}
	return err
}

func (s *Server) leaveQueue(r *request) error {
	q, err := s.queueEntry(r)
	if err == nil {
		err = s.leave(r, &q)
	}
	if err != nil {
		return err
	}
	if r.visitor.token == "" {
		s.dropToken(r)
	}
	return r.noContent()
}

// pollBudget returns how many polls per second the visitors of one queue may send.
func (s *Server) pollBudget(v *eventcache.View) int {
	return s.events.PollShare(v, s.cfg.Limits.PollsPerSecond)
}
