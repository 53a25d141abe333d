package frontend

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// The pages of the waiting room. They work without JavaScript: a page reloads itself when the visitor should poll.

// ownEntry returns the visitor's queue entry, if they have a token for this event. The token may have expired.
func (p *pageRequest) ownEntry() (queueEntry, bool) {
	entry, err := p.s.queueEntry(p.request)
	return entry, err == nil || errors.Is(err, errTokenExpired)
}

// renewedEntry returns the visitor's queue entry. If their token has expired, it is renewed, provided that the shard
// confirms the entry. Visitors therefore keep their position even if their phone sleeps for a long time.
func (p *pageRequest) renewedEntry() (queueEntry, bool) {
	entry, ok := p.ownEntry()
	if !ok || !entry.token.Expired(p.s.now()) {
		return entry, ok
	}
	if err := p.s.confirmEntry(p.request, &entry); err != nil {
		return entry, false
	}
	entry.tokenText = p.s.issueToken(p.request, &entry)
	return entry, true
}

// entryStatus returns the state of the visitor's queue entry. Unlike Server.advanceEntry, it never starts a shopping
// session, because the page may have been requested by an automatic link checker rather than by the visitor.
func (p *pageRequest) entryStatus(entry *queueEntry) (queue.Status, error) {
	status := entry.token.Status(p.view.Queue)
	if status.State == holdfast.EntryAdmitted {
		// The token says that the visitor was admitted. Since then, their shopping session may have ended, and they may
		// have been given another turn.
		var err error
		if status, err = p.s.sessionStatus(
			p.request,
			entry,
			status,
		); err != nil ||
			status.State != holdfast.EntryCalled {
			return status, err
		}
	}
	if status.State == holdfast.EntryCalled {
		stored, err := p.s.readEntry(p.request, entry)
		if err != nil {
			return status, err
		}
		status.State, status.Position, status.Remaining = stored.State, stored.Position, stored.Remaining
		if status.State == holdfast.EntryWaiting || status.State == holdfast.EntryNoShow {
			// The visitor's turn may have passed, but show the "your turn" screen anyway. Submitting its form starts
			// the shopping session, or explains why that is not possible.
			status.State = holdfast.EntryCalled
		}
		return status, nil
	}
	if entry.token.State == queue.TokenWaitlisted {
		return p.s.findOffer(p.request, entry, status)
	}
	return status, nil
}

func (s *Server) queuePage(p *pageRequest) error {
	if token := p.FormValue("token"); token != "" {
		return p.recoverEntry(token, false)
	}
	v := p.waitingRoom()
	if entry, ok := p.renewedEntry(); ok {
		status, err := p.entryStatus(&entry)
		if err != nil {
			return err
		}
		response := s.queueEntryResponse(p.request, &entry, status)
		v.Screen, v.Entry = chooseScreen(status, &p.view), queueEntryView(&response)
		v.Refresh = int((response.NextPollMs + 999) / 1000)
		if _, err := s.queueKey(p.request); err != nil {
			v.Join, v.SignIn = p.joinFormView(), true
			v.Join.Open, v.Join.Challenge = true, page.Challenge{}
		} else if entry.isStillWaiting(p.event) {
			v.Entry.Key = hex.EncodeToString(entry.token.Key[:])
		}
	}
	if v.Screen == page.ScreenJoin || v.Screen == page.ScreenLeft {
		v.Join = p.joinFormView()
	}
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.WaitingRoom(w, v) })
}

// waitingRoom returns the part of the waiting room's page that is the same for all visitors.
func (p *pageRequest) waitingRoom() page.WaitingRoomView {
	v := page.WaitingRoomView{
		Frame:  p.frame,
		Event:  p.eventHead(),
		Screen: page.ScreenJoin,
		Sale:   p.sale(),
		Tiers:  p.tiers(),
		Draw:   p.drawFacts(),
	}
	v.Phases, v.Wish = p.phases(), p.wishFormView()
	if p.view.Queue != nil {
		v.Paused, v.Message = p.view.Queue.Paused, p.view.Queue.Message
	}
	return v
}

