package shop

import (
	"cmp"
	"crypto/rand"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/botcheck"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// JoinWaitlistRequest describes the seats that a visitor wants to be offered when other buyers return theirs.
type JoinWaitlistRequest struct {
	seatwish.Wish      // without dates
	Section       *int `json:"section,omitempty"`    // as in a hold: it comes first in sections
	Accessible    bool `json:"accessible,omitempty"` // as in a hold: at least one of the tickets is a wheelchair space
	// Email is the address to which offers are sent. It is required for visitors without a queue entry, and on
	// a date that uses the waiting room of another. It counts only after its owner has opened the link that is emailed
	// to it, unless the visitor is signed in with it.
	Email string `json:"email,omitempty"`
	// The answer to the event's challenge is needed without a queue token, and for an address that is not confirmed.
	queue.ChallengeAnswer
}

type WaitlistResponse struct {
	Joined bool   `json:"joined"`
	Rank   uint32 `json:"rank"`            // people ahead on the list
	Token  string `json:"token,omitempty"` // new queue token; the visitor polls with it to learn of an offer
	// A link was emailed. Until it is opened, no offers are emailed, and a visitor without a queue entry has not joined.
	ConfirmationSent bool `json:"confirmation_sent,omitempty"`
}

// waitlistJoinsPerMinute bounds how many email addresses one IP address can add to waitlists.
const waitlistJoinsPerMinute = 10

// waitlistPageVisitor identifies the sender of a waitlist API request, normally by their queue token. A visitor who
// never joined the queue has no token. In that case the result's token is empty except for Key, which is derived from
// the visitor's identity.
func (s *Service) waitlistVisitor(r *server.Request) (queuehttp.Entry, error) {
	if r.Event.Room() != r.Event { // a date that uses another's queue makes its offers only by email
		key, err := s.cfg.Queue.BuyerKey(r)
		return queuehttp.Entry{Token: queue.Token{Key: key}}, err
	}
	entry, err := s.cfg.Queue.OwnEntry(r)
	if errors.Is(err, signin.ErrTokenMissing) && entry.TokenText == "" {
		entry.Token.Key, err = s.cfg.SignIn.QueueKey(r)
	}
	return entry, err
}

func (s *Service) joinWaitlist(r *server.Request) error {
	ensureAnonymousBuyer(r)
	entry, err := s.waitlistVisitor(r)
	var body JoinWaitlistRequest
	if err == nil {
		err = r.ReadJSON(&body)
	}
	if err != nil {
		return err
	}
	if body.Section != nil {
		body.Sections = slices.Insert(body.Sections, 0, *body.Section)
	}
	if body.Accessible {
		body.Wheelchairs = cmp.Or(body.Wheelchairs, 1)
	}
	response, err := s.addToWaitlist(r, &entry, body)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, response)
}

