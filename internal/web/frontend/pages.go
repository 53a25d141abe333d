package frontend

import (
	"cmp"
	"html/template"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// page wraps a function that renders an HTML page, so that it can be used as a handler.
func (s *Server) page(next func(*pageRequest) error) handler {
	return func(r *request) error { return next(s.pageRequest(r)) }
}

// form wraps the handler of a submitted HTML form, and checks the form's CSRF token before calling it.
func (s *Server) form(next func(*pageRequest) error) handler {
	return s.page(func(p *pageRequest) error {
		if err := s.checkCSRF(p.request); err != nil {
			return err
		}
		return next(p)
	})
}

// The following functions return parts that several pages have in common.

func (p *pageRequest) eventHead() page.EventHead { return p.headOfTranslated(&p.view.Event.Spec) }

// eventHeadOf is eventHead for any event, which may be of another organization.
func (p *pageRequest) eventHeadOf(spec *eventspec.Spec) page.EventHead {
	return p.headOfTranslated(p.s.brandOf(p.Context(), spec.Organization).Spec(p.locale, spec))
}

func (p *pageRequest) headOfTranslated(spec *eventspec.Spec) page.EventHead {
	head := page.EventHead{
		Name:  spec.Name,
		Title: eventinfo.Title(spec),
		When:  eventinfo.When(spec, p.locale),
		Doors: eventinfo.TimeOfDay(spec.Details.Doors, spec, p.locale),
		Where: eventinfo.Where(spec),
		Zone:  timezone.In(0, spec.TimeZone.Name).Location(),
	}
	if text := spec.Details.Description; text != "" {
		head.About = func() template.HTML { return eventinfo.HTML(text) }
	}
	head.Performers, head.ContactName, head.ContactMail = spec.Details.Performers, spec.Details.Contact.Name, spec.Details.Contact.Mail
	head.Cancelled, head.PostponedFrom = spec.Status == eventspec.StatusCancelled, eventinfo.Date(
		spec.Postponed.FromMs,
		spec,
		p.locale,
	)
	if picture := spec.Details.Picture; picture.Width > 0 {
		head.Picture = &page.Picture{
			URL:    eventinfo.PicturePath(spec),
			Width:  int(picture.Width),
			Height: int(picture.Height),
		}
	}
	return head
}

func saleOf(v *eventcache.View, now time.Time) page.Sale {
	sale := page.Sale{
		State:      v.Sale,
		Leaderless: v.Leaderless,
		OpensMs:    v.Event.Spec.Queue.SaleMs,
		Free:       v.Stock.Free,
		Held:       v.Stock.Held,
		Paying:     v.Stock.Paying,
		Total: totalSeats(
			v.Event.Total,
		),
		Cancelled: v.Event.Spec.Status == eventspec.StatusCancelled,
		Over:      v.Event.Over,
	}
	if sale.MoreMs = holdfast.WallMs(v.Event.MoreTicketsAt); sale.MoreMs != 0 {
		sale.Zone = timezone.In(0, v.Event.Spec.TimeZone.Name).Location()
	}
	if spec := &v.Event.Spec; spec.PhaseAt(now.UnixMilli()) < len(spec.Phases) {
		sale.Presale = spec.Phases[spec.PhaseAt(now.UnixMilli())].Audience != eventspec.ForEveryone
	}
	if sale.OpensMs > 0 && v.Sale == holdfast.SaleDraft {
		sale.OpensInMs = max(0, sale.OpensMs-now.UnixMilli())
	}
	return sale
}

func (p *pageRequest) sale() page.Sale { return saleOf(&p.view, p.s.now()) }

func (p *pageRequest) money(minor int64) holdfast.Money {
	return holdfast.Money{AmountMinor: minor, Currency: p.view.Event.Spec.Currency}
}

// seatsPerHold returns the most tickets that one order can have, by the limits per order and per person.
func (p *pageRequest) seatsPerHold() int {
	rules := p.view.Event.Spec.HoldRules.WithDefaults()
	if rules.SeatsPerBuyer > 0 {
		return min(int(rules.SeatsPerHold), int(rules.SeatsPerBuyer))
	}
	return int(rules.SeatsPerHold)
}

func (p *pageRequest) tiers() []page.Tier {
	spec, zone := &p.view.Event.Spec, p.eventHead().Zone
	tiers := make([]page.Tier, len(spec.Tiers))
	for i, t := range spec.Tiers {
		n := p.view.Tiers[i]
		tiers[i] = page.Tier{
			Index:  holdfast.TierIndex(i),
			Name:   t.Name,
			Price:  p.view.Event.FullPrice(holdfast.TierIndex(i), 0),
			Free:   n.Free,
			Total:  totalSeats(n),
			Zone:   zone,
			Others: p.priceTypes(holdfast.TierIndex(i), nil)[1:],
		}
		if step := p.view.Event.PriceStep(holdfast.TierIndex(i)); step != nil {
			tiers[i].Step, tiers[i].StepUntilMs = step.Name, step.Until.UnixMs
		}
	}
	return slices.DeleteFunc(tiers, func(t page.Tier) bool {
		return spec.Tiers[t.Index].Extra || spec.Tiers[t.Index].Removed
	})
}

// priceTypes returns a tier's price for each price type (such as adult or child), including fees and tax. An event
// without price types yields a single unnamed price. A type that needs an access code is included only if one of the
// held seats already uses it.
func (p *pageRequest) priceTypes(tier holdfast.TierIndex, held []page.Seat) []page.PriceType {
	types := make([]page.PriceType, p.view.Event.Spec.PriceTypes())
	for i := range types {
		kind := holdfast.PriceTypeIndex(i)
		types[i] = page.PriceType{
			Index: kind,
			Name:  p.view.Event.Layout.PriceType(kind),
			Price: p.view.Event.FullPrice(tier, kind),
		}
	}
	return slices.DeleteFunc(types, func(t page.PriceType) bool {
		has := func(s page.Seat) bool { return s.PriceType == t.Name }
		return t.Index > 0 && p.view.Event.Spec.Prices.Types[t.Index].NeedsCode && !slices.ContainsFunc(held, has)
	})
}

func (p *pageRequest) sections() []page.Section {
	spec := &p.view.Event.Spec
	sections := make([]page.Section, len(spec.Sections))
	for i := range spec.Sections {
		sec, n := &spec.Sections[i], p.view.Sections[i]
		low := p.view.Event.FullPrice(sec.Tier.Index(), 0).AmountMinor
		high := low
		add := func(tier holdfast.TierIndex) {
			price := p.view.Event.FullPrice(tier, 0).AmountMinor
			if !spec.Tiers[tier].Removed {
				low, high = min(low, price), max(high, price)
			}
		}
		for _, row := range sec.Rows {
			tier := row.Tier.Or(sec.Tier.Index())
			if len(row.Runs) == 0 {
				add(tier)
			}
			for _, run := range row.Runs {
				add(run.Tier.Or(tier))
			}
		}
		sections[i] = page.Section{
			Index:   holdfast.SectionIndex(i),
			Name:    sec.Name,
			General: sec.General(),
			From:    p.money(low),
			To:      p.money(high),
			Tier:    sec.Tier.Index(),
			Free:    n.Free,
			Total:   totalSeats(n),
		}
	}
	sortNumbered(sections)
	return slices.DeleteFunc(sections, func(s page.Section) bool {
		// Hide the sections that only sell add-ons, such as parking, and those whose seats were all removed.
		return spec.IsExtra(s.Index) || totalSeats(p.view.Event.Sections[s.Index]) == 0
	})
}

// sortNumbered sorts each run of sections whose names are numbers. The plan has the best sections first, but a buyer
// looks for 101 before 104.
func sortNumbered(sections []page.Section) {
	named := func(s page.Section) bool { return strings.Trim(s.Name, "0123456789") != "" }
	for len(sections) > 0 {
		end := slices.IndexFunc(sections, named)
		if end < 0 {
			end = len(sections)
		}
		slices.SortFunc(sections[:end], func(a, b page.Section) int {
			return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), cmp.Compare(a.Name, b.Name))
		})
		sections = sections[min(end+1, len(sections)):]
	}
}

