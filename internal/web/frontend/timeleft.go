package frontend

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// This file has the buyer's time limits: the timer in the header of the pages, asking for more time, and the page that
// says that time has run out. A buyer has one limit at a time: that of their hold, or else that of their session.

// extendHold gives a hold the extra time that the event allows.
func (s *Server) extendHold(r *request, ref client.HoldRef) error {
	if err := s.extend(r, ref); err != nil {
		return err
	}
	return s.getHold(r, ref)
}

func (s *Server) extend(r *request, ref client.HoldRef) error {
	h, err := s.cfg.Client.Extend(r.Context(), ref)
	if err == nil {
		s.holds.Extended(ref.Hold, s.now().Add(h.Remaining))
	}
	return err
}

// mayExtend reports whether the shard would extend the hold. h must come from GetHold.
func mayExtend(r *request, h holdfast.Hold) bool {
	return h.State == holdfast.HoldHeld && r.event.Spec().HoldRules.MayExtend(h.Extended)
}

// postActivity tells the shard that the visitor is still choosing seats, and answers with their queue entry.
func (s *Server) postActivity(r *request) error {
	entry, status, err := s.reportActivity(r)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, s.queueEntryResponse(r, &entry, status))
}

// reportActivity starts the idle time of the visitor's session again. It does nothing for a visitor without a session.
func (s *Server) reportActivity(r *request) (entry queueEntry, status queue.Status, err error) {
	if entry, err = s.queueEntry(r); err != nil {
		return entry, status, err
	}
	if status = entry.token.Status(r.event.Queue()); status.State != holdfast.EntryAdmitted {
		return entry, status, nil
	}
	if _, err = s.holdRef(r, holdfast.HoldID{}); err != nil { // it limits the buyer's requests
		return entry, status, err
	}
	if status, err = s.sessionStatus(r, &entry, status); err != nil || !status.Extendable {
		return entry, status, err
	}
	session, err := queue.StartSession(r.Context(), s.cfg.Client, entry.entryRef(r))
	status.Remaining, status.Extendable = session.Remaining, session.Until < r.sessionRecord.SessionLimit
	return entry, status, err
}

// showTimer puts the time that the visitor has left into the page's header. h is their open hold, or the zero value.
// session is the status of their queue entry, or the zero value.
func (p *pageRequest) showTimer(h holdfast.Hold, session queue.Status) {
	t := &page.Timer{Event: p.event.Ref.Name, HasQueue: p.view.Event.Spec.Queue.Enabled}
	switch {
	case !h.ID.IsZero():
		t.Hold, t.RemainingMs, t.Extendable = h.ID.String(), h.TimeLeft().Milliseconds(), mayExtend(p.request, h)
	case session.State == holdfast.EntryAdmitted:
		// In whole seconds, so that visitors who have just arrived see the same page.
		t.RemainingMs, t.Extendable = max(session.Remaining.Truncate(time.Second).Milliseconds(), 1), session.Extendable
	case session.State == holdfast.EntrySessionExpired && p.frame.Notice == nil:
		p.frame.Notice = &page.Notice{Kind: page.NoticeRefusal,
			Text: p.locale.Text("Your time has run out. You were not charged, and you are back in the queue.")}
	}
	p.frame.Timer = t
}

// timerVariant names what the timer adds to a page: see writeVariant.
func (p *pageRequest) timerVariant() string {
	if t := p.frame.Timer; t != nil {
		return fmt.Sprint(*t)
	}
	return ""
}

// timerPath returns the path, below the event's, of the page from which the timer has sent the visitor.
func (p *pageRequest) timerPath() string {
	if from := p.FormValue("from"); from == "seats" || from == "checkout" {
		return "/" + from
	}
	return ""
}

// timeForm handles the button that asks for more time, in a browser without JavaScript.
func (s *Server) timeForm(p *pageRequest) (err error) {
	if h, held := p.openHold(); held {
		_, err = p.extendOpenHold(h)
	} else if p.view.Event.Spec.Queue.Enabled {
		_, _, err = s.reportActivity(p.request)
	}
	if err != nil {
		return p.redirectError(err, p.timerPath())
	}
	return p.redirect("/time?from=" + strings.TrimPrefix(p.timerPath(), "/"))
}

// extendOpenHold extends the visitor's hold, and returns it with its new deadline. On error it returns h unchanged.
func (p *pageRequest) extendOpenHold(h holdfast.Hold) (holdfast.Hold, error) {
	ref, err := p.s.holdRef(p.request, h.ID)
	if err == nil {
		err = p.s.extend(p.request, ref)
	}
	if err != nil {
		return h, err
	}
	if extended, err := p.s.cfg.Client.GetHold(p.Context(), p.event.Ref, h.ID); err == nil {
		h = extended
	}
	return h, nil
}

// timePage is where the timer sends a visitor at zero. The shard may know better, for example after an extension in
// another tab, so a visitor who still has time goes back.
func (s *Server) timePage(p *pageRequest) error {
	if _, held := p.openHold(); held {
		return p.redirect(p.timerPath())
	}
	if p.timerPath() == "/checkout" {
		return p.redirect("/checkout") // it knows whether the hold has become an order
	}
	status := p.sessionOrNone()
	if status.State == holdfast.EntryAdmitted || status.State == holdfast.EntryFinished {
		return p.redirect(p.timerPath())
	}
	return p.writeExpired(status, p.FormValue("of") != "session")
}

// redirectWithoutSession answers a form of the seat map that the shard has refused with SessionRequired. Only visitors
// with a session can send such a form, so the time of one who is in the queue has run out.
func (p *pageRequest) redirectWithoutSession(err error) error {
	if p.sessionOrNone().State == holdfast.EntryWaiting { // also without an entry
		return p.redirectError(err, "/queue")
	}
	return p.redirect("/time?from=seats&of=session")
}

// sessionOrNone returns the status of the visitor's queue entry, or the zero value if it is not known.
func (p *pageRequest) sessionOrNone() queue.Status {
	if !p.view.Event.Spec.Queue.Enabled {
		return queue.Status{}
	}
	if entry, ok := p.renewedEntry(); ok {
		if status, err := p.entryStatus(&entry); err == nil {
			return status
		}
	}
	return queue.Status{}
}

// writeExpired tells the visitor that their time has run out, and how to go on.
func (p *pageRequest) writeExpired(status queue.Status, hadSeats bool) error {
	v := page.ExpiredView{Frame: p.frame, Event: p.eventHead(), HadSeats: hadSeats,
		MustQueue: p.view.Event.Spec.Queue.Enabled && status.State != holdfast.EntryAdmitted}
	return p.write(http.StatusOK, func(w io.Writer) error { return p.s.pages.Expired(w, v) })
}
