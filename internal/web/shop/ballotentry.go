package shop

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// This file has a visitor's entry in a ballot: making it, changing it, withdrawing it, and taking its offer. Each of these
// does no harm if it is repeated, so none uses the request's Idempotency-Key.

// EnterBallotRequest enters a ballot, or replaces the wish and the code of the visitor's entry.
type EnterBallotRequest struct {
	Wish seatwish.Wish `json:"wish"`
	Code string        `json:"code,omitempty"` // access code; a change needs it again
	// A new entry needs the answer to the event's challenge, if it has one.
	queue.ChallengeAnswer
}

// BallotEntryResponse is the visitor's entry in a ballot.
type BallotEntryResponse struct {
	State string `json:"state" jsonschema_extras:"enumOf=BallotEntryState"`
	// With the numbers that the sections have in the event that is asked. It omits sections that this event lacks.
	Wish seatwish.Wish `json:"wish"`
	// One line of JSON, with which `holdfast ballot verify` finds the entry in the record.
	Receipt  string               `json:"receipt"`
	Position int                  `json:"position,omitempty"` // in the order of the draw, from 1
	Offer    *ballotOfferResponse `json:"offer,omitempty"`    // absent until seats were offered
	// Why the entry can get no tickets, however many are available: event_closed, code_invalid, buyer_over_limit, buyer_banned or wish_unmet.
	// Usually absent.
	Obstacle string         `json:"obstacle,omitempty"`
	Ballot   BallotResponse `json:"ballot"`
}

type ballotOfferResponse struct {
	Event      string `json:"event"`                 // the name of the date
	Won        bool   `json:"won"`                   // the seats are those of the draw, and not returned ones
	DeadlineMs int64  `json:"deadline_ms,omitempty"` // while the entry's state is offered
}

const (
	// ballotEntriesPerHour limits the new entries of one IP address. A mobile network has thousands of people behind one.
	ballotEntriesPerHour = 1200
	// One entrant may enter or change entryChangesBurst times at once, and then once in each entryChangeInterval.
	// Each new entry stores a key on the nodes.
	entryChangesBurst   = 10
	entryChangeInterval = time.Minute
)

// An entrant is a signed-in visitor, with what the shard knows about them in one ballot. Entry is nil if they have none.
type entrant struct {
	holdfast.BallotStatus
	buyer holdfast.BuyerID
	phase *eventspec.Phase
	dates ballotDates
}

// readEntrant identifies the visitor, and reads their entry in the ballot that the request is for.
func (s *Service) readEntrant(r *server.Request) (*entrant, error) {
	phase, err := ballotPhase(r)
	if err != nil {
		return nil, err
	}
	key, err := s.cfg.SignIn.EntrantKey(r)
	if err != nil {
		return nil, err
	}
	e := &entrant{buyer: key.Buyer(), phase: phase}
	if err := s.reloadEntrant(r, e); err != nil {
		return nil, err
	}
	return e, nil
}

func (s *Service) reloadEntrant(r *server.Request, e *entrant) (err error) {
	request := query.BallotEntryRequest{Phase: e.phase.Name, Buyer: e.buyer}
	if e.BallotStatus, err = conn.Ask(r.Context(), s.cfg.Client, r.Event.Ref, query.BallotEntry, request); err != nil {
		return err
	}
	e.dates, err = s.datesOf(r.Context(), &e.Ballot)
	return err
}

// isOfUsualBallot reports whether a command for the request's event would reach this entrant's ballot.
func (e *entrant) isOfUsualBallot(r *server.Request) bool {
	usual := usualBallot(r)
	return usual != nil && usual.Name == e.phase.Name
}

func (s *Service) getBallotEntry(r *server.Request) error {
	e, err := s.readEntrant(r)
	if err != nil {
		return err
	}
	return s.writeBallotEntry(r, e)
}

var errNoEntry = apierror.NotFound("entry of yours in this ballot")

func (s *Service) writeBallotEntry(r *server.Request, e *entrant) error {
	entry := e.Entry
	if entry == nil {
		return errNoEntry
	}
	ballot, err := s.newBallotResponse(r.Context(), &e.Ballot)
	if err != nil {
		return err
	}
	response := BallotEntryResponse{
		State:    entry.State.String(),
		Wish:     seatwish.FromBallot(&entry.Wish, r.Event.Spec(), e.dates.refs()),
		Receipt:  entry.Receipt,
		Position: entry.Position,
		Ballot:   ballot,
	}
	if entry.Obstacle != 0 {
		response.Obstacle = entry.Obstacle.String()
	}
	if !entry.Offer.IsZero() {
		response.Offer = &ballotOfferResponse{entry.Date.Name, entry.Won, holdfast.WallMs(entry.OfferEnds)}
	}
	return r.JSON(http.StatusOK, response)
}

func (s *Service) putBallotEntry(r *server.Request) error {
	e, err := s.readEntrant(r)
	if err != nil {
		return err
	}
	var body EnterBallotRequest
	if err := r.ReadJSON(&body); err != nil {
		return err
	}
	if _, err := s.enterBallot(r, e, &body); err != nil {
		return err
	}
	return s.writeBallotEntry(r, e)
}

