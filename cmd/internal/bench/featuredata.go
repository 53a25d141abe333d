package bench

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
	"github.com/holdfast-db/holdfast/internal/simulation/localcluster"
)

// This file makes the events, orders and files that the features of "bench features" need besides the company's.

// For each of these things, the arena has this many seats.
const (
	seatsPerImportedTicket = 4 // also for season tickets
	seatsPerAccessCode     = 4
	seatsPerScan           = 10
	seatsPerVoucher        = 100
)

// featureData has what several features share. The first that needs a thing makes it.
type featureData struct {
	season, renewal string // the names of events
	rights          []string
	seasonHolders   int64    // that were imported
	invoices        []string // the numbers of the arena's open ones
	voucher         organizer.Voucher
	hasCodes        bool
	hasStatement    bool
	hasVenue        bool
	gallerySeats    int
	renewalMinutes  int // by which it was extended
	regularsAsked   int
	pastEventsAsked int
	dashboard       []*browser
}

func (s *stage) ref() organizer.EventRef { return organizer.EventRef{Event: s.arena.Name} }

func (s *stage) action() organizer.EventAction { return organizer.EventAction{Event: s.arena.Name} }

// emptyDate returns the arena's other date.
func (s *stage) emptyDate() organizer.EventAction {
	return organizer.EventAction{Event: s.company.Arena.Dates[1].Name}
}

func orderAction(o organizer.Order) organizer.OrderAction {
	return organizer.OrderAction{Event: o.EventName, Order: o.Order}
}

func orderRef(o organizer.Order) organizer.OrderRef {
	return organizer.OrderRef{Event: o.EventName, Order: o.Order}
}

// inDays returns a time at the venue, for an event file.
func inDays(days int) string { return time.Now().AddDate(0, 0, days).Format(time.DateOnly) + " 19:00" }

func (s *stage) newAddress() string { return s.unique("guest") + "@example.org" }

// gallerySeat returns a seat that no call has had, on any date.
func (s *stage) gallerySeat() string {
	n := s.made.gallerySeats
	s.made.gallerySeats++
	return fmt.Sprintf("%s/%d/%d", company.ArenaGallery, 1+n/company.ArenaGalleryRowSeats, 1+n%company.ArenaGalleryRowSeats)
}

var (
	twoStanding = organizer.Selection{General: 2}
	bestSeat    = organizer.Selection{Best: 1}
)

// sell sells an order of the arena at the box office.
func (s *stage) sell(by string, selection organizer.Selection) organizer.Order {
	return ask(s, organizer.Sell, organizer.SellRequest{EventAction: s.action(), Selection: selection, By: by,
		Name: "Robin Guest", Email: s.newAddress()})
}

func (s *stage) newOrder() organizer.OrderAction { return orderAction(s.sell("cash", twoStanding)) }

// newHold holds standing tickets of the arena.
func (s *stage) newHold() (hold organizer.HoldRef, buyer string) {
	buyer = s.unique("buyer")
	h := ask(s, organizer.CreateHold, organizer.HoldRequest{EventAction: s.action(), Selection: twoStanding, Buyer: buyer})
	return organizer.HoldRef{EventRef: s.ref(), Hold: h.Hold}, buyer
}

// eventFile returns the file of a show in the arena. when has its start or its dates.
func (s *stage) eventFile(name, when string) organizer.EventFile {
	return organizer.EventFile{File: fmt.Sprintf(`name: %s
title: Match %[1]s
venue: {name: Arena, address: Kiel, time_zone: Europe/Berlin}
currency: eur
checkout: {mode: test, account: %s}
transfers: {enabled: true}
resale: {enabled: true}
tiers: [{name: Lower, price: 30}, {name: Upper, price: 20}, {name: Gallery, price: 15}, {name: Standing, price: 10}]
%s
%s`, name, localcluster.ShopAccount, when, s.company.Arena.Sections())}
}

func (s *stage) newEventFile() organizer.EventFile {
	return s.eventFile(s.unique("match"), "starts: "+inDays(40))
}

// newDraft creates an event in the arena.
func (s *stage) newDraft() organizer.EventAction {
	return organizer.EventAction{Event: ask(s, organizer.CreateEvent, s.newEventFile()).Name}
}

func (s *stage) newOpenEvent() organizer.EventAction {
	event := s.newDraft()
	ask(s, organizer.OpenSale, event)
	return event
}

// newSoldEvent creates an event whose tickets were imported, and returns it with that import.
func (s *stage) newSoldEvent() (_ organizer.EventAction, job string) {
	event := s.newOpenEvent()
	return event, s.importFile(event.Event, s.ticketsFile())
}

// importFile imports tickets, and waits until that is done.
func (s *stage) importFile(event string, tickets []byte) (job string) {
	request := organizer.ImportRequest{Data: tickets}
	request.Event = event
	job = ask(s, organizer.ImportTickets, request).Import
	s.awaitImports(event, "done")
	return job
}