func (s *Service) addToWaitlist(r *server.Request, entry *queuehttp.Entry,
	body JoinWaitlistRequest) (response WaitlistResponse, err error) {
	if present.CurrentBallot(r.Event.Spec(), r.Now()) != nil { // the shard would say so only after the email
		return response, &holdfast.Refusal{Outcome: holdfast.BallotOnly}
	}
	hasToken := entry.TokenText != ""
	if hasToken {
		if err := s.cfg.Queue.VerifyToken(r, entry); err != nil {
			return response, err
		}
	}
	if err := checkWaitlistWish(r.Event.Spec(), &body.Wish); err != nil {
		return response, err
	}
	wish := waitlistWish{Key: entry.Token.Key[:], Token: entry.TokenText, Wish: body.Wish, Address: r.Address}
	if !hasToken || body.Email != "" {
		if !s.canEmailOffers() {
			return response, signin.ErrTokenMissing
		}
		if body.Email == "" {
			return response, apierror.Invalid("email", "give an email address: your offer is sent by email")
		}
		if wish.Email, err = email.ParseRecipient(body.Email); err != nil {
			return response, err
		}
		wish.Language = r.Language().Tag
	}
	// An emailed offer holds seats for hours, so a made-up address must not get one.
	verified, _ := s.cfg.SignIn.VerifiedAddress(r)
	now := wish
	confirm := !wish.Email.IsZero() && wish.Email != verified
	if !hasToken || confirm {
		action := "waitlist " + entry.Token.Key.Buyer().String() + wish.Email.String()
		if err := s.cfg.Bots.Check(r, action, &body.ChallengeAnswer); err != nil {
			return response, err
		}
	}
	if confirm {
		if r.Event.Summary(s.cfg.Now()).Sale == holdfast.SaleClosed { // the shard would say so only after the email
			return response, &holdfast.Refusal{Outcome: holdfast.EventClosed}
		}
		if err := s.cfg.Mailer.LimitLinks(r, mailer.Waitlist, wish.Email); err != nil {
			return response, err
		}
		now.Email = email.Address{}
	}
	if hasToken || !confirm {
		if err := s.submitWish(r, entry, now); err != nil {
			return response, err
		}
	}
	response.ConfirmationSent = confirm
	if confirm {
		if err := s.emailWaitlistLink(r, wish); err != nil {
			return response, err
		}
	}
	if hasToken {
		// Mark the queue token as waitlisted, so that each poll by this visitor checks the shard for offered seats. An
		// admitted visitor needs no mark, because their polls always go to the shard.
		if entry.Token.State != queue.TokenAdmitted {
			entry.Token.State = queue.TokenWaitlisted
		}
		response.Token = s.cfg.Queue.IssueToken(r, entry)
	}
	record, err := queue.ReadVisitor(r.Context(), s.cfg.Client, r.Event.Ref, entry.Token.Key.Buyer())
	// It is not an error if the shard has no record of the visitor. This request may be a retry, and the visitor may
	// have been removed from the waitlist since the first try.
	if errors.Is(err, holdfast.NotFound) {
		err = nil
	}
	response.Joined = record.Waitlisted
	response.Rank = record.WaitlistRank
	return response, err
}

// checkWaitlistWish refuses a wish that the event can never meet. The shard would say so only after the email, and without the
// field.
func checkWaitlistWish(spec *eventspec.Spec, w *seatwish.Wish) error {
	if err := w.ForWaitlist(new(command.JoinWaitlist)); err != nil {
		if invalid, ok := errors.AsType[*holdfast.Error](err); ok {
			invalid.Field = strings.TrimPrefix(invalid.Field, "wish.") // this request is the wish
		}
		return err
	}
	hasNoTickets := func(section int) bool {
		return section >= len(spec.Sections) || spec.IsAddOn(holdfast.SectionIndex(section))
	}
	isNoTicketType := func(q seatwish.TicketQuantity) bool {
		return hasNoTickets(q.Section) || !spec.Sections[q.Section].General()
	}
	switch most := w.Wheelchairs * (1 + eventspec.CompanionsPerSpaceMax); {
	case slices.ContainsFunc(w.Sections, hasNoTickets):
		return apierror.Invalid("sections", "the waitlist is for sections with tickets, not for add-ons")
	case slices.ContainsFunc(w.Tickets, isNoTicketType):
		return apierror.Invalid("tickets", "the waitlist is for ticket types, not for add-ons or numbered seats")
	case w.Wheelchairs > 0 && spec.Accessible.Allocation == holdfast.Public:
		return apierror.Invalid("wheelchairs", "the event has no wheelchair spaces")
	case w.Wheelchairs > 0 && !w.AllowSplit && w.Count > most:
		return apierror.Invalid("count", "at most %d side by side: the wheelchair spaces and their companions", most)
	}
	return nil
}

