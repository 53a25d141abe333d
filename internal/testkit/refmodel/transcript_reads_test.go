package refmodel

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/testkit/golden"
)

// This file writes down the whole answer of every read of a shard, about a few events on which no two orders are alike.
// A new read appears with -rewrite: it gets each request of its type that the scene has, or else an empty one.

func TestTranscriptOfReads(t *testing.T) {
	s := &readScene{changeScene: newChangeScene(newDice(t, 0))}
	s.describeDates()
	s.sellOnline()
	s.sellAtTheBoxOffice()
	s.leaveThingsOpen()
	s.finishAnEvent()
	s.openAWaitingRoom()
	s.drawABallot()

	w := &answerWriter{shown: map[string]bool{}}
	for _, row := range filter(query.All(), func(row *query.Row) bool { return !row.Is(query.OfDirectory) }) {
		requests := filter(s.requests, func(r sceneRequest) bool { return reflect.TypeOf(r.value) == row.Request })
		if len(requests) == 0 {
			requests = []sceneRequest{{1, reflect.Zero(row.Request).Interface()}}
		}
		for _, r := range requests {
			if row.OfEvent() || r.event == requests[0].event {
				s.writeAnswer(w, row, r)
			}
		}
	}
	golden.Compare(t, "testdata/reads.txt", w.text.String())
}

type readScene struct {
	*changeScene
	requests []sceneRequest
}

type sceneRequest struct {
	event holdfast.EventID
	value any
}

// asks adds requests, which every read of their type gets.
func (s *readScene) asks(event holdfast.EventID, requests ...any) {
	for _, value := range requests {
		s.requests = append(s.requests, sceneRequest{event, value})
	}
}

// later lets some time pass, and then sends a command that must be accepted.
func (s *readScene) later(event holdfast.EventID, c command.Command) holdfast.HoldID {
	s.t.Helper()
	s.t.wallMs += 4 * 60_000
	return s.do(holdfast.OK, event, c)
}

// pay sells a hold online, to a buyer whose address and traits have a number.
func (s *readScene) pay(id holdfast.HoldID, person byte, promo holdfast.PromoCode) holdfast.HoldID {
	s.t.Helper()
	h := s.model.holds[id]
	if h.change == nil {
		s.later(h.event.id, &command.PutPerson{Hold: id, Ciphertext: []byte(fmt.Sprint("buyer ", person))})
	}
	total, _ := s.model.quoteOf(h, holdfast.Discount{Promo: promo})
	s.later(h.event.id, &command.BeginPayment{Hold: id, Buyer: h.buyer, Attempt: 1, Amount: s.money(total), Promo: promo,
		Capture: holdfast.CaptureAutomatic, EmailHash: holdfast.EmailHash{person}, Traits: personWith(person, 1, 0)})
	s.charge(holdfast.OK, id, total, personWith(0, 0, person))
	return id
}

