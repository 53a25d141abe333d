package queuehttp

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/botcheck"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// The pages of the waiting room. They work without JavaScript: a page reloads itself when the visitor should poll.

// entryStatus returns the state of the visitor's queue entry. Unlike advanceEntry, it never starts a shopping
// session, because the page may have been requested by an automatic link checker rather than by the visitor.
func (s *Service) entryStatus(p *server.PageRequest, entry *Entry) (queue.Status, error) {
	status := s.tokenStatus(p.Request, entry, p.View.Queue)
	if status.State == holdfast.QueueEntryAdmitted {
		// The token says that the visitor was admitted. Since then, their shopping session may have ended, and they may
		// have been given another turn.
		var err error
		status, err = s.sessionStatus(p.Request, entry, status)
		if err != nil ||
			status.State != holdfast.QueueEntryCalled {
			return status, err
		}
	}
	if status.State == holdfast.QueueEntryCalled {
		stored, err := s.readEntry(p.Request, entry)
		if err != nil {
			return status, err
		}
		status.State = stored.State
		status.Position = stored.Position
		status.Remaining = stored.Remaining
		status.ShopFull = stored.ShopFull
		if status.State == holdfast.QueueEntryWaiting || status.State == holdfast.QueueEntryNoShow {
			// The visitor's turn may have passed, but show the "your turn" screen anyway. Submitting its form starts
			// the shopping session, or explains why that is not possible.
			status.State = holdfast.QueueEntryCalled
		}
		return status, nil
	}
	if entry.Token.State == queue.TokenWaitlisted {
		return s.findOffer(p.Request, entry, status)
	}
	return status, nil
}

// keepTurn polls for a visitor who finds the shop full. Without JavaScript, only the reloads of their page show that they
// still wait. If the shop has just got room, this starts their session.
func (s *Service) keepTurn(p *server.PageRequest, entry *Entry) (queue.Status, error) {
	status, changed, err := s.advanceEntry(p.Request, entry)
	if changed {
		s.IssueToken(p.Request, entry)
	}
	return status, err
}

func (s *Service) queuePage(p *server.PageRequest) error {
	if token := p.FormValue("token"); token != "" {
		return s.recoverEntry(p, token, false)
	}
	v := waitingRoom(p)
	if entry, ok := s.RenewedEntry(p); ok {
		status, err := s.entryStatus(p, &entry)
		if err == nil && status.ShopFull {
			status, err = s.keepTurn(p, &entry)
		}
		if err != nil {
			return err
		}
		response := s.entryResponse(p.Request, &entry, status)
		v.Screen = chooseScreen(status, &p.View)
		v.IsOnWaitlist = v.Screen == page.ScreenSoldOut && s.isOnWaitlist(p, &entry)
		v.Entry = queueEntryView(&response)
		v.Refresh = int((response.NextPollMs + 999) / 1000)
		if _, err := s.cfg.SignIn.QueueKey(p.Request); err != nil {
			v.Join = s.JoinFormView(p)
			v.SignIn = true
			v.Join.Open = true
		} else if s.isStillWaiting(p.Request, &entry) {
			v.Entry.Network = entry.Token.Network.String()
			v.Entry.Key = hex.EncodeToString(entry.Token.Key[:])
		}
	}
	if v.Screen == page.ScreenJoin || v.Screen == page.ScreenLeft {
		v.Join = s.JoinFormView(p)
	}
	p.Frame.SelfContained = v.Screen == page.ScreenJoin
	v.SelfContained = p.Frame.SelfContained
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.WaitingRoom(w, v) })
}

// isOnWaitlist asks the shard only if the visitor's token shows that they can have joined the waitlist.
func (s *Service) isOnWaitlist(p *server.PageRequest, entry *Entry) bool {
	if entry.Token.State != queue.TokenWaitlisted && entry.Token.State != queue.TokenAdmitted {
		return false
	}
	record, err := queue.ReadVisitor(p.Context(), s.cfg.Client, p.Event.Ref, entry.Token.Key.Buyer(), client.AllowStale())
	return err == nil && record.Waitlisted
}