// submitWish puts the visitor on the waitlist. If the wish has an email address, that must have been confirmed.
func (s *Service) submitWish(r *server.Request, entry *queuehttp.Entry, wish waitlistWish) (err error) {
	join := command.JoinWaitlist{Proof: entry.EntryRef(r).Proof(), WithoutQueueEntry: entry.TokenText == ""}
	if err := wish.Wish.ForWaitlist(&join); err != nil {
		return err
	}
	join.Traits = s.cfg.Traits.Of(r.Event.FirstDate(), wish.Address, wish.Email, "")
	if !wish.Email.IsZero() {
		if wait, ok := s.waitlistJoins.Take(r.Address); !ok {
			return r.LimitExceeded(wait, "too_many_waitlist_joins",
				"too many requests to join the waitlist; nothing was changed: try again in a minute")
		}
		var random [6]byte
		_, _ = rand.Read(random[:]) // crypto/rand does not fail
		join.Offer = holdfast.NewOfferID(r.Event.Ref.ID, s.cfg.Now(), random)
		to := person.Person{Email: wish.Email, Language: wish.Language, Campaign: r.Campaign()}
		if join.Person, err = s.cfg.Persons.Encrypt(r.Context(), r.Event.Ref.ID, join.Offer, to); err != nil {
			return err
		}
	}
	err = queue.JoinWaitlist(r.Context(), s.cfg.Client, entry.BuyerRef(r), &join)
	if errors.Is(err, holdfast.MailboxHasEntry) {
		return errMailboxOnWaitlist
	}
	return err
}

var errMailboxOnWaitlist = apierror.New(http.StatusConflict, holdfast.MailboxHasEntry.String(),
	"this email address, or a variant of it, is already on the waitlist or has an open offer; that stays as it is").
	WithSubcode("mailbox_on_waitlist")

func (s *Service) leaveWaitlist(r *server.Request) error {
	entry, err := s.waitlistVisitor(r)
	if err == nil {
		err = s.removeFromWaitlist(r, &entry)
	}
	if err != nil {
		return err
	}
	return r.NoContent()
}

// removeFromWaitlist takes the visitor off the waitlist.
func (s *Service) removeFromWaitlist(r *server.Request, entry *queuehttp.Entry) error {
	if entry.TokenText != "" {
		if err := s.cfg.Queue.VerifyToken(r, entry); err != nil {
			return err
		}
	}
	ref := entry.BuyerRef(r)
	err := queue.LeaveWaitlist(r.Context(), s.cfg.Client, ref)
	// QueueNotOpen means that the event has neither a queue nor waitlist entries, so there is nothing to leave.
	if errors.Is(err, holdfast.QueueNotOpen) {
		return nil
	}
	return err
}

// waitlistPageVisitor identifies the visitor who requests a waitlist page, normally by their queue token. If the
// visitor never joined the queue, only token.Key is set in the result.
func (s *Service) waitlistPageVisitor(p *server.PageRequest) (queuehttp.Entry, error) {
	if p.Event.Room() == p.Event {
		if entry, ok := s.cfg.Queue.RenewedEntry(p); ok {
			return entry, nil
		}
	}
	key, err := s.cfg.SignIn.QueueKey(p.Request)
	return queuehttp.Entry{Token: queue.Token{Key: key}}, err
}

func (s *Service) waitlistPage(p *server.PageRequest) error {
	if p.FormValue(WaitlistLinkField) != "" {
		return s.confirmWaitlistPage(p)
	}
	v := page.WaitlistView{Frame: p.Frame, Event: present.EventHead(p), Sale: present.CurrentSale(p),
		Wish: waitlistWishForm(p), NeedsEmail: s.canEmailOffers()}
	if p.View.Queue != nil {
		v.Length = int(p.View.Queue.Waitlisted)
	}
	entry, err := s.waitlistPageVisitor(p)
	v.Joinable = v.Sale.State != holdfast.SaleClosed && s.mayJoinWaitlist(p, entry.TokenText != "")
	if err == nil && !p.IsFirstVisit {
		if record, err := queue.ReadVisitor(p.Context(), s.cfg.Client, p.Event.Ref, entry.Token.Key.Buyer()); err == nil {
			v.Joined = record.Waitlisted
			v.Ahead = int(record.WaitlistRank)
			v.AheadKnown = record.Waitlisted
			if len(record.Holds) > 0 && (record.State == holdfast.QueueEntryOffered || record.Holds[0].IsEmailedOffer()) {
				if h, ok := s.OpenHold(p); ok {
					v.Offer = present.Hold(p, h)
					v.Event = present.EventHeadOfHold(p, h)
				}
			}
		}
	}
	if _, record, ok := s.confirmedEntry(p); ok && !v.Joined {
		v.Joined = true
		v.Ahead = int(record.WaitlistRank)
		v.AheadKnown = true
	}
	if v.Sale.Ballot != nil && v.Offer == nil {
		return p.Forward("/ballot")
	}
	if v.Joinable && v.NeedsEmail {
		v.Challenge = s.cfg.Bots.View(p)
		if address, ok := s.cfg.SignIn.ConfirmedAddress(p.Request, p.Event.Spec().Organization); ok {
			v.Email = address.Unicode()
		}
	}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Waitlist(w, v) })
}