// sharedQueuePage serves the same cacheable waiting-room page to all waiting visitors; a script fills in each visitor's
// own numbers. This avoids rendering a page per visitor when they all reload at once, after the lottery, a pause or a
// sell-out.
func (s *Server) sharedQueuePage(r *request) error {
	return s.sharedPage(
		r,
		"/queue",
		cmp.Or(locale.Find(r.FormValue(languageField)), s.cfg.Locale),
		func(p *pageRequest, w io.Writer) error {
			v, d := p.waitingRoom(), r.event.QueueDocument(&p.view, s.now(), s.pollBudget(&p.view))
			v.Entry = page.QueueEntry{
				Drawn:       d.Seed != "",
				Ahead:       -1,
				DelayReason: p.locale.Text(d.WaitReason.Text()),
				DelayCode:   string(d.WaitReason),
			}
			v.Screen = chooseScreen(queue.Status{State: holdfast.EntryWaiting, Drawn: v.Entry.Drawn}, &p.view)
			return s.pages.WaitingRoom(w, v)
		},
	)
}

// sharedPage serves an event page that is the same for everyone, so a CDN may cache it. subpath is the part of the path
// after the event's name. The render callback gets a blank request without headers or cookies, so that no visitor's
// data can leak to others.
func (s *Server) sharedPage(
	r *request,
	subpath string,
	l *locale.Locale,
	render func(*pageRequest, io.Writer) error,
) error {
	response, err := r.event.Pages.Get(l.Tag+subpath, func() (httpcache.Response, error) {
		get := &http.Request{Method: http.MethodGet, URL: &url.URL{Path: "/e/" + r.event.Ref.Name + subpath}}
		blank := &request{Request: get.WithContext(r.Context()), event: r.event}
		p := &pageRequest{
			request:      blank,
			s:            s,
			locale:       l,
			view:         r.event.View(s.now()),
			isFirstVisit: true,
			frame: page.Frame{
				Locale:    l,
				Languages: s.languages(blank),
				CSRF:      page.SharedCSRF,
			},
			policy: page.PolicyOptions{Ancestors: s.ancestors(r)},
		}
		p.frame.Embeddable = len(p.policy.Ancestors) > 0
		p.applyBrand()
		var b bytes.Buffer
		err := render(p, &b)
		return httpcache.Response{Body: b.Bytes(), Policy: s.pages.Policy(p.policy)}, err
	})
	if err != nil {
		return err
	}
	httpcache.Share(r.w.Header(), httpcache.ForOneSecond)
	return r.html(http.StatusOK, response)
}

var errEntryNotYours = apierror.New(
	http.StatusForbidden,
	"token_invalid",
	"this link belongs to someone else's queue entry; open it where that person is signed in, or join the queue yourself",
)

// recoverEntry stores the queue token from an emailed link in a cookie. It then redirects to the queue page, to remove
// the token from the URL. If the browser already has a different queue entry, that entry is replaced only if confirmed
// is true.
func (p *pageRequest) recoverEntry(text string, confirmed bool) error {
	token, err := p.s.parseQueueToken(text, p.event)
	entry := queueEntry{token: token}
	if err == nil && !p.s.ownsToken(p.request, &token) {
		err = errEntryNotYours
	}
	if err == nil && token.Expired(p.s.now()) {
		err = p.s.confirmEntry(p.request, &entry)
	}
	if err != nil {
		return p.redirectError(err, "/queue")
	}
	if own, ok := p.ownEntry(); ok && own.token.Key != token.Key && !confirmed {
		v := page.ConfirmView{
			Frame:  p.frame,
			Title:  p.locale.Text("Use this place in the queue?"),
			Button: p.locale.Text("Use the place from the link"),
			Message: p.locale.Text(
				"This browser has another place in the queue. If someone sent you the link, keep your own place.",
			),
			Action: "/e/" + url.PathEscape(
				p.event.Ref.Name,
			) + "/queue",
			Fields: []page.Field{{Name: "token", Value: text}},
		}
		return p.write(http.StatusOK, func(w io.Writer) error { return p.s.pages.Confirm(w, v) })
	}
	p.s.issueToken(p.request, &entry)
	return p.redirect("/queue")
}