func (s *readScene) describeDates() {
	image := []byte("an image")
	s.later(0, &command.Subscribe{Emails: true})
	for _, id := range []holdfast.EventID{1, 2} {
		s.edit(id, func(spec *eventspec.Spec) {
			withFeesAndACode(spec)
			spec.Title = fmt.Sprint("Gala, night ", uint32(id))
			spec.TimeZone.Name = timeZones[id]
			spec.Seller = eventspec.Seller{Name: "Gala Ltd", Address: "Quay 1", TaxID: "GB1", PayTo: "Harbour Bank 12", InvoiceDays: 3}
			spec.Details.Venue = eventspec.Venue{Name: "Hall", City: "Leeds"}
			spec.Details.Starts.UnixMs = transcriptStart + int64(9+id)*dayMs
			spec.Details.Image = eventspec.Image{Hash: sha256.Sum256(image), Width: 1, Height: 1}
			spec.HoldRules.SeatsPerHold = 5
			spec.Resale.Enabled = true
			spec.Tiers[passSection].PriceMinor += 333 * int64(id)
			spec.PaymentRules.TaxIncluded = id == 1
			spec.PaymentRules.FeeName = "Booking fee"
			spec.Prices.Types = []eventspec.PriceType{{Name: "adult"}, {Name: "child", TierMinor: []int64{401, 1203, 507, 500}}}
			spec.Allocations = []eventspec.Allocation{{Name: "press", Spans: []eventspec.Span{{Section: passSection, First: 35, Last: 39}}}}
		})
	}
	s.later(1, &command.PutImage{Data: image})
	s.later(1, &command.PutCodes{Codes: []holdfast.AccessCode{{1}, {2}}, CodeTerms: holdfast.CodeTerms{Allocation: 1, UsesMax: 1}})
	s.later(1, &command.Block{Seats: []holdfast.SeatIndex{38, 39}})
	s.later(1, &command.AddToCodePool{Codes: externalCodes[:4]})
	s.later(1, &command.PutDeduction{Deduction: holdfast.Deduction{Name: "Rent", AmountMinor: 1234, Bps: 425, PerTicketMinor: 75}})
	s.asks(1, query.None{}, query.StatementRequest{}, query.Range{}, query.Range{From: 1, Limit: 2}, query.CodeRequest{Code: holdfast.AccessCode{1}},
		query.OrdersRequest{}, query.OrdersRequest{Code: &holdfast.AccessCode{1}}, query.AffectedRequest{},
		query.AffectedRequest{AllDates: true}, query.ExternalCodeRequest{Readings: []string{"other", externalCodes[1]}},
		query.FeedRequest{From: 1, Limit: 2}, query.FeedRequest{ByChange: true, AfterChange: 3, Limit: 3},
		query.FeedRequest{Positions: []uint32{2, 0}, Limit: 9}, query.ChangesRequest{Limit: 50},
		query.AttentionRequest{NowMs: transcriptStart + 5*dayMs})
	s.asks(2, query.None{}, query.StatementRequest{})
}

func (s *readScene) sellOnline() {
	family := s.later(1, &command.Hold{Buyer: people[0], Selections: append(placesOf(daySection, 3), placesOf(parkingSection, 1)...)})
	s.later(1, &command.SetPriceTypes{Buyer: people[0], Hold: family, Seats: []command.SeatPriceType{{Seat: 1, Type: 1}}})
	s.pay(family, 1, promoPercent)
	upgrade := s.pay(s.hold(holdfast.OK, 2, family, placesOf(passSection, 1), 3), 1, holdfast.PromoCode{})
	friend := s.newTransfer(1)
	s.later(1, &command.StartTransfer{Order: family.Order(), Ticket: 2, Transfer: friend, EmailHash: holdfast.EmailHash{7}, Person: []byte("friend")})
	s.later(1, &command.AcceptTransfer{Order: family.Order(), Transfer: friend})
	s.later(2, &command.AddNote{Order: upgrade.Order(), Ciphertext: []byte("called twice")})
	s.later(1, &command.GiveOutTickets{Order: family.Order()})
	s.later(1, &command.WithdrawConsent{Order: family.Order()})
	s.completeEffects(s.t, anyEffect)

	press := s.pay(s.later(1, &command.Hold{Buyer: people[1], Code: holdfast.AccessCode{1}, Selections: placesOf(passSection, 3)}), 2, holdfast.PromoCode{})
	s.refund(press, 2)
	s.later(1, &command.AckEffect{Effect: s.model.holds[press].order.payment.current.id, Result: holdfast.EffectFailed,
		Amount: s.money(0), ErrorCode: "account_closed"})
	s.later(1, &command.ReportBounce{Order: press.Order(), Reason: holdfast.NotificationPaid})

	disputed := s.pay(s.later(1, &command.Hold{Buyer: people[2], Selections: placesOf(daySection, 2)}), 3, holdfast.PromoCode{})
	s.later(1, &command.ReturnTicket{Order: disputed.Order(), Ticket: 2})
	s.refundAtProvider(s.order(disputed).Payment, 150)
	s.later(1, &command.Dispute{Payment: s.order(disputed).Payment, Dispute: 1, State: holdfast.DisputeOpened, Amount: s.money(900)})
	s.later(1, decide(holdfast.Card, 3, holdfast.Banned))

	postponement := command.PostponeEvent{Starts: eventspec.LocalTime{UnixMs: transcriptStart + 20*dayMs}, RefundUntilMs: transcriptStart + 15*dayMs}
	change := command.StaffHold{Change: command.OrderChange{Order: press.Order(), Tickets: []holdfast.TicketNumber{3}}, Selections: placesOf(daySection, 1)}
	s.asks(1, query.OrderRequest{Order: family.Order()}, query.OrderRequest{Order: press.Order()},
		query.OrderRequest{Order: disputed.Order()}, query.OrderCodeRequest{Code: s.order(press).Code},
		query.NamedOrderRequest{Code: s.order(upgrade).Code}, query.HoldRequest{Hold: friend.Hold()},
		query.OrdersOfRequest{EmailHash: holdfast.EmailHash{2}}, query.OrdersOfRequest{EmailHash: holdfast.EmailHash{7}, AsHolder: true},
		query.PersonsOfRequest{EmailHash: holdfast.EmailHash{1}}, query.AddressRequest{EmailHashes: []holdfast.EmailHash{{1}}},
		query.TransfersOfAddressRequest{EmailHash: holdfast.EmailHash{1}},
		query.StoredPersonsRequest{IDs: []holdfast.HoldID{{1}, upgrade, friend.Hold()}},
		query.ReviewRequest{}, query.ReviewRequest{Group: holdfast.Group{Kind: holdfast.Domain, Trait: traitOf(holdfast.Domain, 1)}},
		command.Refund{Order: family.Order(), Reason: holdfast.RefundBuyer, WholePurchase: true},
		command.Refund{Order: press.Order(), Reason: holdfast.RefundOrganizer, NoTickets: true, Amount: s.money(777), Method: holdfast.InCash},
		command.Refund{Order: disputed.Order(), Reason: holdfast.RefundBuyer},
		command.ReturnTicket{Order: family.Order(), Ticket: 1}, command.ReturnTicket{Order: family.Order(), Ticket: 2},
		query.PostponementRequest{Order: family.Order(), Postponement: postponement})
	s.asks(2, query.OrderRequest{Order: upgrade.Order()}, query.HoldRequest{Hold: upgrade},
		query.ChangeRequest{Hold: change}, query.ChangeRequest{Hold: change, Method: holdfast.InCash, Discount: holdfast.Discount{Bps: 1000}})
}

