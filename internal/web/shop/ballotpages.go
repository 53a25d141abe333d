package shop

import (
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/botcheck"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file serves the page on which visitors enter a ballot, and see their result.

func (s *Service) ballotPage(p *server.PageRequest) error {
	if _, err := s.cfg.SignIn.EntrantKey(p.Request); err == nil {
		e, err := s.readEntrant(p.Request)
		if err != nil {
			return err
		}
		return s.writeBallot(p, e, nil)
	}
	phase, err := ballotPhase(p.Request)
	if err != nil {
		return err
	}
	unknown := &entrant{phase: phase}
	if unknown.Ballot, err = s.publicBallot(p.Request, phase); err != nil {
		return err
	}
	return s.writeBallot(p, unknown, nil)
}

// writeBallot renders the page. e has no buyer if the visitor is not signed in. refused is what they have just sent in vain,
// or nil.
func (s *Service) writeBallot(p *server.PageRequest, e *entrant, refused *EnterBallotRequest) error {
	if other := s.dateInsteadOfCancelled(p, &e.Ballot); other != "" {
		return p.SeeOther("/e/" + url.PathEscape(other) + "/ballot" + phaseQuery(p.Request, e.phase))
	}
	v := ballotView(p, e)
	v.Entrant = s.entrantView(p, e, v.Path)
	if e.Entry != nil {
		if err := s.addEntry(p, e, &v); err != nil {
			return err
		}
	}
	if v.State == holdfast.BallotOpen && v.Entrant.Known && !v.Entrant.Unavailable {
		v.Form = entryFormView(p, e, refused)
	}
	if v.Entrant.ByEmail || v.Form != nil && e.Entry == nil {
		v.Challenge = s.cfg.Bots.View(p)
	}
	if refused == nil { // a reload would send the form again
		v.Refresh = refreshSeconds(&v, p.Now())
	}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Ballot(w, v) })
}

// dateInsteadOfCancelled returns the name of a date on which the ballot goes on, if the request's is cancelled. Otherwise "".
func (s *Service) dateInsteadOfCancelled(p *server.PageRequest, b *holdfast.Ballot) string {
	goesOn := func(date *eventcache.Event) bool { return date.Spec().Status != eventspec.StatusCancelled }
	if goesOn(p.Event) {
		return ""
	}
	dates, _ := s.datesOf(p.Context(), b) // without them, the page of the cancelled date is shown
	if i := slices.IndexFunc(dates, goesOn); i >= 0 {
		return dates[i].Ref.Name
	}
	return ""
}

// ballotView returns what is the same for all visitors.
func ballotView(p *server.PageRequest, e *entrant) page.BallotView {
	b := &e.Ballot
	path := "/e/" + url.PathEscape(p.Event.Ref.Name) + "/ballot"
	record := url.Values{"phase": {e.phase.Name}, "digest": {digestOf(b)}}
	head := present.EventHead(p)
	if len(b.Dates) > 1 { // the ballot is the show's, and the entry names its dates
		head.When = ""
		head.Where = ""
		head.Address = ""
		head.PostponedFrom = ""
	}
	return page.BallotView{
		Frame:       p.Frame,
		Event:       head,
		Sale:        present.CurrentSale(p),
		Path:        path + phaseQuery(p.Request, e.phase),
		ReceiptURL:  path + "/receipt.json" + phaseQuery(p.Request, e.phase),
		State:       b.State,
		Ended:       b.Ended,
		OpensMs:     holdfast.WallMs(b.OpensAt),
		ClosesMs:    holdfast.WallMs(b.ClosesAt),
		DrawMs:      holdfast.WallMs(b.DrawAt),
		IsDue:       !b.DrawAt.IsZero() && !p.Now().Before(b.DrawAt),
		PayWithin:   p.Locale.Duration(int64(e.phase.Ballot.PayWithin())),
		Entries:     b.Entries,
		Winners:     b.Winners,
		Banned:      b.Banned,
		AbandonedMs: holdfast.WallMs(b.AbandonedAt),
		Seats:       b.Seats,
		Digest:      digestOf(b),
		RecordURL:   "/api/v1/events/" + url.PathEscape(p.Event.Ref.Name) + "/ballot/record?" + record.Encode(),
		Beacon:      present.Beacon(p, &b.Beacon, b.Round),
	}
}

// phaseQuery returns the query string that selects a phase's ballot. It is empty for the usual one.
func phaseQuery(r *server.Request, phase *eventspec.Phase) string {
	if usual := usualBallot(r); usual != nil && usual.Name == phase.Name {
		return ""
	}
	return "?phase=" + url.QueryEscape(phase.Name)
}