var pageAvailability = map[queue.Availability]page.Availability{
	queue.AvailabilityUnknown:  page.AvailabilityUnknown,
	queue.AvailabilityLikely:   page.AvailabilityLikely,
	queue.AvailabilityPossible: page.AvailabilityPossible,
	queue.AvailabilityUnlikely: page.AvailabilityUnlikely,
	queue.AvailabilityNone:     page.AvailabilityUnlikely,
}

func queueEntryView(response *queueEntryResponse) page.QueueEntry {
	p := page.QueueEntry{
		Number:             response.Number,
		Ahead:              response.Ahead,
		CalledUpTo:         response.CalledUpTo,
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
		p.Drawn, p.Position = true, *response.Position
	}
	return p
}

// drawFacts returns the public data of the waiting room's lottery, or nil if the event has no lottery.
func (p *pageRequest) drawFacts() *page.Draw {
	q, rules := p.view.Queue, &p.view.Event.Spec.Queue
	if q == nil || hexHash(q.Commitment) == "" {
		return nil
	}
	d := &page.Draw{
		Commit:  hexHash(q.Commitment),
		AtMs:    rules.DrawMs,
		Zone:    p.eventHead().Zone,
		Entries: q.DrawnEntries,
		Root:    hexHash(q.Chain),
		Drawn:   !q.DrawnAt.IsZero(),
		Frozen:  q.State >= holdfast.QueueFrozen,
	}
	if d.AtMs > 0 {
		d.AtInMs = max(0, d.AtMs-p.s.now().UnixMilli())
	}
	if d.Drawn {
		d.Seed = hexHash(q.Seed)
	}
	if kind := rules.Beacon.Kind; kind != holdfast.BeaconNone {
		d.Beacon = "drand quicknet"
		if kind == holdfast.BeaconChain {
			d.Beacon = hex.EncodeToString(rules.Beacon.PublicKey[:8]) + "…"
		}
		if q.BeaconRound > 0 {
			d.Beacon = p.locale.Text(
				"{beacon}, round {round}",
				"beacon",
				d.Beacon,
				"round",
				p.locale.Count(int64(q.BeaconRound)),
			)
		}
	}
	return d
}

// joinForm handles the waiting room's form. It adds the visitor to the queue, or admits them if their turn has come.
func (s *Server) joinForm(r *request) error {
	// This form came from the page that is cached for all visitors, so its CSRF token is only a placeholder. Only
	// browsers without JavaScript submit the placeholder. Redirect them to an uncached page with a real token.
	if r.PostFormValue("csrf") == page.SharedCSRF {
		return r.seeOther(r.URL.EscapedPath())
	}
	p := s.pageRequest(r)
	if err := s.checkCSRF(r); err != nil {
		return err
	}
	if token := p.PostFormValue("token"); token != "" {
		return p.recoverEntry(token, true)
	}
	// Under overload, new visitors are refused before those who already wait. Both use this form, and the route has the
	// priority of waiting visitors, so check the stricter limit for new visitors here.
	if _, waiting := p.ownEntry(); !waiting {
		if err := s.gate.Enter(overload.Arrival, r.address); err != nil {
			return err
		}
		s.gate.Leave(overload.Arrival, r.address)
	}
	if p.event.Spec().Queue.Identity == eventspec.ByLink && p.visitor.account.kind != eventspec.ByLink {
		p.Form.Set("to", "/e/"+url.PathEscape(p.event.Ref.Name)+"/queue")
		return s.mailSignInLink(r)
	}
	body := joinQueueRequest{
		Code: p.PostFormValue("code"),
		ChallengeAnswer: queue.ChallengeAnswer{
			Challenge: p.PostFormValue("challenge"),
			Nonce:     p.PostFormValue("work"),
			WaitToken: p.PostFormValue("delay"),
		},
	}
	for _, field := range []string{"captcha", "h-captcha-response", "cf-turnstile-response", "g-recaptcha-response"} {
		body.Captcha = cmp.Or(body.Captcha, r.PostFormValue(field))
	}
	r, cancel := r.withTimeout(joinTimeout)
	defer cancel()
	entry, err := s.joinByForm(r, &body)
	if err != nil {
		return p.redirectError(err, "/queue")
	}
	status, changed, err := s.advanceEntry(r, &entry)
	if err != nil {
		return p.redirectError(err, "/queue")
	}
	if changed {
		s.issueToken(r, &entry)
	}
	if status.State == holdfast.EntryAdmitted {
		if wish := p.savedWish(); wish != nil {
			return p.holdWish(wish, false)
		}
		if count, err := strconv.ParseUint(p.PostFormValue("count"), 10, 8); err == nil {
			return p.redirect(fmt.Sprint("/seats?count=", count))
		}
		return p.redirect("/seats")
	}
	return p.redirect("/queue")
}