func (s *readScene) sellAtTheBoxOffice() {
	sell := func(selections []command.SeatSelection, c command.Sell) holdfast.HoldID {
		c.Hold = s.later(1, &command.StaffHold{Selections: selections})
		c.Amount = s.money(s.model.holds[c.Hold].saleBill(&c).total())
		s.later(1, &c)
		return c.Hold
	}
	invoiced := sell(stalls(0, 1), command.Sell{SaleKind: holdfast.SoldByInvoice, InvoiceOpen: true, EmailHash: holdfast.EmailHash{4}})
	s.later(1, &command.RecordPayment{Order: invoiced.Order(), AmountMinor: 600, Reference: "R 1"})
	s.later(1, &command.CorrectPayment{Order: invoiced.Order(), Payment: 1, Method: holdfast.ByCard})
	s.later(1, &command.ReseatOrder{Order: invoiced.Order(), From: []holdfast.SeatIndex{81}, To: []holdfast.SeatIndex{84}})
	cash := sell(placesOf(passSection, 3), command.Sell{SaleKind: holdfast.SoldForCash, DiscountBps: 1500})
	s.refund(cash, 3)
	sell(placesOf(daySection, 1), command.Sell{SaleKind: holdfast.SoldComplimentary})
	s.later(1, &command.ImportOrder{Order: holdfast.NewImportedOrderID(1, time.Unix(7, 0), [16]byte{}), Reference: "OLD",
		Tickets: []command.ImportedTicket{{Import: holdfast.Import{ID: "old:1", PriceMinor: 2900, State: holdfast.ImportDue}, Seat: 82, Code: "theirs"}}})

	ticket := func(number holdfast.TicketNumber) holdfast.TicketRef {
		return holdfast.TicketRef{Order: s.order(cash).Code, Number: number}
	}
	for i, scan := range []command.Scan{
		{Door: "North", Ticket: ticket(1)}, {Door: "South", Ticket: ticket(2)}, {Door: "South", Ticket: ticket(2), Out: true},
		{Door: "North", Ticket: ticket(3)}, {Door: "South", Ticket: ticket(1), OfflineMs: s.t.wallMs + 9*60_000},
	} {
		scan.Scan = holdfast.ScanID{1, byte(i)}
		s.later(1, &scan)
	}
	s.later(1, &command.UndoScan{Scan: holdfast.ScanID{1, 3}})
	s.later(1, &command.EmailHolders{Subject: "Rain", Text: "Bring a coat.", Confirm: true})
	s.asks(1, query.OrderRequest{Order: invoiced.Order()}, query.OrderRequest{Order: cash.Order()},
		query.ScansRequest{Limit: 4}, query.ScansRequest{OnlyConflicts: true, Limit: 9})
}