// waitlistWishForm fills in the form with what the visitor has asked for on the page that has sent them here.
func waitlistWishForm(p *server.PageRequest) page.WishForm {
	spec := &p.View.Event.Spec
	asked := seatRequest(p.Request)
	wish := seatwish.Wish{Count: min(asked.Count, present.SeatsPerHold(p)), OrAnywhere: true}
	if asked.Accessible {
		wish.Wheelchairs = 1
	}
	if int(asked.Tier) < len(spec.Tiers) {
		wish.PriceMaxMinor = p.View.Event.FullPrice(asked.Tier, 0).AmountMinor
	}
	section := int(asked.Section)
	if section < len(spec.Sections) {
		wish.Sections = []int{section}
		wish.OrAnywhere = false
	} else if sections := present.Sections(p); len(sections) > 0 { // a list of ticket types needs a count for one
		soldOut := slices.IndexFunc(sections, func(s page.Section) bool { return s.Available == 0 })
		section = int(sections[max(soldOut, 0)].Index)
	}
	wish.Tickets = []seatwish.TicketQuantity{{Section: section, Count: wish.Count}}
	return present.WishForm(p, nil, &wish)
}

func (s *Service) waitlistForm(p *server.PageRequest) error {
	if p.PostFormValue(WaitlistLinkField) != "" {
		return s.confirmWaitlistForm(p)
	}
	var response WaitlistResponse
	entry, err := s.waitlistPageVisitor(p)
	leaves := p.PostFormValue("action") == "leave"
	if key, _, ok := s.confirmedEntry(p); ok && leaves && key != entry.Token.Key {
		entry = queuehttp.Entry{Token: queue.Token{Key: key}}
		err = nil
	}
	if err != nil {
		return p.RedirectError(err, "/queue") // the visitor must sign in first, which the queue page offers
	}
	if leaves {
		err = s.removeFromWaitlist(p.Request, &entry)
	} else {
		response, err = s.addToWaitlist(p.Request, &entry, JoinWaitlistRequest{
			Wish: seatwish.FromForm(p.PostForm, p.Event.Spec()), Email: p.PostFormValue("email"),
			ChallengeAnswer: *botcheck.FormAnswer(p.Request)})
	}
	if response.Joined {
		s.rememberWaitlistEntry(p, entry.Token.Key)
	}
	switch {
	case errors.Is(err, holdfast.SessionRequired):
		return p.RedirectError(signin.ErrTokenMissing, "/queue")
	case err != nil:
		return p.RedirectError(err, "/waitlist")
	case response.ConfirmationSent:
		p.SetNotice(page.NoticeInfo,
			p.Locale.Text("We have sent you a link. Open it within one hour to get offers by email."))
	}
	return p.Redirect("/waitlist")
}

// canEmailOffers reports whether visitors can leave an email address, to which offers are then sent.
func (s *Service) canEmailOffers() bool { return s.cfg.Mailer.CanSend() && s.cfg.Persons != nil }

// mayJoinWaitlist reports whether a visitor could learn of an offer: by email, or else on the page of the waiting room.
func (s *Service) mayJoinWaitlist(p *server.PageRequest, hasQueueEntry bool) bool {
	return hasQueueEntry && p.Event.Room() == p.Event || s.canEmailOffers()
}