// joinByForm adds a visitor who submitted the join form to the queue, and gives their browser its queue token.
func (s *Server) joinByForm(r *request, body *joinQueueRequest) (queueEntry, error) {
	entry, hasToken, err := s.identifyJoiner(r, body)
	if err != nil {
		return entry, err
	}
	if err := s.join(r, &entry, hasToken, body); err != nil {
		return entry, err
	}
	s.setCodeCookie(r, body.Code)
	if entry.tokenText == "" || !hasToken {
		entry.tokenText = s.issueToken(r, &entry)
	}
	if entry.justCreated {
		s.mailRecoveryLink(r, &entry, entry.tokenText)
	}
	return entry, nil
}

func (s *Server) leaveForm(p *pageRequest) error {
	if entry, ok := p.renewedEntry(); ok {
		if err := s.leave(p.request, &entry); err != nil {
			return p.redirectError(err, "/queue")
		}
		s.dropToken(p.request)
		if p.savedWish() != nil {
			s.dropCookie(p.w, p.wishCookie())
		}
		s.setNotice(p.w, page.NoticeInfo, p.locale.Text("You left the queue."))
	}
	return p.redirect("")
}

// delayPage lets a browser without JavaScript join the queue by waiting instead of solving the proof of work. The first
// visit to the page starts the delay. When the delay is over, the page reloads itself, which joins the queue.
func (s *Server) delayPage(p *pageRequest) error {
	body := joinQueueRequest{ChallengeAnswer: queue.ChallengeAnswer{WaitToken: p.FormValue("t")}}
	entry, _, err := s.identifyJoiner(p.request, &body)
	if err != nil {
		return p.redirectError(err, "/queue")
	}
	remaining, valid := p.event.Challenger.CheckWaitToken(entry.token.Key, body.WaitToken, s.now())
	if !valid {
		challenge := p.event.Challenger.Issue(&p.event.Spec().Queue, entry.token.Key, s.now())
		if challenge.WaitToken == "" {
			return p.redirect("/queue")
		}
		return p.redirect("/delay?" + url.Values{"t": {challenge.WaitToken}}.Encode())
	}
	if wait, ok := s.delayedJoins.Check(p.address); !ok {
		remaining = max(remaining, wait)
	}
	if remaining > 0 {
		v := page.ErrorView{
			Frame:  p.frame,
			Status: http.StatusOK,
			Title:  p.locale.Text("One moment, please"),
			Message: p.locale.Text(
				"You join the queue when this delay is over. Leave this page open; it continues by itself.",
			),
			Code:         "challenge_wait",
			RetryAfterMs: ceilMs(remaining),
		}
		v.Refresh = int((remaining + time.Second - 1) / time.Second)
		return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.Error(w, v) })
	}
	if _, err := s.joinByForm(p.request, &body); err != nil {
		return p.redirectError(err, "/queue")
	}
	return p.redirect("/queue")
}