func (s *readScene) leaveThingsOpen() {
	s.later(1, &command.Release{Buyer: people[3], Hold: s.later(1, &command.Hold{Buyer: people[3], Selections: placesOf(daySection, 1)})})
	key := holdfast.IdempotencyKey{1}
	open := s.later(1, &command.Hold{Header: command.Header{IdempotencyKey: key}, Buyer: people[4], Selections: placesOf(passSection, 2)})
	link := s.basket(2)
	due, _ := s.model.dueWith(s.model.holds[link], holdfast.Discount{WithoutFees: true})
	s.sendLink(holdfast.OK, link, due, holdfast.Discount{WithoutFees: true})

	edited := s.model.events[1].spec.Clone()
	edited.Details.Venue.Name = "Tent"
	edited.Sections[daySection].Capacity = 30
	edited.Allocations = nil
	refused := s.model.events[1].spec.Clone()
	refused.Currency = "usd"
	s.asks(1, query.HoldRequest{Hold: open}, query.HoldRequest{Hold: link}, query.KeyRequest{Key: key},
		query.QuoteRequest{Hold: open, Discount: holdfast.Discount{AmountMinor: 333}},
		query.QuoteRequest{Hold: open, Discount: holdfast.Discount{Promo: promoPercent}},
		query.WishChoicesRequest{Buyer: people[5], Count: 3, Adjacent: true, Wish: command.Wish{Sections: []holdfast.SectionIndex{stallsSection}}},
		query.PlanRequest{Spec: edited}, query.PlanRequest{Spec: refused})
}

func (s *readScene) finishAnEvent() {
	spec := standingSpec(4)
	spec.Name = "last-year"
	s.later(3, &command.PutEvent{Spec: spec})
	s.later(3, &command.SetSale{State: holdfast.SaleOpen})
	s.later(3, &command.Sell{Hold: s.later(3, &command.StaffHold{Selections: placesOf(0, 2)}), SaleKind: holdfast.SoldByCard, Amount: s.money(2000)})
	must(s.t, "offloaded", s.finishAndOffload(s.t, s.model.events[3]), true)
}

func (s *readScene) openAWaitingRoom() {
	spec := standingSpec(5)
	spec.Name = "rush"
	spec.Queue = eventspec.QueueRules{Enabled: true}
	s.later(4, &command.PutEvent{Spec: spec})
	date := eventspec.Date{Name: spec.Name, Prices: []eventspec.TierPrice{{Tier: "std", PriceMinor: 1100}}}
	s.later(4, &command.PutShow{Show: eventspec.Show{Spec: spec, Dates: []eventspec.Date{date}},
		Events: []command.DateEvent{{Event: 4, ExpectedVersion: 1}}})
	s.later(4, &command.OpenQueue{Secret: holdfast.QueueSecret{1}})
	s.later(4, &command.SetSale{State: holdfast.SaleOpen})
	s.later(4, s.batchOf(command.Header{Event: 4}, mapped(peopleNames[:2], keyOf), nil))
	s.later(4, &command.Draw{})
	s.later(4, s.batchOf(command.Header{Event: 4}, mapped(peopleNames[2:5], keyOf), nil))
	s.later(4, &command.AdvanceQueue{Count: 9})
	proofs := s.proofs[4]
	for _, p := range proofs[:2] {
		s.later(4, &command.StartSession{Proof: p})
		s.later(4, &command.Hold{Buyer: p.Key.Buyer(), Selections: placesOf(0, 2)})
		s.asks(4, query.VisitorRequest{Buyer: p.Key.Buyer()})
	}
	last := proofs[4]
	s.later(4, &command.JoinWaitlist{Proof: last, Count: 2, Person: []byte("address"), Traits: personWith(9, 2, 0),
		Offer: holdfast.NewOfferID(4, holdfast.WallTime(transcriptStart), [6]byte{1})})
	s.later(4, &command.SetQueue{Change: holdfast.QueueMessage, Message: "Few seats are left"})
	s.asks(4, query.None{}, query.StatementRequest{}, query.WaitlistRequest{}, query.QueueEntryRequest{Number: last.QueueNumber, Key: last.Key, Path: last.Path})
}

