package queuehttp

import (
	"encoding/hex"
	"encoding/json"
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file serves the state of a queue that is the same for all visitors.

// QueueResponse is the public state of a queue. Fields that also exist in queue.StatusDocument are documented there.
type QueueResponse struct {
	State  string `json:"state" jsonschema_extras:"enumOf=QueueState"`
	Paused bool   `json:"paused"`
	// The event's shard has no leader: nothing can be held or sold right now.
	Leaderless   bool   `json:"leaderless"`
	Joined       uint32 `json:"joined"`                  // queue entries so far
	CalledUpTo   uint32 `json:"called_up_to"`            // positions below it have been called
	Sessions     uint32 `json:"sessions"`                // number of visitors in the shop
	DrawnEntries uint32 `json:"drawn_entries,omitempty"` // queue entries that take part in the draw
	OpensMs      int64  `json:"opens_ms,omitempty"`      // when the queue opens, in Unix milliseconds
	DrawMs       int64  `json:"draw_ms,omitempty"`       // when the draw takes place
	Commitment   string `json:"commitment,omitempty"`
	JoinLogHash  string `json:"join_log_hash,omitempty"` // hash of all joins; fixed once the queue is frozen
	Seed         string `json:"seed,omitempty"`
}

// NewQueueResponse returns the public state of an event's queue.
func NewQueueResponse(v *eventcache.View) QueueResponse {
	rules := &v.Event.Spec.Queue
	response := QueueResponse{
		State:      holdfast.QueueUnopened.String(),
		Leaderless: v.Leaderless,
		OpensMs:    rules.OpensMs,
		DrawMs:     rules.DrawMs,
	}
	if q := v.Queue; q != nil {
		response.State = q.State.String()
		response.Paused = q.Paused
		response.Joined = q.Joined
		response.CalledUpTo = uint32(q.CalledUpTo)
		response.Sessions = q.Sessions
		response.DrawnEntries = q.DrawnEntries
		response.Commitment = hexHash(q.Commitment)
		response.JoinLogHash = hexHash(q.Chain)
		if !q.DrawnAt.IsZero() {
			response.Seed = hexHash(q.Seed)
		}
	}
	return response
}

func hexHash(hash [32]byte) string {
	if hash == [32]byte{} {
		return ""
	}
	return hex.EncodeToString(hash[:])
}

// getQueue serves the queue's public status, a JSON document that all waiting visitors poll.
func (s *Service) getQueue(r *server.Request) error {
	doc, err := r.Event.Documents.Get("queue", func() (doc httpcache.Response, err error) {
		v := r.Event.RoomSummary(s.cfg.Now())
		doc.Body, err = json.Marshal(r.Event.QueueDocument(&v, s.cfg.Now(), s.pollBudget(&v)))
		return doc, err
	})
	if err != nil {
		return err
	}
	s.expectNextPoll(r)
	httpcache.Share(r.Writer.Header(), httpcache.ForOneSecond)
	return r.Bytes(http.StatusOK, "application/json", doc.Body)
}

// expectNextPoll tells the connection of a request for a shared response when its visitor will poll again.
func (s *Service) expectNextPoll(r *server.Request) {
	token, err := s.ParseToken(queueTokenText(r), r.Event)
	if err != nil {
		return
	}
	r.Conn().NoteWaitingRoom()
	v := r.Event.RoomSummary(s.cfg.Now())
	document := r.Event.QueueDocument(&v, s.cfg.Now(), s.pollBudget(&v))
	r.Conn().ExpectNextRequest(document.Outlook(token.Status(v.Queue, nil).Position).NextPoll)
}

// pollBudget returns how many polls per second the visitors of one queue may send.
func (s *Service) pollBudget(v *eventcache.View) int {
	return s.cfg.Events.PollShare(v, s.cfg.PollsPerSecond)
}