// waitingRoom returns the part of the waiting room's page that is the same for all visitors.
func waitingRoom(p *server.PageRequest) page.WaitingRoomView {
	v := page.WaitingRoomView{
		Frame:  p.Frame,
		Event:  present.EventHead(p),
		Screen: page.ScreenJoin,
		Sale:   present.CurrentSale(p),
		Tiers:  present.Tiers(p),
		Draw:   DrawFacts(p),
	}
	v.Phases = present.Phases(p)
	v.Wish = wishFormView(p)
	v.SeveralDates = p.Event.SharesRoom()
	if p.View.Queue != nil {
		v.Paused = p.View.Queue.Paused
		v.Message = p.View.Queue.Message
	}
	return v
}

// sharedQueuePage serves the same cacheable waiting-room page to all waiting visitors; a script fills in each visitor's
// own numbers. This avoids rendering a page per visitor when they all reload at once, after the lottery, a pause or a
// sell-out.
func (s *Service) sharedQueuePage(r *server.Request) error {
	s.expectNextPoll(r)
	return r.SharedPage("/queue", s.languageOf(r.FormValue(server.LanguageField)), s.writeSharedRoom)
}

// languageOf returns the language of a tag, or the site's.
func (s *Service) languageOf(tag string) *locale.Locale {
	return cmp.Or(locale.Find(tag), s.cfg.Locale)
}

func (s *Service) writeSharedRoom(p *server.PageRequest, w io.Writer) error {
	v := waitingRoom(p)
	d := p.Event.QueueDocument(&p.View, s.cfg.Now(), s.pollBudget(&p.View))
	v.Entry = page.QueueEntry{
		Drawn:       d.Seed != "",
		Ahead:       -1,
		DelayReason: p.Locale.Text(d.WaitReason.Text()),
		DelayCode:   string(d.WaitReason),
	}
	v.Screen = chooseScreen(queue.Status{State: holdfast.QueueEntryWaiting, Drawn: v.Entry.Drawn}, &p.View)
	return s.cfg.Pages.WaitingRoom(w, v)
}

// In a rush, a browser that joins gets the waiting room with the answer, which saves one of an arrival's three requests.
// page/static/join.js asks for that with the parameter RoomField, whose value is the page's language. The body is then
// the shared page, which is compressed already, and EntryHeader has the entry as percent-encoded JSON.
const (
	RoomField   = "room"
	EntryHeader = "Queue-Entry"
)

// answerWithRoom answers a join with the waiting room.
func (s *Service) answerWithRoom(r *server.Request, language string, entry EntryResponse) error {
	entry.Token = "" // the cookie has it
	text, err := json.Marshal(entry)
	if err != nil {
		return err
	}
	r.Writer.Header().Set(EntryHeader, url.PathEscape(string(text)))
	return r.SharedPageForOne("/queue", s.languageOf(language), s.writeSharedRoom)
}

var pageAvailability = map[queue.Availability]page.Availability{
	queue.AvailabilityUnknown:  page.AvailabilityUnknown,
	queue.AvailabilityLikely:   page.AvailabilityLikely,
	queue.AvailabilityPossible: page.AvailabilityPossible,
	queue.AvailabilityUnlikely: page.AvailabilityUnlikely,
	queue.AvailabilityNone:     page.AvailabilityUnlikely,
}