func (s *readScene) drawABallot() {
	in := func(minutes int64) eventspec.LocalTime {
		return eventspec.LocalTime{UnixMs: s.t.wallMs + minutes*60_000}
	}
	spec := changeSpec("final")
	spec.Details.Show = ""
	spec.Queue = eventspec.QueueRules{Enabled: true, Identity: eventspec.ByLink}
	spec.Phases = []eventspec.Phase{{Name: "ballot", Opens: in(0), Ballot: eventspec.BallotRules{Closes: in(30)}},
		{Name: "members", Opens: in(90), Audience: eventspec.ForAddresses, Addresses: invited}}
	s.later(5, &command.PutEvent{Spec: spec})
	for i, wish := range []holdfast.BallotWish{
		{Count: 3, Sections: []string{"stalls"}}, {Count: 3, Sections: []string{"stalls"}},
		{Count: 1, PriceMaxMinor: 1010}, {Tickets: []holdfast.BallotTickets{{Section: "pass", Count: 2}}},
	} {
		s.later(5, &command.EnterBallot{Buyer: people[i], Wish: wish, Person: []byte("address"), Traits: personWith(byte(20+i), 3, 0),
			Entry: holdfast.NewBallotEntryID(5, holdfast.WallTime(transcriptStart), [6]byte{byte(i)})})
		s.asks(5, query.BallotEntryRequest{Buyer: people[i]})
	}
	s.t.wallMs = in(20).UnixMs
	s.idle(s.t, 1)
	s.later(5, &command.DrawBallot{Secret: holdfast.QueueSecret{1}})
	s.idle(s.t, 1)
	s.asks(5, query.BallotRequest{}, query.EntrantsRequest{},
		query.InvitedRequest{Phase: 1, Address: invited[1]}, query.InvitedRequest{Address: invited[1]})
}

// writeAnswer reads the replica that is never restored, because a restore may change the order of a list.
func (s *readScene) writeAnswer(w *answerWriter, row *query.Row, r sceneRequest) {
	request := reflect.New(row.Request)
	request.Elem().Set(reflect.ValueOf(r.value))
	heading := row.Name
	if row.OfEvent() {
		heading += " of " + r.event.String()
	}
	write := func(page any) {
		if heading != "" {
			w.text.WriteString(strings.TrimSpace("# "+heading+" "+w.format(request)) + "\n")
		}
		heading = ""
		w.text.WriteString(cmp.Or(w.format(reflect.ValueOf(page)), "empty") + "\n\n")
	}
	if page := s.answerOfNode(row, r); page != nil {
		write(page)
		return
	}
	// The machine has no answer for a read of the node alone, such as a lease.
	if err := answer(s.silent, r.event, row, request.Interface(), write); err != nil && !errors.Is(err, holdfast.Internal) {
		write(err.Error())
	}
}