// awaitImports waits until the one import of an event has a state.
func (s *stage) awaitImports(event, state string) {
	s.until("an import", func() bool {
		imports := ask(s, organizer.ListImports, organizer.EventRef{Event: event}).Items
		s.want(len(imports) == 1, "%s has %d imports", event, len(imports))
		return s.err != nil || imports[0].State == state
	})
}

// expectEmails notes that the next call emails the holders of each order of an event.
func (s *stage) expectEmails(event string) {
	s.awaitOutbox()
	e, err := s.client.Event(s.ctx, client.Named(event))
	s.fail(err)
	s.emailsDue = s.mail.Received.Load() + int64(e.Orders)
}

// awaitExpectedEmails waits for those emails. The shard adds them to the outbox in steps, so it may be empty in between.
func awaitExpectedEmails(s *stage, _ any) {
	s.until("the holders' emails", func() bool { return s.mail.Received.Load() >= s.emailsDue })
}

// ticketsFile returns another seller's list of tickets for scattered seats of the arena, in orders of irregular sizes.
func (s *stage) ticketsFile() []byte {
	file := bytes.NewBufferString("order,code,name,email,section,row,seat,price\n")
	buyers := s.company.Arena.Dates[0].Orders
	order := 0
	for _, block := range s.company.Arena.Blocks {
		for row, seats := range block.RowSeats {
			for seat := range seats {
				if s.random.IntN(seatsPerImportedTicket) != 0 {
					continue
				}
				if s.random.IntN(5) < 2 {
					order++
				}
				fmt.Fprintf(file, "A%d,T%016X,%s,holder%[1]d@example.com,%[4]s,%d,%d,%d.50\n", order, s.random.Uint64(),
					buyers[order%len(buyers)].Buyer.Name, block.Name, row+1, seat+1, 20+s.random.IntN(30))
			}
		}
	}
	return file.Bytes()
}

// season returns the name of a season of three games, whose holders were imported. Its games are NAME-1 to NAME-3.
func (s *stage) season() string {
	if s.made.season == "" {
		const name = "club-season"
		ask(s, organizer.CreateEvent, s.eventFile("club", fmt.Sprintf(`dates:
  - {name: %s-1, starts: %s}
  - {name: %[1]s-2, starts: %[3]s}
  - {name: %[1]s-3, starts: %[4]s}
seasons: [{name: %[1]s, title: Season ticket, prices: {Lower: 75, Upper: 50, Gallery: 36, Standing: 24}}]`,
			name, inDays(10), inDays(17), inDays(24))))
		for _, suffix := range []string{"", "-1", "-2", "-3"} {
			ask(s, organizer.OpenSale, organizer.EventAction{Event: name + suffix})
		}
		s.importFile(name, s.ticketsFile())
		s.made.season = name
		e, err := s.client.Event(s.ctx, client.Named(name))
		s.fail(err)
		s.made.seasonHolders = int64(e.Orders)
	}
	return s.made.season
}

func (s *stage) game() organizer.EventRef { return organizer.EventRef{Event: s.season() + "-1"} }

func (s *stage) newSeasonTicket() organizer.Order {
	return ask(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: s.season()},
		Selection: bestSeat, By: "cash", Email: s.newAddress()})
}

// renewalOf returns the request that gives the season's holders the first right at an event.
func (s *stage) renewalOf(event organizer.EventAction) organizer.RenewalRequest {
	return organizer.RenewalRequest{EventRef: organizer.EventRef{Event: event.Event}, From: s.season(), Deadline: inDays(20)}
}

// renewal returns an event with an open renewal.
func (s *stage) renewal() organizer.EventRef {
	if s.made.renewal == "" {
		request := s.renewalOf(s.newOpenEvent())
		ask(s, organizer.StartRenewal, request)
		s.made.renewal = request.Event
	}
	return organizer.EventRef{Event: s.made.renewal}
}

// openRight returns the ticket of a right that no call has had.
func (s *stage) openRight() (ticket string) {
	if s.made.rights == nil {
		for _, right := range ask(s, organizer.ListRights, organizer.RightsRequest{EventRef: s.renewal(), Limit: 200}).Items {
			s.made.rights = append(s.made.rights, right.Ticket)
		}
	}
	s.want(len(s.made.rights) > 0, "no open right is left")
	if s.err == nil {
		ticket = s.made.rights[0]
		s.made.rights = s.made.rights[1:]
	}
	return ticket
}

func (s *stage) newCodes() (codes []string) {
	for range s.size.Seats / seatsPerAccessCode {
		codes = append(codes, fmt.Sprintf("C%012X", s.random.Uint64()>>16))
	}
	return codes
}

// withCodes returns the arena, which then has access codes.
func (s *stage) withCodes() organizer.EventRef {
	if !s.made.hasCodes {
		s.made.hasCodes = true
		ask(s, organizer.PutCodes, organizer.CodesRequest{EventRef: s.ref(), Codes: s.newCodes(), Allocation: "press"})
	}
	return s.ref()
}

// scansFile returns a turnstile's log for some of an event's imported tickets.
func scansFile(tickets []byte) []byte {
	file := bytes.NewBufferString("code,time\n")
	for i, line := range strings.Split(strings.TrimSpace(string(tickets)), "\n")[1:] {
		if i*seatsPerImportedTicket%seatsPerScan < seatsPerImportedTicket {
			fmt.Fprintf(file, "%s,%s\n", strings.Split(line, ",")[1], time.Now().Format(time.RFC3339))
		}
	}
	return file.Bytes()
}

