package frontend

import (
	"crypto/rand"
	"errors"
	"io"
	"net/http"
	"net/url"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/person"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// joinWaitlistRequest describes the seats that a visitor wants to be offered when other buyers return theirs.
type joinWaitlistRequest struct {
	Count   int  `json:"count"`
	Tier    *int `json:"tier,omitempty"`
	Section *int `json:"section,omitempty"` // needed to choose between seats and general admission
	// Mail is the address to which offers are sent. It is required for visitors without a queue entry. It counts
	// only after its owner has opened the link that is mailed to it, unless the visitor is signed in with it.
	Mail string `json:"mail,omitempty"`
}

type waitlistResponse struct {
	Joined bool   `json:"joined"`
	Rank   uint32 `json:"rank"`            // people ahead on the list
	Token  string `json:"token,omitempty"` // new queue token; the visitor polls with it to learn of an offer
	// A link was mailed. Until it is opened, no offers are mailed, and a visitor without a queue entry has not joined.
	ConfirmationSent bool `json:"confirmation_sent,omitempty"`
}

// waitlistJoinsPerMinute bounds how many mail addresses one IP address can add to waitlists.
const waitlistJoinsPerMinute = 10

// waitlistVisitor identifies the sender of a waitlist API request, normally by their queue token. A visitor who never
// joined the queue has no token. In that case the result's token is empty except for Key, which is derived from the
// visitor's identity.
func (s *Server) waitlistVisitor(r *request) (queueEntry, error) {
	entry, err := s.queueEntry(r)
	if errors.Is(err, errTokenMissing) && entry.tokenText == "" {
		entry.token.Key, err = s.queueKey(r)
	}
	return entry, err
}

func (s *Server) joinWaitlist(r *request) error {
	entry, err := s.waitlistVisitor(r)
	var body joinWaitlistRequest
	if err == nil {
		err = r.readJSON(&body)
	}
	if err != nil {
		return err
	}
	response, err := s.addToWaitlist(r, &entry, body)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, response)
}

func (s *Server) addToWaitlist(r *request, entry *queueEntry,
	body joinWaitlistRequest) (response waitlistResponse, err error) {
	hasToken := entry.tokenText != ""
	if hasToken {
		if err := s.verifyToken(r, entry); err != nil {
			return response, err
		}
	}
	best := bestRequest{Count: body.Count, Tier: body.Tier, Section: body.Section}
	if best.Section == nil {
		best.Section = standingSection(r.event.Spec(), body.Tier)
	}
	want, err := best.selection()
	if err != nil {
		return response, err
	}
	if tiers := r.event.Spec().Tiers; int(want.Tier) < len(tiers) && tiers[want.Tier].Extra {
		return response, apierror.Invalid("tier", "the waitlist is for tickets, not for extras")
	}
	wish := waitlistWish{Key: entry.token.Key[:], Token: entry.tokenText, Count: want.Count, Tier: want.Tier,
		Section: want.Section}
	if !hasToken || body.Mail != "" {
		if !s.canMailTickets() {
			return response, errTokenMissing
		}
		to, err := person.Clean(person.Person{Mail: body.Mail})
		if err != nil {
			return response, err
		}
		wish.Mail, wish.Language = to.Mail, s.locale(r).Tag
	}
	// A mailed offer holds seats for hours, so a made-up address must not get one.
	verified, _ := s.decryptAddress(r.visitor.account, r.cookie(cookieMail))
	now, confirm := wish, wish.Mail != "" && normalizeAddress(wish.Mail) != normalizeAddress(verified)
	if confirm {
		if r.event.Summary(s.now()).Sale == holdfast.SaleClosed { // the shard would say so only after the mail
			return response, &holdfast.Refusal{Outcome: holdfast.EventClosed}
		}
		if err := s.limitLinks(r, mailWaitlist, wish.Mail); err != nil {
			return response, err
		}
		now.Mail = ""
	}
	if hasToken || !confirm {
		if err := s.submitWish(r, entry, now); err != nil {
			return response, err
		}
	}
	if response.ConfirmationSent = confirm; confirm {
		if err := s.mailWaitlistLink(r, wish); err != nil {
			return response, err
		}
	}
	if hasToken {
		// Mark the queue token as waitlisted, so that each poll by this visitor checks the shard for offered seats. An
		// admitted visitor needs no mark, because their polls always go to the shard.
		if entry.token.State != queue.TokenAdmitted {
			entry.token.State = queue.TokenWaitlisted
		}
		response.Token = s.issueToken(r, entry)
	}
	record, err := queue.ReadVisitor(r.Context(), s.cfg.Client, r.event.Ref, entry.token.Key.Buyer())
	// It is not an error if the shard has no record of the visitor. This request may be a retry, and the visitor may
	// have been removed from the waitlist since the first try.
	if errors.Is(err, holdfast.NotFound) {
		err = nil
	}
	response.Joined, response.Rank = record.Waitlisted, record.WaitlistRank
	return response, err
}