func (s *Service) entrantView(p *server.PageRequest, e *entrant, path string) page.Entrant {
	identity := p.Event.Spec().Queue.Identity
	v := page.Entrant{
		Known:   e.buyer != holdfast.BuyerID{},
		ByEmail: identity == eventspec.Anonymous || identity == eventspec.ByLink,
	}
	if identity == eventspec.ByAccount {
		v.SignIn = "/signin/oidc?to=" + url.QueryEscape(path)
	}
	if v.Known {
		address, _ := s.cfg.SignIn.VerifiedAddress(p.Request)
		v.Email = address.String()
	}
	if v.Known && v.Email == "" && e.Entry == nil && e.Ballot.State == holdfast.BallotOpen { // an account without an address
		v.Known = false
		v.ByEmail = true
	}
	v.Unavailable = s.cfg.Persons == nil || v.ByEmail && !s.cfg.Mailer.CanSend()
	v.Confirmation = s.cfg.SignIn.ConfirmationView(p, path)
	return v
}

// addEntry adds the visitor's entry to the page, with the seats that it is offered.
func (s *Service) addEntry(p *server.PageRequest, e *entrant, v *page.BallotView) error {
	entry := e.Entry
	isWaiting := entry.State == holdfast.BallotEntered || entry.State == holdfast.BallotWaiting
	v.Entry = &page.BallotEntry{
		State:    entry.State,
		Wish:     describeWish(p.Request, &entry.Wish, e.dates),
		Position: entry.Position,
		Won:      entry.Won,
		Obstacle: obstacleText(p.Locale, entry),

		OfferCancelled: entry.OfferCancelled,
		MayLeave:       isWaiting && !e.Ballot.Ended && e.Ballot.State != holdfast.BallotAbandoned && e.isOfUsualBallot(p.Request),
	}
	if entry.State != holdfast.BallotOffered && entry.State != holdfast.BallotBought {
		return nil
	}
	date, err := s.cfg.Events.Get(p.Context(), entry.Date.ID.String())
	if err != nil {
		return err
	}
	onDate := p.OnDate(date)
	v.Event = present.EventHead(onDate)
	if entry.State == holdfast.BallotBought {
		return nil
	}
	hold, err := s.cfg.Client.GetHold(p.Context(), date.Ref, entry.Offer)
	if status, _ := server.HTTPError(err); status == http.StatusGone || status == http.StatusNotFound {
		return nil // it has ended since the entry was read
	}
	if err != nil {
		return err
	}
	v.Entry.Offer = present.Hold(onDate, hold)
	return nil
}

// obstacleText says why an entry can get no tickets, or returns "".
func obstacleText(tr *locale.Locale, entry *holdfast.BallotEntry) string {
	switch {
	case entry.Obstacle == 0:
		return ""
	case entry.Obstacle == holdfast.BuyerBanned:
		return tr.Text("The organizer has excluded your entry. If that is a mistake, please contact the organizer.")
	case !entry.Offer.IsZero():
		return tr.Text("Your event date was cancelled.")
	case entry.Obstacle == holdfast.EventClosed:
		return tr.Text("Your entry is not eligible for tickets: all the dates you chose are cancelled, or no longer on sale.")
	case entry.Obstacle == holdfast.WishUnmet:
		return tr.Text("Your entry is not eligible for tickets: all seats you chose cost more than your maximum price, or no row has that many together.")
	case entry.Obstacle == holdfast.CodeInvalid:
		return tr.Text("Your entry is not eligible for tickets: its access code or invitation is no longer valid.")
	}
	return tr.Text("Your entry is not eligible for tickets: it exceeds your current ticket limit.")
}

// entryFormView returns the form, with the values that were refused, or else those of the entry.
func entryFormView(p *server.PageRequest, e *entrant, refused *EnterBallotRequest) *page.BallotForm {
	form := &page.BallotForm{
		NeedsCode:   e.phase.Audience == eventspec.ForCodes,
		AcceptsCode: e.phase.Audience == eventspec.ForEveryone && acceptsCode(p.Event.Spec()),
		Code:        codecheck.StoredCode(p.Request),
	}
	switch {
	case refused != nil:
		form.Wish = present.WishForm(p, e.dates, &refused.Wish)
		form.Code = refused.Code
		form.Refused = true
	case e.Entry != nil:
		form.Wish = present.WishForm(p, e.dates, new(seatwish.FromBallot(&e.Entry.Wish, p.Event.Spec(), e.dates.refs())))
	default:
		form.Wish = present.WishForm(p, e.dates, nil)
		form.Wish.PreferredDates[0] = p.Event.Ref.Name
		form.Wish.OrAnyDate = form.Wish.OrAnyDate && len(form.Wish.Dates) > 1
	}
	return form
}