// statement returns a bank statement with a small payment for each open invoice of the arena. Every fifth has a
// reference that matches nothing.
func (s *stage) statement() organizer.BankImportRequest {
	if s.made.invoices == nil {
		for _, o := range s.company.Arena.Dates[0].Orders {
			if o.Fate != company.InvoiceOpen {
				continue
			}
			receipts, err := s.client.OrderReceipts(s.ctx, s.arena, o.ID)
			s.fail(err)
			for _, receipt := range receipts {
				s.made.invoices = append(s.made.invoices, receipt.Number)
			}
		}
	}
	file := bytes.NewBufferString("Date,Amount,Name,IBAN,Text\n")
	buyers := s.company.Arena.Dates[0].Orders
	for i, invoice := range s.made.invoices {
		if i%5 == 4 {
			invoice = "tickets"
		}
		fmt.Fprintf(file, "%s,0.%02d,%s,DE89370400440532013000,%s thank you %x\n", time.Now().Format(time.DateOnly),
			10+s.random.IntN(90), buyers[s.random.IntN(len(buyers))].Buyer.Name, invoice, s.random.Uint32())
	}
	return organizer.BankImportRequest{Data: file.Bytes(), Account: "DE02120300000000202051", Currency: "eur"}
}

// withStatement makes sure that a statement has left open entries.
func (s *stage) withStatement() {
	if !s.made.hasStatement {
		s.made.hasStatement = true
		result := ask(s, organizer.ImportBankStatement, s.statement())
		s.want(result.Booked > 0 && result.Open > 0, "the statement has %d booked and %d open entries", result.Booked, result.Open)
	}
}

// openEntry returns a bank entry that waits for staff.
func (s *stage) openEntry() (ref organizer.BankEntryRef) {
	request := s.statement()
	request.Data = fmt.Appendf(nil, "Date,Amount,Name,IBAN,Text\n%s,90.00,Robin Guest,DE89370400440532013000,%s\n",
		time.Now().Format(time.DateOnly), s.unique("tickets"))
	for _, entry := range ask(s, organizer.ImportBankStatement, request).Items {
		ref.Entry = entry.ID
	}
	return ref
}

// newRefundFile returns a SEPA file with the surplus of a bank transfer.
func (s *stage) newRefundFile() organizer.RefundFileRef {
	s.overpay()
	return organizer.RefundFileRef{File: ask(s, organizer.CreateRefundFile, organizer.RefundFileRequest{}).ID}
}

// overpay makes a refund due by bank transfer.
func (s *stage) overpay() {
	ask(s, organizer.AssignBankEntry,
		organizer.BankAssignment{BankEntryRef: s.openEntry(), Orders: []string{s.sell("invoice", twoStanding).Order}})
}

func voucherShop() organizer.VoucherShopRequest {
	return organizer.VoucherShopRequest{Currency: "eur", TimeZone: "Europe/Berlin", Amounts: []string{"50"}}
}

// voucher returns one of the vouchers that the organization has sold.
func (s *stage) voucher() organizer.Voucher {
	if s.made.voucher.Name == "" {
		shop := organizer.EventAction{Event: ask(s, organizer.SetUpVouchers, voucherShop()).Event}
		var order organizer.Order
		for range s.size.Seats / seatsPerVoucher {
			order = ask(s, organizer.Sell, organizer.SellRequest{EventAction: shop, Selection: twoStanding, By: "cash"})
		}
		s.made.voucher = ask(s, organizer.FindVoucher, organizer.VoucherSearch{Voucher: order.Code + "-1"})
	}
	return s.made.voucher
}

// plan returns the arena's seating plan, for a venue.
func (s *stage) plan(venue organizer.VenueRef, name string) organizer.SeatingPlanFile {
	return organizer.SeatingPlanFile{SeatingPlanRef: organizer.SeatingPlanRef{VenueRef: venue, Plan: name},
		Data: []byte("tiers: [Lower, Upper, Gallery, Standing]\n" + s.company.Arena.Sections())}
}

func (s *stage) newVenue() organizer.VenueRef {
	venue := organizer.VenueRef{Venue: s.unique("venue")}
	ask(s, organizer.SaveVenue, organizer.VenueDetails{VenueRef: venue, Name: venue.Venue, TimeZone: "Europe/Berlin"})
	return venue
}

// savedPlan returns the arena's saved seating plan.
func (s *stage) savedPlan() organizer.SeatingPlanRef {
	file := s.plan(organizer.VenueRef{Venue: "barn"}, "Arena")
	if !s.made.hasVenue {
		s.made.hasVenue = true
		ask(s, organizer.SaveSeatingPlan, file)
	}
	return file.SeatingPlanRef
}

func (s *stage) newInvitation() organizer.InvitationRequest {
	return organizer.InvitationRequest{Email: s.newAddress(), Role: holdfast.RoleViewer}
}