func queueEntryView(response *EntryResponse) page.QueueEntry {
	p := page.QueueEntry{
		Number:             response.Number,
		Ahead:              response.Ahead,
		Deferred:           response.Deferred,
		CalledUpTo:         response.CalledUpTo,
		ShopFull:           response.ShopFull,
		HasHold:            response.Hold != "",
		WaitMinMs:          response.WaitMinMs,
		WaitMaxMs:          response.WaitMaxMs,
		Availability:       pageAvailability[queue.Availability(response.Availability)],
		DelayReason:        response.WaitReason,
		DelayCode:          string(response.waitReasonCode),
		CallRemainingMs:    response.CallRemainingMs,
		SessionRemainingMs: response.SessionRemainingMs,
		NextPollMs:         response.NextPollMs,
	}
	if response.Position != nil {
		p.Drawn = true
		p.Position = *response.Position
	}
	return p
}

// joinForm handles the waiting room's form. It adds the visitor to the queue, or admits them if their turn has come.
func (s *Service) joinForm(r *server.Request, holdWish HoldWishFunc) error {
	// This form came from the page that is cached for all visitors, so its CSRF token is only a placeholder. Only
	// browsers without JavaScript submit the placeholder. Redirect them to an uncached page with a real token.
	if r.PostFormValue("csrf") == page.SharedCSRF {
		return r.SeeOther(r.URL.EscapedPath())
	}
	p := r.NewPage()
	if err := r.CheckCSRF(); err != nil {
		return err
	}
	if token := p.PostFormValue("token"); token != "" {
		return s.recoverEntry(p, token, true)
	}
	// New visitors and those who wait both use this form. A hold or a token of somebody else gives a join no priority.
	if _, waiting := s.EntryEvenIfExpired(p); !waiting {
		if err := r.Demote(); err != nil {
			return err
		}
	}
	if p.Event.Spec().Queue.Identity == eventspec.ByLink && p.Visitor.Account.Kind != eventspec.ByLink {
		err := s.cfg.SignIn.SendConfirmation(r, "/e/"+url.PathEscape(p.Event.Ref.Name)+"/queue")
		if botcheck.IsRefusal(err) {
			return p.RedirectError(err, "/queue")
		}
		return err
	}
	body := JoinQueueRequest{Code: p.PostFormValue("code"), ChallengeAnswer: *botcheck.FormAnswer(r)}
	r, cancel := r.WithTimeout(joinTimeout)
	defer cancel()
	entry, err := s.joinByForm(r, &body)
	if err != nil {
		return p.RedirectError(err, "/queue")
	}
	walksIn := entry.justCreated && p.PostFormValue(walkInField) != "" && isEmpty(p)
	if walksIn {
		s.awaitCall(r, &entry)
	}
	status, changed, err := s.advanceEntry(r, &entry)
	if err != nil {
		return p.RedirectError(err, "/queue")
	}
	if changed {
		s.IssueToken(r, &entry)
	}
	if status.State == holdfast.QueueEntryAdmitted {
		if wish := savedWish(p); wish != nil {
			return holdWish(p, wish)
		}
		if p.PostFormValue(walkInField) == p.Date.Ref.Name {
			return p.SeeOther("/e/" + url.PathEscape(p.Date.Ref.Name) + "/seats")
		}
		if p.Event.SharesRoom() {
			return p.Redirect("/dates")
		}
		if count, err := strconv.ParseUint(p.PostFormValue("count"), 10, 8); err == nil {
			return p.Redirect(fmt.Sprint("/seats?count=", count))
		}
		return p.Redirect("/seats")
	}
	return p.Redirect("/queue")
}

// joinByForm adds a visitor who submitted the join form to the queue, and gives their browser its queue token.
func (s *Service) joinByForm(r *server.Request, body *JoinQueueRequest) (Entry, error) {
	entry, hasToken, err := s.identifyJoiner(r, body)
	if err != nil {
		return entry, err
	}
	if err := s.join(r, &entry, hasToken, body); err != nil {
		return entry, err
	}
	s.cfg.Codes.SetCodeCookie(r, body.Code)
	if entry.TokenText == "" || !hasToken {
		entry.TokenText = s.IssueToken(r, &entry)
	}
	if entry.justCreated {
		s.emailRecoveryLink(r, &entry, entry.TokenText)
	}
	return entry, nil
}