// refreshWaitMax is the longest time for which a page waits to reload.
const refreshWaitMax = time.Hour

// refreshSeconds returns when the page may have news, or 0 for never. A page on which the visitor has yet to fill in a form
// does not reload.
func refreshSeconds(v *page.BallotView, now time.Time) int {
	var atMs int64
	switch screen := v.Screen(); {
	case screen == "upcoming":
		atMs = v.OpensMs
	case screen == "entered":
		atMs = v.ClosesMs
	case screen == "drawing" && !v.AsksWho():
		atMs = v.DrawMs
	default:
		return 0
	}
	wait := max(time.UnixMilli(atMs).Sub(now), 0)
	if wait > refreshWaitMax {
		return 0
	}
	return int(wait.Seconds()) + 1 + v.SpreadSeconds()
}

// ballotForm handles all forms of the page.
func (s *Service) ballotForm(p *server.PageRequest) error {
	phase, err := ballotPhase(p.Request)
	if err != nil {
		return err
	}
	back := "/e/" + url.PathEscape(p.Event.Ref.Name) + "/ballot" + phaseQuery(p.Request, phase)
	if err := s.answerBallotForm(p, back); err != nil {
		p.SetErrorNotice(err)
		return p.SeeOther(back)
	}
	return nil
}

// answerBallotForm writes a response, or returns an error. back is the URL of the page.
func (s *Service) answerBallotForm(p *server.PageRequest, back string) error {
	action := p.PostFormValue("action")
	if action == "link" { // it begins a sign-in: see server.Join
		if err := p.Demote(); err != nil {
			return err
		}
		return s.cfg.SignIn.SendConfirmation(p.Request, back)
	}
	e, err := s.readEntrant(p.Request)
	if err != nil {
		return err
	}
	switch action {
	case "buy":
		if _, err := s.claimBallotOffer(p.Request, e); err != nil {
			return err
		}
		return p.Redirect("/checkout")
	case "decline":
		ref, err := s.claimBallotOffer(p.Request, e)
		if err != nil {
			return err
		}
		if err := s.release(p.Context(), ref); err != nil {
			return err
		}
		p.SetNotice(page.NoticeSuccess, p.Locale.Text("Your seats were released. Nothing was charged."))
	case "leave":
		if err := s.leaveBallot(p.Request, e); err != nil {
			return err
		}
		p.SetNotice(page.NoticeSuccess, p.Locale.Text("Your entry was withdrawn."))
	default:
		return s.entryForm(p, e, back)
	}
	return p.SeeOther(back)
}

// entryForm makes or changes the entry. If that is refused, it shows the form again as the visitor has filled it in.
func (s *Service) entryForm(p *server.PageRequest, e *entrant, back string) error {
	body := EnterBallotRequest{
		Wish:            seatwish.FromForm(p.PostForm, p.Event.Spec()),
		Code:            p.PostFormValue("code"),
		ChallengeAnswer: *botcheck.FormAnswer(p.Request),
	}
	emailed, err := s.enterBallot(p.Request, e, &body)
	switch {
	case err != nil && e.Ballot.State == holdfast.BallotOpen:
		p.Frame.Notice = &page.Notice{Kind: page.NoticeRefusal, Text: p.ErrorText(err)}
		return s.writeBallot(p, e, &body)
	case err != nil:
		return err
	case emailed:
		p.SetNotice(page.NoticeSuccess, p.Locale.Text("Your entry is saved. We have emailed you a receipt."))
	default:
		p.SetNotice(page.NoticeSuccess, p.Locale.Text("Your entry is saved. You can download your receipt below."))
	}
	return p.SeeOther(back)
}

// ballotResults returns a link to each ballot that has closed, apart from the one to which the event's page leads anyway.
func ballotResults(p *server.PageRequest, sale page.Sale) (links []page.Link) {
	spec := p.Event.Spec()
	now := p.Now().UnixMilli()
	for i := range spec.Phases {
		phase := &spec.Phases[i]
		isShown := sale.Ballot != nil && i == spec.PhaseAt(now)
		if phase.IsBallot() && phase.Ballot.Closes.UnixMs <= now && !isShown {
			address := "/e/" + url.PathEscape(p.Event.Ref.Name) + "/ballot" + phaseQuery(p.Request, phase)
			links = append(links, page.Link{Text: p.Brand.Text(p.Locale, phase.Name), URL: address})
		}
	}
	return links
}