// enterBallot makes or changes an entry, updates e, and reports whether it has emailed the receipt.
func (s *Service) enterBallot(r *server.Request, e *entrant, body *EnterBallotRequest) (emailed bool, err error) {
	if e.Ballot.State != holdfast.BallotOpen { // the shard would say so only after the address is stored
		return false, &holdfast.Refusal{Outcome: holdfast.BallotNotOpen}
	}
	enter := command.EnterBallot{Buyer: e.buyer}
	if enter.Wish, err = body.Wish.ForBallot(r.Event.Spec(), e.dates.refs()); err != nil {
		return false, err
	}
	if err := s.limitEntryChanges(r, e); err != nil {
		return false, err
	}
	code := cmp.Or(body.Code, codecheck.StoredCode(r))
	if enter.Code, err = s.cfg.Codes.AccessCode(r, code); err != nil {
		return false, err
	}
	receiptBefore := ""
	if e.Entry != nil {
		receiptBefore = e.Entry.Receipt
	} else if err := s.addEntrantAddress(r, &enter, body); err != nil {
		return false, err
	}
	err = s.cfg.Codes.UseCode(r, code, codecheck.WrongCode, func() error {
		return conn.Of(s.cfg.Client).Send(r.Context(), r.Event.Ref, &enter)
	})
	if err != nil {
		return false, err
	}
	if e.phase.Audience == eventspec.ForCodes {
		s.cfg.Codes.SetCodeCookie(r, code)
	}
	if err := s.reloadEntrant(r, e); err != nil { // the entry is made, so the error must not say that nothing was changed
		return false, &holdfast.Error{Kind: holdfast.Unknown, Message: "the entry cannot be read", Err: err}
	}
	return e.Entry != nil && e.Entry.Receipt != receiptBefore && s.emailReceipt(r, e), nil
}

func (s *Service) limitEntryChanges(r *server.Request, e *entrant) error {
	if wait, ok := s.entryChanges.Take(e.buyer); !ok {
		return r.LimitExceeded(wait, "too_many_entry_changes", "the entry was changed too often; nothing was changed")
	}
	return nil
}

var errNoVault = apierror.New(http.StatusConflict, "ballot_needs_storage",
	"this frontend stores no personal data, so it cannot take entries; you were not entered")

// addEntrantAddress adds to the command what a new entry needs: its id, its traits, and the entrant's encrypted address.
func (s *Service) addEntrantAddress(r *server.Request, enter *command.EnterBallot, body *EnterBallotRequest) (err error) {
	if s.cfg.Persons == nil {
		return errNoVault
	}
	address, isVerified := s.cfg.SignIn.VerifiedAddress(r)
	if !isVerified {
		return signin.ErrEntrantUnknown
	}
	// Check the audience first, so that a refused visitor leaves no key on the nodes.
	if err := s.cfg.Codes.CheckAudience(r, body.Code); err != nil {
		return err
	}
	if err := s.cfg.Bots.Check(r, "ballot "+enter.Buyer.String(), &body.ChallengeAnswer); err != nil {
		return err
	}
	if wait, ok := s.ballotEntries.Take(r.Address); !ok {
		return r.LimitExceeded(wait, "too_many_entries", "too many entries from your network; you were not entered")
	}
	var random [6]byte
	_, _ = rand.Read(random[:]) // crypto/rand does not fail
	enter.Entry = holdfast.NewBallotEntryID(r.Event.Ref.ID, s.cfg.Now(), random)
	enter.Traits = s.cfg.Traits.Of(r.Event.FirstDate(), r.Address, address, "")
	enter.EmailHash = s.cfg.Persons.EmailHash(r.Event.Spec().Organization, address)
	to := person.Person{Email: address, Language: r.Language().Tag, Campaign: r.Campaign()}
	enter.Person, err = s.cfg.Persons.Encrypt(r.Context(), r.Event.Ref.ID, enter.Entry, to)
	return err
}

func (s *Service) deleteBallotEntry(r *server.Request) error {
	e, err := s.readEntrant(r)
	if err != nil {
		return err
	}
	if err := s.leaveBallot(r, e); err != nil {
		return err
	}
	return r.NoContent()
}

// leaveBallot withdraws the entrant's entry, if they have one.
func (s *Service) leaveBallot(r *server.Request, e *entrant) error {
	switch {
	case e.Entry == nil:
		return nil
	case !e.isOfUsualBallot(r):
		return &holdfast.Refusal{Outcome: holdfast.BallotNotOpen}
	}
	return conn.Of(s.cfg.Client).Send(r.Context(), r.Event.Ref, &command.LeaveBallot{Buyer: e.buyer})
}

func (s *Service) takeBallotOffer(r *server.Request) error {
	e, err := s.readEntrant(r)
	if err != nil {
		return err
	}
	r.EnsureSecret()
	ref, err := s.claimBallotOffer(r, e)
	if err != nil {
		return err
	}
	return s.getHold(r, ref)
}

var errNoOffer = apierror.New(http.StatusConflict, "no_ballot_offer",
	"no seats are held for your entry; read the entry to see why")

// claimBallotOffer makes the visitor the buyer of the seats that their entry was offered, as the emailed link would. If the
// event requires no identity, the entry is the address's, but a hold is a browser's. r.Event becomes the date of the seats.
func (s *Service) claimBallotOffer(r *server.Request, e *entrant) (client.HoldRef, error) {
	if e.Entry == nil || e.Entry.State != holdfast.BallotOffered {
		return client.HoldRef{}, errNoOffer
	}
	date, err := s.cfg.Events.Get(r.Context(), e.Entry.Date.ID.String())
	if err != nil {
		return client.HoldRef{}, err
	}
	r.Event = date
	return s.claimOffer(r, e.Entry.Offer)
}