func (p *pageRequest) seat(t holdfast.Ticket) page.Seat {
	seat := describeSeat(p.view.Event, t)
	return page.Seat{Index: t.Seat, Section: seat.Section, Row: seat.Row, Number: seat.Number, Tier: seat.Tier,
		Extra: seat.Extra, PriceType: seat.PriceType, Price: p.money(seat.PriceMinor)}
}

func (p *pageRequest) bill(b ordersummary.Bill) page.Bill {
	out := page.Bill{Total: b.Total, TaxIncluded: p.money(b.TaxIncludedMinor),
		FeeName: p.locale.Text(b.FeeName), FeesIncluded: p.money(b.FeesIncludedMinor)}
	for _, item := range b.LineItems {
		out.LineItems = append(out.LineItems,
			page.LineItem{Text: p.locale.Text(item.Text), Count: item.Count, Amount: p.money(item.AmountMinor)})
	}
	return out
}

func (p *pageRequest) holdView(h holdfast.Hold) *page.Hold {
	v := &page.Hold{ID: h.ID.String(), State: h.State, Total: h.Total(),
		RemainingMs: h.TimeLeft().Milliseconds()}
	for _, t := range ordersummary.InSeatOrder(p.view.Event.Layout, h.Tickets) {
		v.Seats = append(v.Seats, p.seat(t))
	}
	return v
}