// standingSection returns the index of the first standing (general-admission) section in the given tier, or in any tier
// if tier is nil. It returns nil if the tier has numbered seats. A waitlist entry for a tier with only standing places
// needs this section, because an entry without a section matches only numbered seats.
func standingSection(spec *eventspec.Spec, tier *int) (section *int) {
	wanted := func(t holdfast.TierIndex) bool { return tier == nil || *tier == int(t) }
	for i, s := range spec.Sections {
		for _, row := range s.Rows {
			if wanted(row.Tier.Or(s.Tier.Index())) {
				return nil
			}
		}
		if section == nil && s.General() && wanted(s.Tier.Index()) && !spec.IsExtra(holdfast.SectionIndex(i)) {
			section = &i
		}
	}
	return section
}

// submitWish puts the visitor on the waitlist. If the wish has a mail address, that must have been confirmed.
func (s *Server) submitWish(r *request, entry *queueEntry, wish waitlistWish) (err error) {
	join := command.JoinWaitlist{Proof: entry.entryRef(r).Proof(), WithoutEntry: entry.tokenText == "",
		Count: wish.Count, Tier: wish.Tier, Section: wish.Section}
	if wish.Mail != "" {
		if wait, ok := s.waitlistJoins.Take(r.address); !ok {
			return s.limitExceeded(
				wait,
				"too many requests to join the waitlist; nothing was changed: try again in a minute",
			)
		}
		var random [6]byte
		_, _ = rand.Read(random[:]) // crypto/rand does not fail
		join.Offer = holdfast.NewOfferID(r.event.Ref.ID, s.now(), random)
		to := person.Person{Mail: wish.Mail, Language: wish.Language}
		if join.Person, err = s.cfg.Persons.Encrypt(r.Context(), r.event.Ref.ID, join.Offer, to); err != nil {
			return err
		}
	}
	return queue.JoinWaitlist(r.Context(), s.cfg.Client, entry.buyerRef(r), &join)
}

func (s *Server) leaveWaitlist(r *request) error {
	entry, err := s.waitlistVisitor(r)
	if err == nil {
		err = s.removeFromWaitlist(r, &entry)
	}
	if err != nil {
		return err
	}
	return r.noContent()
}

// removeFromWaitlist takes the visitor off the waitlist.
func (s *Server) removeFromWaitlist(r *request, entry *queueEntry) error {
	if entry.tokenText != "" {
		if err := s.verifyToken(r, entry); err != nil {
			return err
		}
	}
	ref := entry.buyerRef(r)
	err := queue.LeaveWaitlist(r.Context(), s.cfg.Client, ref)
	// QueueNotOpen means that the event has neither a queue nor waitlist entries, so there is nothing to leave.
	if errors.Is(err, holdfast.QueueNotOpen) {
		return nil
	}
	return err
}

// waitlistVisitor identifies the visitor who requests a waitlist page, normally by their queue token. If the visitor
// never joined the queue, only token.Key is set in the result.
func (p *pageRequest) waitlistVisitor() (queueEntry, error) {
	if entry, ok := p.renewedEntry(); ok {
		return entry, nil
	}
	key, err := p.s.queueKey(p.request)
	return queueEntry{token: queue.Token{Key: key}}, err
}