// delayPage lets a browser without JavaScript join the queue by waiting instead of solving the proof of work. The first
// visit to the page starts the delay. When the delay is over, the page reloads itself, which joins the queue.
func (s *Service) delayPage(p *server.PageRequest) error {
	body := JoinQueueRequest{ChallengeAnswer: queue.ChallengeAnswer{WaitToken: p.FormValue("t")}}
	entry, _, err := s.identifyJoiner(p.Request, &body)
	if err != nil {
		return p.RedirectError(err, "/queue")
	}
	remaining, valid := s.cfg.Bots.RemainingWait(p.Request, entry.Token.Key, body.WaitToken)
	if !valid {
		challenge := s.cfg.Bots.Issue(p.Request, entry.Token.Key)
		if challenge.WaitToken == "" {
			return p.Redirect("/queue")
		}
		return p.Redirect("/delay?" + url.Values{"t": {challenge.WaitToken}}.Encode())
	}
	if remaining > 0 {
		v := page.ErrorView{
			Frame:  p.Frame,
			Status: http.StatusOK,
			Title:  p.Locale.Text("One moment, please"),
			Message: p.Locale.Text(
				"You will join the queue after a short wait. Keep this page open; it will continue automatically."),
			Code:         "challenge_wait",
			RetryAfterMs: server.CeilMs(remaining),
		}
		v.Refresh = int((remaining + time.Second - 1) / time.Second)
		return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Error(w, v) })
	}
	if _, err := s.joinByForm(p.Request, &body); err != nil {
		return p.RedirectError(err, "/queue")
	}
	return p.Redirect("/queue")
}

// JoinFormView returns the form with which the visitor joins the queue.
func (s *Service) JoinFormView(p *server.PageRequest) page.JoinForm {
	rules := &p.Event.Room().Spec().Queue
	now := s.cfg.Now()
	form := page.JoinForm{OpensMs: rules.OpensMs, Zone: present.EventHead(p).Zone, NeedsCode: codecheck.NeedsCode(p)}
	if q := p.View.Queue; q != nil {
		form.Open = q.State != holdfast.QueueUnopened && q.State != holdfast.QueueOver
	}
	if isEmpty(p) && !p.Frame.IsShared() {
		form.WalkIn = p.Event.Ref.Name
		if p.Date != nil && p.Event.SharesRoom() { // the visitor has not chosen a date yet
			form.WalkIn = page.AnyDate
		}
	}
	if !form.Open && rules.OpensMs > 0 {
		form.OpensInMs = max(0, rules.OpensMs-now.UnixMilli())
	}
	path := "/e/" + url.PathEscape(p.Event.Ref.Name)
	signedIn := p.Visitor.Account.IsGoodFor(p.Event.Spec())
	switch rules.Identity {
	case eventspec.ByLink:
		form.NeedsEmail = !signedIn
	case eventspec.ByAccount:
		form.NeedsAccount = !signedIn
		form.SignIn = "/signin/oidc?to=" + url.QueryEscape(path+"/queue")
	case eventspec.ByAssertion:
		form.NeedsAccount = !signedIn
	}
	if form.NeedsEmail {
		room := pageInRoom(p)
		form.Challenge = s.cfg.Bots.View(room)
		p.Policy = room.Policy
		form.Confirmation = s.cfg.SignIn.ConfirmationView(p, path+"/queue")
		return form
	}
	if key, err := s.cfg.SignIn.QueueKey(p.Request); err == nil || p.Frame.IsShared() {
		form.Challenge = s.cfg.Bots.JoinView(p, key)
	}
	return form
}

// IsTokenCookie reports whether a cookie of this name has the queue token of some event.
func IsTokenCookie(name string) bool { return strings.HasPrefix(name, cookieToken) }