// openHold returns the visitor's current, unsold hold for this event. It first tries the hold id in the browser's
// cookie. Then it asks the shard, which also knows holds that the browser has not seen, such as a waitlist offer.
func (p *pageRequest) openHold() (holdfast.Hold, bool) {
	key, err := p.s.queueKey(p.request)
	if err != nil || p.isFirstVisit {
		return holdfast.Hold{}, false
	}
	ifOpen := func(id holdfast.HoldID) (holdfast.Hold, bool) {
		h, err := p.s.checkout.HoldOfBuyer(p.Context(), p.event.Ref, key.Buyer(), id)
		return h, err == nil && h.State != holdfast.HoldSold
	}
	if id, ok := p.lastHold(); ok {
		if h, ok := ifOpen(id); ok {
			return h, true
		}
	}
	var record holdfast.Visitor
	if p.sessionRecord != nil && p.sessionRecord.Buyer == key.Buyer() {
		record = *p.sessionRecord
	} else {
		record, err = queue.ReadVisitor(p.Context(), p.s.cfg.Client, p.event.Ref, key.Buyer(), client.AllowStale())
	}
	if err != nil || len(record.Holds) == 0 {
		return holdfast.Hold{}, false
	}
	h, ok := ifOpen(record.Holds[0])
	if !ok {
		return holdfast.Hold{}, false
	}
	p.s.setCookie(p.w, cookieHold, h.ID.String(), visitorLife)
	return h, true
}

// lastHold returns the hold id from the browser's cookie, if that hold belongs to this event.
func (p *pageRequest) lastHold() (holdfast.HoldID, bool) {
	id, err := holdfast.ParseHoldID(p.cookie(cookieHold))
	return id, err == nil && id.Event() == p.event.Ref.ID
}

// joinFormView returns the form with which the visitor joins the queue.
func (p *pageRequest) joinFormView() page.JoinForm {
	rules, now := p.s.challengeRules(p.request), p.s.now()
	form := page.JoinForm{OpensMs: rules.OpensMs, Zone: p.eventHead().Zone, NeedsCode: p.needsCode()}
	if q := p.view.Queue; q != nil {
		form.Open = q.State != holdfast.QueueUnopened && q.State != holdfast.QueueOver
	}
	if !form.Open && rules.OpensMs > 0 {
		form.OpensInMs = max(0, rules.OpensMs-now.UnixMilli())
	}
	path := "/e/" + url.PathEscape(p.event.Ref.Name)
	signedIn := p.visitor.account.isGoodFor(p.event.Spec())
	switch rules.Identity {
	case eventspec.ByLink:
		form.NeedsMail = !signedIn
	case eventspec.ByAccount:
		form.NeedsAccount, form.SignIn = !signedIn, "/signin/oidc?to="+url.QueryEscape(path+"/queue")
	case eventspec.ByAssertion:
		form.NeedsAccount = !signedIn
	}
	key, err := p.s.queueKey(p.request)
	if err != nil && !p.frame.IsShared() {
		return form
	}
	// An anti-bot challenge is valid for only one visitor. If this page is cached for all visitors, it carries a
	// placeholder, and each browser later fetches its own challenge.
	challenge := p.event.Challenger.Issue(&rules, key, now)
	switch rules.Challenge {
	case eventspec.ChallengeWork:
		form.Challenge = page.Challenge{
			Kind:  "work",
			Value: challenge.Value,
			Bits:  challenge.ZeroBits,
			Other: &page.Link{
				Text: p.locale.Text("wait {time} instead", "time", p.locale.Duration(challenge.DelayMs)),
				URL:  path + "/delay",
			},
		}
	case eventspec.ChallengeCaptcha:
		form.Challenge = page.Challenge{Kind: "captcha", Script: challenge.ScriptURL, SiteKey: challenge.SiteKey}
		if p.s.cfg.Captcha != nil {
			form.Challenge.Class = p.s.cfg.Captcha.CSSClass
		}
		if u, err := url.Parse(challenge.ScriptURL); err == nil && u.Host != "" {
			p.policy.Captcha = []string{u.Scheme + "://" + u.Host}
		}
	}
	return form
}

// phases returns the sale's current phase and all later ones.
func (p *pageRequest) phases() (phases []page.Phase) {
	spec, now, zone := &p.view.Event.Spec, p.s.now().UnixMilli(), p.eventHead().Zone
	for i := spec.PhaseAt(now); i < len(spec.Phases); i++ {
		phase := &spec.Phases[i]
		phases = append(
			phases,
			page.Phase{
				Name:       phase.Name,
				OpensMs:    phase.Opens.UnixMs,
				ClosesMs:   spec.PhaseEndMs(i),
				Open:       phase.Opens.UnixMs <= now,
				Zone:       zone,
				ForCodes:   phase.Audience == eventspec.ForCodes,
				ForInvited: phase.Audience == eventspec.ForAddresses,
			},
		)
	}
	return phases
}

func totalSeats(n holdfast.Counts) int { return n.Free + n.Held + n.Paying + n.Sold + n.Blocked }
