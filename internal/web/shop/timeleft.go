package shop

import (
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the buyer's time limits: the timer in the header of the pages, asking for more time, and the page that
// says that time has run out. A buyer has one limit at a time: that of their hold, or else that of their session.

// extendHold gives a hold the extra time that the event allows.
func (s *Service) extendHold(r *server.Request, ref client.HoldRef) error {
	if err := s.extend(r, ref); err != nil {
		return err
	}
	return s.getHold(r, ref)
}

func (s *Service) extend(r *server.Request, ref client.HoldRef) error {
	_, err := s.cfg.Client.Extend(r.Context(), ref)
	return err
}

// ShowTimer puts the time that the visitor has left into the page's header. h is their open hold from GetHold, or the
// zero value.
// session is the status of their queue entry, or the zero value.
func ShowTimer(p *server.PageRequest, h holdfast.Hold, session queue.Status) {
	t := &page.Timer{Event: p.Event.Ref.Name, HasQueue: p.View.Event.Spec.Queue.Enabled, Vouchers: p.View.Event.Spec.Vouchers.Enabled}
	switch {
	case !h.ID.IsZero():
		t.Hold = h.ID.String()
		t.RemainingMs = h.TimeLeft().Milliseconds()
		if h.State == holdfast.HoldHeld { // at 0 the timer is hidden, and the page would not notice the expiry
			t.RemainingMs = max(t.RemainingMs, 1)
		}
		t.Extendable = h.Extendable
	case session.State == holdfast.QueueEntryAdmitted:
		// In whole seconds, so that visitors who have just arrived see the same page.
		t.RemainingMs = max(session.Remaining.Truncate(time.Second).Milliseconds(), 1)
		t.Extendable = session.Extendable
	case session.State == holdfast.QueueEntrySessionExpired && p.Frame.Notice == nil:
		p.Frame.Notice = &page.Notice{Kind: page.NoticeRefusal,
			Text: p.Locale.Text("Your time has run out. You were not charged, and you are back in the queue.")}
	}
	p.Frame.Timer = t
}

// timerPath returns the path, below the event's, of the page from which the timer has sent the visitor.
func timerPath(p *server.PageRequest) string {
	if from := p.FormValue("from"); from == "seats" || from == "checkout" {
		return "/" + from
	}
	return ""
}

// timeForm handles the button that asks for more time, in a browser without JavaScript.
func (s *Service) timeForm(p *server.PageRequest) (err error) {
	if h, held := s.OpenHold(p); held {
		_, err = s.ExtendOpenHold(p, h)
	} else if p.View.Event.Spec.Queue.Enabled {
		_, _, err = s.cfg.Queue.ReportActivity(p.Request)
	}
	if err != nil {
		return p.RedirectError(err, timerPath(p))
	}
	return p.Redirect("/time?from=" + strings.TrimPrefix(timerPath(p), "/"))
}

// ExtendOpenHold extends the visitor's hold, and returns it with its new deadline. On error it returns h unchanged.
func (s *Service) ExtendOpenHold(p *server.PageRequest, h holdfast.Hold) (holdfast.Hold, error) {
	ref, err := s.HoldRef(p.Request, h.ID)
	if err == nil {
		err = s.extend(p.Request, ref)
	}
	if err != nil {
		return h, err
	}
	if extended, err := s.cfg.Client.GetHold(p.Context(), p.Event.Ref, h.ID); err == nil {
		h = extended
	}
	return h, nil
}

// timePage is where the timer sends a visitor at zero. The shard may know better, for example after an extension in
// another tab, so a visitor who still has time goes back.
func (s *Service) timePage(p *server.PageRequest) error {
	if _, held := s.OpenHold(p); held {
		return p.Redirect(timerPath(p))
	}
	if timerPath(p) == "/checkout" {
		return p.Redirect("/checkout") // it knows whether the hold has become an order
	}
	status := s.cfg.Queue.SessionOrNone(p)
	if status.State == holdfast.QueueEntryAdmitted || status.State == holdfast.QueueEntryFinished {
		return p.Redirect(timerPath(p))
	}
	return s.WriteExpired(p, status, p.FormValue("of") != "session")
}

// redirectWithoutSession answers a form of the seat map that the shard has refused with SessionRequired. Only visitors
// with a session can send such a form, so the time of one who is in the queue has run out.
func (s *Service) redirectWithoutSession(p *server.PageRequest, err error) error {
	if s.cfg.Queue.SessionOrNone(p).State == holdfast.QueueEntryWaiting { // also without an entry
		return p.RedirectError(err, "/queue")
	}
	return p.Redirect("/time?from=seats&of=session")
}

// WriteExpired tells the visitor that their time has run out, and how to go on.
func (s *Service) WriteExpired(p *server.PageRequest, status queue.Status, hadSeats bool) error {
	if present.CurrentBallot(p.Event.Spec(), p.Now()) != nil { // there are no seats to choose again
		p.SetNotice(page.NoticeInfo, p.Locale.Text("You have no reserved seats. Your reservation may have expired."))
		return p.Redirect("/ballot")
	}
	v := page.ExpiredView{Frame: p.Frame, Event: present.EventHead(p), HadSeats: hadSeats,
		MustQueue: p.View.Event.Spec.Queue.Enabled && status.State != holdfast.QueueEntryAdmitted}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Expired(w, v) })
}