func (s *Server) waitlistPage(p *pageRequest) error {
	if p.FormValue(waitlistLinkField) != "" {
		return s.confirmWaitlistPage(p)
	}
	v := page.WaitlistView{Frame: p.frame, Event: p.eventHead(), Sale: p.sale(), Tiers: p.tiers(),
		Sections: p.sections(), PerHold: p.seatsPerHold(),
		Request: seatRequest(p.request), NeedsMail: s.canMailTickets()}
	if p.view.Queue != nil {
		v.Length = int(p.view.Queue.Waitlisted)
	}
	entry, err := p.waitlistVisitor()
	v.Joinable = v.Sale.State != holdfast.SaleClosed && (v.NeedsMail || entry.tokenText != "")
	if err == nil && !p.isFirstVisit {
		if record, err := queue.ReadVisitor(p.Context(), s.cfg.Client, p.event.Ref, entry.token.Key.Buyer()); err == nil {
			v.Joined, v.Ahead, v.AheadKnown = record.Waitlisted, int(record.WaitlistRank), record.Waitlisted
			if len(record.Holds) > 0 && (record.State == holdfast.EntryOffered || record.Holds[0].IsMailedOffer()) {
				if h, ok := p.openHold(); ok {
					v.Offer = p.holdView(h)
				}
			}
		}
	}
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.Waitlist(w, v) })
}

func (s *Server) waitlistForm(p *pageRequest) error {
	if p.PostFormValue(waitlistLinkField) != "" {
		return s.confirmWaitlistForm(p)
	}
	var response waitlistResponse
	entry, err := p.waitlistVisitor()
	if err != nil {
		return p.redirectError(err, "/queue") // the visitor must sign in first, which the queue page offers
	}
	if p.PostFormValue("action") == "leave" {
		err = s.removeFromWaitlist(p.request, &entry)
	} else {
		best := readBestSeatsForm(p.request)
		response, err = s.addToWaitlist(p.request, &entry, joinWaitlistRequest{Count: best.Count, Tier: best.Tier,
			Section: best.Section, Mail: p.PostFormValue("mail")})
	}
	switch {
	case errors.Is(err, holdfast.SessionRequired):
		return p.redirectError(errTokenMissing, "/queue")
	case err != nil:
		return p.redirectError(err, "/waitlist")
	case response.ConfirmationSent:
		s.setNotice(p.w, page.NoticeInfo,
			p.locale.Text("We have sent you a link. Open it within one hour to get offers by email."))
	}
	return p.redirect("/waitlist")
}

// OfferPath returns the URL path of the link in an email that offers seats to a waitlisted visitor. Anyone with the
// link can buy these seats. event must have both its name and its id set.
func (s *Secrets) OfferPath(event holdfast.EventRef, offer holdfast.HoldID) string {
	token := s.keys(forOrderLinks, event.ID).Append(offer[:], []byte("offer link"), offer[:])
	return "/e/" + url.PathEscape(event.Name) + "/offer?t=" + b64.EncodeToString(token)
}

// offerPage serves the link in a waitlist offer email. It shows a confirmation button instead of accepting the offer at
// once, because mail scanners open links automatically.
func (s *Server) offerPage(p *pageRequest) error {
	v := page.ConfirmView{
		Frame:   p.frame,
		Title:   p.locale.Text("Tickets are available for you"),
		Message: p.eventHead().Title,
		Button:  p.locale.Text("Show my offer"),
		Action:  p.URL.EscapedPath(),
		Fields: []page.Field{{Name: "t",
			Value: p.FormValue("t")}},
	}
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.Confirm(w, v) })
}

// offerForm accepts an emailed waitlist offer by transferring the held seats to the visitor who submits the form. The
// emailed link deliberately does not act as a sign-in. If it did, a recipient who forwarded the link to a friend could
// later see the friend's order.
func (s *Server) offerForm(p *pageRequest) error {
	raw, err := b64.DecodeString(p.PostFormValue("t"))
	id, valid := s.cfg.Secret.keys(forOrderLinks, p.event.Ref.ID).Cut(raw, "offer link")
	if err != nil || !valid || len(id) != len(holdfast.HoldID{}) {
		return apierror.NotFound("offer")
	}
	ref, err := s.holdRef(p.request, holdfast.HoldID(id))
	if err != nil {
		return p.redirectError(err, "/queue")
	}
	if _, err := conn.Of(s.cfg.Client).Submit(p.Context(), ref.Event, &command.ClaimOffer{Hold: ref.Hold, Buyer: ref.Buyer}); err != nil {
		return p.redirectError(err, "/waitlist")
	}
	s.setCookie(p.w, cookieHold, ref.Hold.String(), visitorLife)
	return p.redirect("/waitlist")
}

// buyerRef returns the reference for a request that the entry's visitor makes about no hold in particular.
func (entry *queueEntry) buyerRef(r *request) client.HoldRef {
	return client.HoldRef{IdempotencyKey: r.idempotencyKey, Event: r.event.Ref, Buyer: entry.token.Key.Buyer()}
}
