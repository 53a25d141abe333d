package frontend

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/overload"
)

// This file streams seat, sale and queue changes to browsers as server-sent events. Each message's id is the revision
// (version number) of the seat states, so a browser can resume at any frontend with Last-Event-ID. A browser that is
// too far behind gets a "reset" message and must reload all seats.

const (
	// streamPause is the minimum time between two writes to one stream; changes in between are combined.
	streamPause = 250 * time.Millisecond
	// streamCheckInterval is how often an idle stream checks whether the states of the sale and the queue have changed.
	streamCheckInterval = time.Second
	// streamKeepAlive is how often an idle stream writes something, so that proxies keep it open.
	streamKeepAlive = 15 * time.Second
	// streamWriteTimeout is how long a write to a slow browser may block.
	streamWriteTimeout = 10 * time.Second
	// streamLife is the maximum lifetime of a stream. Browsers reconnect automatically, which rebalances them across
	// frontends.
	streamLife = 15 * time.Minute
)

type saleMessage struct {
	Sale string `json:"sale"`
}

type resetMessage struct {
	Revision holdfast.Revision `json:"revision"`
}

func (s *Server) streamEvent(r *request) error {
	event, done, err := s.events.OpenStream(r.Context(), r.event.Ref.Name)
	if err != nil {
		return err
	}
	defer done()
	after, resumes, err := lastRevision(r)
	if err != nil {
		return err
	}
	defer s.streams.Add(-1)
	streamsMax := int64(s.cfg.Limits.StreamsMax)
	if n := s.streams.Add(
		1,
	); n > streamsMax || s.draining.Load() ||
		!s.streamUsage.Take(r.address, 1, streamsMax-n, streamsPerNetworkMin) {
		return s.gate.Refuse(overload.Viewer)
	}
	defer s.streamUsage.Release(r.address, 1)
	h := r.w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("X-Accel-Buffering", "no")
	r.w.WriteHeader(http.StatusOK)
	// An open stream does not count toward the limit on requests in flight; streams are limited separately.
	defer s.gate.Suspend(r.address)()
	st := &stream{
		s:            s,
		event:        event,
		control:      http.NewResponseController(r.w),
		w:            r.w,
		sentRevision: after,
		sendsSeats:   r.FormValue("seats") != "no",
	}
	if !resumes {
		_, st.sentRevision, _, _ = event.ChangesSince(0)
	}
	st.run(r)
	return nil
}

// lastRevision returns the version of the seat map that the browser saw last, or false if the request names none.
func lastRevision(r *request) (holdfast.Revision, bool, error) {
	text := cmp.Or(r.Header.Get("Last-Event-ID"), r.FormValue("from"))
	if text == "" {
		return 0, false, nil
	}
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		return 0, false, apierror.Invalid("last-event-id", "%q is not a revision", text)
	}
	return holdfast.Revision(n), true, nil
}

// A stream sends live updates to one browser. It remembers what it sent last, so that it sends only changes.
type stream struct {
	s            *Server
	event        *eventcache.Event
	w            http.ResponseWriter
	control      *http.ResponseController
	sentRevision holdfast.Revision
	sendsSeats   bool // false if the browser asked only for sale and queue changes
	sentSale     string
	sentQueue    queueResponse
	buf          []byte
}

func (st *stream) run(r *request) {
	end, tick := time.After(streamLife), time.Tick(streamCheckInterval)
	st.buf = append(st.buf, ": stream\nretry: 2000\n\n"...)
	lastWriteAt := st.s.now()
	for first := true; !st.s.draining.Load(); first = false {
		changes, current, next, ok := st.event.ChangesSince(st.sentRevision)
		st.addState(first)
		if !ok {
			st.add("reset", current, resetMessage{current})
			st.sentRevision = current
		}
		st.addSeats(changes)
		if len(st.buf) == 0 && st.s.now().Sub(lastWriteAt) >= streamKeepAlive {
			st.buf = append(st.buf, ": alive\n\n"...)
		}
		if len(st.buf) > 0 {
			if !st.flush() {
				return
			}
			lastWriteAt = st.s.now()
			if !timing.Sleep(r.Context(), streamPause) {
				return
			}
		}
		select {
		case <-next:
		case <-tick:
		case <-end:
			return
		case <-r.Context().Done():
			return
		case <-st.s.ctx.Done():
			return
		}
	}
}

// addState buffers one message for the sale's state and one for the queue's state. It omits a state that has not
// changed, unless always is set.
func (st *stream) addState(always bool) {
	v := st.event.Summary(st.s.now())
	if sale := v.Sale.String(); always || sale != st.sentSale {
		st.sentSale = sale
		st.add("sale", st.sentRevision, saleMessage{sale})
	}
	if q := newQueueResponse(&v); always || q != st.sentQueue {
		st.sentQueue = q
		st.add("queue", st.sentRevision, q)
	}
}

// addSeats buffers one message that combines all the given seat changes, such as {"revision":5,"seats":[[17,1]]}. Each
// element of seats is a seat index and its new state, oldest change first. Every open seat map gets every change of a
// sale, so the message is written without reflection.
func (st *stream) addSeats(changes []eventcache.Changes) {
	var revision holdfast.Revision // of the last change to a seat
	for _, c := range changes {
		if st.sentRevision = max(st.sentRevision, c.Revision); len(c.Seats) > 0 {
			revision = c.Revision
		}
	}
	if revision == 0 || !st.sendsSeats {
		return
	}
	b := fmt.Appendf(st.buf, "event: seats\nid: %d\ndata: {\"revision\":%[1]d,\"seats\":[", revision)
	for _, c := range changes {
		for i, seat := range c.Seats {
			b = strconv.AppendUint(append(b, '['), uint64(seat), 10)
			b = append(strconv.AppendUint(append(b, ','), uint64(c.States[i]), 10), "],"...)
		}
	}
	st.buf = append(b[:len(b)-1], "]}\n\n"...)
}

func (st *stream) add(name string, revision holdfast.Revision, v any) {
	body, err := json.Marshal(v)
	if err != nil {
		return // cannot happen: v is a plain struct of text and numbers
	}
	st.buf = fmt.Appendf(st.buf, "event: %s\nid: %d\ndata: %s\n\n", name, revision, body)
}

func (st *stream) flush() bool {
	// Ignore the error: some ResponseWriters in tests do not support deadlines.
	_ = st.control.SetWriteDeadline(time.Now().Add(streamWriteTimeout))
	_, err := st.w.Write(st.buf)
	if err == nil {
		err = st.control.Flush()
	}
	st.buf = st.buf[:0]
	return err == nil
}