// answerOfNode returns the machine's part of a read that the node answers, or nil. Periods are all of time.
func (s *readScene) answerOfNode(row *query.Row, r sceneRequest) (page any) {
	m := s.silent
	stateView := m.StateView()
	defer stateView.Release()
	switch row {
	case query.Event.Row:
		page, _ = m.Event(r.event)
	case query.Plan.Row:
		page, _ = m.Plan(r.event, new(r.value.(query.PlanRequest).Spec))
	case query.WishChoices.Row:
		page, _ = m.WishChoices(r.event, new(r.value.(query.WishChoicesRequest)))
	case query.ChangePreview.Row:
		page = m.PreviewChange(r.event, new(r.value.(query.ChangeRequest)))
	case query.Sales.Row:
		page = salesOf(s.t, m, r.event)
	case query.CashReport.Row:
		page = stateView.CashReport(r.event, 0, math.MaxInt64)
	case query.Receipts.Row:
		page = slices.Collect(stateView.Receipts(r.event, 0, math.MaxInt64, func() {}))
	case query.Ledger.Row: // the daily sales and the events with a cash report come from the same bookings
		page, _ = bookingsOf(stateView, r.event)
	case query.Audit.Row:
		records, _ := m.Audit(r.event, 0, 0)
		page = mapped(records, func(x *query.AuditRecord) string {
			return fmt.Sprintf("%d ms: %s by %s, %s; has the setting before: %t",
				x.WallMs-transcriptStart, command.KindOf(x.Command), x.Author, x.Outcome.String(), x.Before != nil)
		})
	}
	return page
}

// answerWriter formats answers. It leaves out what is zero, so a new field shows only where it has a value.
type answerWriter struct {
	text  strings.Builder
	shown map[string]bool // orders and descriptions
}

func (w *answerWriter) format(v reflect.Value) string {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	if !v.IsValid() || v.IsZero() {
		return ""
	}
	switch x := v.Interface().(type) {
	case time.Time:
		return x.UTC().Format(time.RFC3339Nano)
	case query.ColdFileID: // its hash depends on the format of snapshots
		return x.Event.String()
	case holdfast.Order:
		return w.once(w.fields(v), x.ID.String())
	case eventspec.Spec:
		return w.once(w.fields(v), x.Name)
	case []byte:
		if utf8.Valid(x) && !bytes.ContainsFunc(x, func(r rune) bool { return r != '\n' && unicode.IsControl(r) }) {
			return strings.TrimSpace(string(x))
		}
	case string:
		return strconv.Quote(x)
	case fmt.Stringer:
		if v.Kind() != reflect.Struct && v.Kind() != reflect.Slice {
			return x.String()
		}
	}
	var parts []string
	switch v.Kind() {
	case reflect.Struct:
		return w.fields(v)
	case reflect.Array, reflect.Slice:
		if v.Type().Elem() == reflect.TypeFor[byte]() {
			return fmt.Sprintf("%x", v.Interface())
		}
		for _, item := range v.Seq2() {
			parts = append(parts, cmp.Or(w.format(item), "0"))
		}
	case reflect.Map:
		for key, item := range v.Seq2() {
			parts = append(parts, w.format(key)+": "+w.format(item))
		}
		slices.Sort(parts)
	default:
		return fmt.Sprint(v.Interface())
	}
	return enclose("[", parts, "]")
}

func (w *answerWriter) fields(v reflect.Value) string {
	var parts []string
	for field, value := range v.Fields() {
		if !field.IsExported() {
			continue
		}
		if text := w.format(value); text != "" {
			parts = append(parts, field.Name+": "+text)
		}
	}
	return enclose("{", parts, "}")
}

// once returns a long text the first time, and then only its name.
func (w *answerWriter) once(text, name string) string {
	if w.shown[text] {
		return name + " as above"
	}
	w.shown[text] = true
	return text
}

// enclose puts parts between brackets, on lines of about 120 columns.
func enclose(opening string, parts []string, closing string) string {
	if len(parts) == 0 {
		return ""
	}
	if line := strings.Join(parts, ", "); len(line) < 110 && !strings.Contains(line, "\n") {
		return opening + line + closing
	}
	var lines []string
	for _, part := range parts {
		last := len(lines) - 1
		if last >= 0 && len(lines[last]+part) < 110 && !strings.Contains(lines[last]+part, "\n") {
			lines[last] += ", " + part
		} else {
			lines = append(lines, part)
		}
	}
	return opening + "\n " + strings.ReplaceAll(strings.Join(lines, "\n"), "\n", "\n ") + closing
}
