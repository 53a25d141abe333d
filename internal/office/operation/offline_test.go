package operation

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/client/ticket"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// This file plays the door of random events. Each scan is decided three times: by the shard, and from the door list by
// ticket.List and by the scanner's script. Orders change only between shifts, and there is one device, so an offline door
// knows all that the shard knows, and must give the same verdicts.

// eventShape says which features an event has that matter at the door.
type eventShape struct {
	days      string // one, listed, or unlisted for a long event that has days without naming them
	entrances string // none, open to all tickets, or restricted to some
	addOns    bool
}

// shapeOf goes through all pairs of days and entrances with any 9 seeds in a row, and through all shapes with 18.
func shapeOf(seed int) eventShape {
	return eventShape{
		days:      []string{"one", "listed", "unlisted"}[seed%3],
		entrances: []string{"none", "open", "restricted"}[seed/3%3],
		addOns:    seed%2 == 1,
	}
}

// A shift is what one device scans with one list. The exported fields are the input of testdata/offline.js.
type shift struct {
	List  []byte        `json:"list"` // as the API sends it
	Scans []offlineScan `json:"scans"`
}

type offlineScan struct {
	AtMs     int64          `json:"at"`
	Shown    map[string]any `json:"shown"`
	Settings map[string]any `json:"settings"`

	request organizer.ScanRequest
	what    string // for a failure's message
	online  string
}

// want returns the verdict of an offline door. It cannot know that a guest who leaves has not entered elsewhere.
func (s *offlineScan) want() string {
	if s.online == holdfast.ScanNotIn.String() {
		return holdfast.ScanGoodbye.String()
	}
	return s.online
}

func TestOfflineVerdictsEqualOnlineVerdicts(t *testing.T) {
	var shifts []shift
	for _, seed := range soak.Seeds(9, 90) {
		testcluster.InBubble(t, func(t *testing.T) {
			shifts = append(shifts, newDoorRun(t, int(seed)).play()...)
		})
	}
	var scans []offlineScan
	for _, s := range shifts {
		scans = append(scans, s.Scans...)
	}
	for verdict := range VerdictTexts {
		isReached := slices.ContainsFunc(scans, func(s offlineScan) bool { return s.online == verdict.String() })
		needsSeason := verdict == holdfast.ScanNotCovered || verdict == holdfast.ScanDetached // see TestAGamesDoorTakesSeasonTickets
		if !isReached && !needsSeason && !testing.Short() {
			t.Errorf("no scan got the verdict %s", verdict)
		}
	}

	t.Run("script", func(t *testing.T) {
		verdicts := verdictsOfTheScript(t, shifts)
		if len(verdicts) != len(scans) {
			t.Fatalf("got %d verdicts, want %d", len(verdicts), len(scans))
		}
		for i, s := range scans {
			if verdicts[i] != s.want() {
				t.Fatalf("the script says %s, the shard %s: %s", verdicts[i], s.online, s.what)
			}
		}
	})
	t.Run("tickets newer than the list", func(t *testing.T) { checkNewerTickets(t, shifts) })
}

// checkNewerTickets repeats the entries by code with lists that have no tickets. A door may then refuse a valid ticket,
// but must admit none on a wrong day.
func checkNewerTickets(t *testing.T, shifts []shift) {
	var early []shift
	var verdicts []string
	admitted := 0
	for _, s := range shifts {
		doorList := must(organizer.ReadDoorList(organizer.File{Write: func(w io.Writer) error {
			_, err := w.Write(s.List)
			return err
		}}))
		doorList.Tickets = []organizer.DoorTicket{}
		var data bytes.Buffer
		compressed := gzip.NewWriter(&data)
		if err := errors.Join(json.NewEncoder(compressed).Encode(doorList), compressed.Close()); err != nil {
			t.Fatal(err)
		}
		list := must(ticket.NewList(doorList))
		verifier := must(ticket.NewVerifier(doorList.Keys[0]))
		again := shift{List: data.Bytes(), Scans: []offlineScan{}}
		for _, scan := range s.Scans {
			isWrongDay := scan.online == holdfast.ScanWrongDay.String()
			if scan.request.Code == "" || !isWrongDay && scan.online != holdfast.ScanWelcome.String() {
				continue
			}
			verdict := verdictOfList(list, verifier, scan.request, time.UnixMilli(scan.AtMs))
			if verdict.Passes() && isWrongDay {
				t.Fatalf("ticket.List says %s, want a refusal: %s", verdict, scan.what)
			}
			if verdict.Passes() && len(doorList.DayEnds) > 0 {
				admitted++
			}
			again.Scans = append(again.Scans, scan)
			verdicts = append(verdicts, verdict.String())
		}
		early = append(early, again)
	}
	if admitted == 0 {
		t.Error("no ticket entered an event of several days, want those of an event that sells only passes")
	}
	if got := verdictsOfTheScript(t, early); !slices.Equal(got, verdicts) {
		t.Errorf("the script says\n%v\nwant, as ticket.List says,\n%v", got, verdicts)
	}
}

func verdictsOfTheScript(t *testing.T, shifts []shift) []string {
	node, err := exec.LookPath("node")
	if err != nil {
		t.Skip("needs node")
	}
	dir := t.TempDir() // node takes a file ending in .js for a module only beside such a package.json
	err = errors.Join(os.CopyFS(dir, os.DirFS("../dashboard/scanner")),
		os.WriteFile(filepath.Join(dir, "offline.js"), must(os.ReadFile("testdata/offline.js")), 0o600),
		os.WriteFile(filepath.Join(dir, "package.json"), []byte(`{"type": "module"}`), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	run := exec.CommandContext(t.Context(), node, filepath.Join(dir, "offline.js"))
	run.Stdin = bytes.NewReader(must(json.Marshal(shifts)))
	run.Stderr = t.Output()
	out, err := run.Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(out))
}

// doorRun is one random event, from its sale until after its end.
type doorRun struct {
	*shop
	random *rand.Rand
	name   string // for a failure's message
	signer *ticketcode.Signer
	spec   eventspec.Spec
	// isCancelled says that the event is cancelled before the last shift.
	isCancelled bool

	event, otherDate holdfast.EventRef
	orders           []holdfast.OrderID
	codes            []ticketcode.Ticket // every version of every ticket
}

const (
	doorRunTiers  = 3 // each has the section of the same index; add-ons follow
	unitsPerTier  = 20
	scansPerShift = 24
)

func newDoorRun(t *testing.T, seed int) *doorRun {
	shape := shapeOf(seed)
	r := &doorRun{shop: newShop(t), random: rand.New(rand.NewPCG(uint64(seed), 0))}
	r.isCancelled = seed%4 == 0
	r.name = fmt.Sprintf("seed %d, %+v", seed, shape)
	r.signer = must(ticketcode.NewSigner(make([]byte, 32)))
	service := New(Config{DataClient: r.client, NoRateLimit: true,
		Signer: func(context.Context) (*ticketcode.Signer, error) { return r.signer, nil }})
	t.Cleanup(service.Close)
	r.owner = service.AsOperator("acme")
	r.spec = r.randomSpec(shape)
	r.event = r.cluster.LoadEvent(r.spec)
	other := r.spec.Clone()
	other.Name = "encore"
	r.otherDate = r.cluster.LoadEvent(other)
	return r
}

func (r *doorRun) oneIn(n int) bool { return r.random.IntN(n) == 0 }

func anyOf[T any](r *doorRun, list ...T) T { return list[r.random.IntN(len(list))] }

func (r *doorRun) randomSpec(shape eventShape) eventspec.Spec {
	s := eventspec.Spec{Name: "gala", Title: "Gala", Organization: "acme", Currency: "eur"}
	s.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct_acme", AllowInvoices: true}
	s.Transfers.Enabled = true
	s.Resale.Enabled = true
	s.Details.Show = "tour"
	for tier := range holdfast.TierIndex(doorRunTiers) {
		section := eventspec.Section{Name: fmt.Sprint("Section ", tier), Tier: eventspec.TierOf(tier), Capacity: unitsPerTier}
		if r.oneIn(2) {
			section.Capacity = 0
			section.Rows = []eventspec.Row{{Label: "A", First: 1, Seats: unitsPerTier}}
		}
		s.Sections = append(s.Sections, section)
		s.Tiers = append(s.Tiers, eventspec.Tier{Name: section.Name, PriceMinor: 1000})
	}
	if shape.addOns {
		s.AddAddOn("Parking", 500, unitsPerTier, 2)
		s.AddAddOn("Camping", 500, unitsPerTier, 2)
	}

	onDay := func(day int) eventspec.LocalTime {
		return eventspec.LocalTime{UnixMs: r.cluster.Wall().AddDate(0, 0, 1+day).UnixMilli()}
	}
	days := 1
	if shape.days != "one" {
		days = anyOf(r, 2, 3)
	}
	s.Details.Starts = onDay(0)
	s.Details.Ends = onDay(days)
	if shape.days == "listed" {
		for day := range days {
			s.Days = append(s.Days, eventspec.Day{Name: fmt.Sprint("Day ", day), Starts: onDay(day), Ends: onDay(day + 1)})
		}
		for tier := range s.Tiers {
			s.Tiers[tier].Days = holdfast.DaySet(r.random.IntN(1 << days))
		}
	}
	if shape.entrances != "none" {
		s.Entrances = []string{"North", "South", "Yard"}
	}
	if shape.entrances == "restricted" {
		for tier := range s.Tiers {
			s.Tiers[tier].Entrances = r.random.Uint32N(4) // the Yard stays open to all
		}
	}
	return s
}

// play returns three shifts. The first begins before the event, and the last ends after it.
func (r *doorRun) play() (shifts []shift) {
	for _, change := range orderChanges {
		r.sell()
		r.changeAnOrder(change)
	}
	begins := time.UnixMilli(r.spec.Details.Starts.UnixMs).Add(-time.Hour)
	step := time.UnixMilli(r.spec.EndMs()).Sub(begins) / 8
	for i := range 3 {
		r.sell()
		for range 2 {
			r.changeAnOrder(anyOf(r, orderChanges...))
		}
		if i == 2 && r.isCancelled {
			r.try(r.event, &command.CancelEvent{Confirm: true})
		}
		r.collectCodes()
		shifts = append(shifts, r.workAShift(begins.Add(time.Duration(3*i)*step), step))
	}
	return shifts
}

// try sends a command that the shard may refuse.
func (r *doorRun) try(event holdfast.EventRef, c command.Command) conn.EventResult {
	result, err := conn.Of(r.client).Submit(r.Context(), event, c)
	if err != nil && result.Outcome == 0 {
		r.Fatalf("%s: %s: %v", r.name, command.KindOfCommand(c), err)
	}
	return result
}

func (r *doorRun) randomTickets(count uint8) command.SeatSelection {
	section := holdfast.SectionIndex(r.random.IntN(doorRunTiers))
	if r.spec.Sections[section].General() {
		return command.SeatSelection{Kind: command.SelectGeneral, Section: section, Count: count}
	}
	return command.SeatSelection{Kind: command.SelectBest, Section: section, Tier: holdfast.AnyTier, Count: count}
}

// sell makes an order that is paid, has an open invoice, or whose capture has failed.
func (r *doorRun) sell() {
	hold := &command.Hold{Buyer: holdfast.BuyerID{byte(1 + len(r.orders))},
		Selections: []command.SeatSelection{r.randomTickets(anyOf[uint8](r, 1, 2))}}
	if addOns := r.spec.AddOns(); len(addOns) > 0 && r.oneIn(2) {
		hold.Selections = append(hold.Selections,
			command.SeatSelection{Kind: command.SelectAddOn, Section: anyOf(r, addOns...), Count: 1})
	}
	id := r.try(r.event, hold).Hold
	if id.IsZero() { // the ticket type's days are over
		return
	}
	amount := must(r.client.GetHold(r.Context(), r.event, id)).Amount
	sale := &command.Sell{Hold: id, Amount: amount, SaleKind: holdfast.SoldByInvoice, InvoiceOpen: true}
	how := anyOf(r, "invoice", "online", "online", "online", "online", "failed capture")
	if how != "invoice" {
		payment := &command.BeginPayment{Buyer: hold.Buyer, Hold: id, Attempt: 1, Amount: amount}
		if how == "online" {
			payment.Capture = holdfast.CaptureAutomatic
		}
		r.try(r.event, payment)
		sale = &command.Sell{Hold: id, Amount: amount, SaleKind: holdfast.SoldByPayment, Attempt: 1,
			Payment: fmt.Sprintf("pi_%x", id[:]), Mode: holdfast.ModeTest, Account: "acct_acme"}
	}
	r.must(conn.Of(r.client).Send(r.Context(), r.event, sale))
	r.orders = append(r.orders, id.Order())
	for effect, err := range r.client.Effects(r.Context(), r.event) {
		r.must(err)
		if effect.Kind == holdfast.EffectCapture {
			r.try(r.event, &command.AckEffect{Effect: effect.ID, Result: holdfast.EffectFailed, Amount: amount})
		}
	}
}

var orderChanges = []string{"reseat", "transfer", "return", "refund", "exchange", "dispute", "invoice"}

func (r *doorRun) changeAnOrder(change string) {
	o := must(r.client.GetOrder(r.Context(), r.event, anyOf(r, r.orders...)))
	t := anyOf(r, o.Tickets...)
	switch change {
	case "refund":
		r.try(r.event, &command.Refund{Order: o.ID, Reason: holdfast.RefundBuyer, Seats: []holdfast.SeatIndex{t.Seat},
			ReturnSeats: r.oneIn(2), EvenIfUsed: true})
	case "reseat":
		to := holdfast.SeatIndex(r.random.IntN(doorRunTiers * unitsPerTier))
		r.try(r.event, &command.ReseatOrder{Order: o.ID, From: []holdfast.SeatIndex{t.Seat}, To: []holdfast.SeatIndex{to}})
	case "transfer":
		id := holdfast.NewTransferID(r.event.ID, r.cluster.Wall(), [6]byte(binary.BigEndian.AppendUint64(nil, r.random.Uint64())))
		r.try(r.event, &command.StartTransfer{Order: o.ID, Ticket: t.Number, Version: t.Version, Transfer: id})
		r.try(r.event, &command.AcceptTransfer{Order: o.ID, Transfer: id})
	case "return":
		r.try(r.event, &command.ReturnTicket{Order: o.ID, Ticket: t.Number, Version: t.Version})
	case "exchange":
		hold := &command.StaffHold{Selections: []command.SeatSelection{r.randomTickets(1)},
			Change: command.OrderChange{Order: o.ID, Tickets: []holdfast.TicketNumber{t.Number}}}
		if to := r.try(r.otherDate, hold).Hold; !to.IsZero() {
			r.try(r.otherDate, &command.ChangeOrder{Order: o.ID, Hold: to, Waive: true})
		}
	case "dispute":
		if o.Payment != "" {
			r.try(r.event, &command.Dispute{State: holdfast.DisputeOpened, Amount: o.Amount, Payment: o.Payment})
		}
	case "invoice":
		r.try(r.event, &command.CancelInvoice{Order: o.ID, EvenIfUsed: true})
	}
}

// collectCodes adds the tickets and versions that are new.
func (r *doorRun) collectCodes() {
	for o, err := range r.client.Orders(r.Context(), r.event) {
		r.must(err)
		for _, t := range o.Tickets {
			code := ticketcode.Ticket{TicketRef: o.TicketRef(t), AddOn: t.AddOn}
			for code.Version = range t.Version + 1 {
				if !slices.Contains(r.codes, code) {
					r.codes = append(r.codes, code)
				}
			}
		}
	}
}

// workAShift loads the list, and scans at three times that are a step apart. So some lists are used on two days.
func (r *doorRun) workAShift(begins time.Time, step time.Duration) (s shift) {
	r.cluster.SetWall(begins)
	file := do(r.shop, organizer.GetDoorList, organizer.EventRef{Event: "gala"})
	var data bytes.Buffer
	r.must(file.Write(&data))
	s.List = data.Bytes()
	doorList := must(organizer.ReadDoorList(file))
	list := must(ticket.NewList(doorList))
	verifier := must(ticket.NewVerifier(doorList.Keys[0]))
	for i := range scansPerShift {
		if i%(scansPerShift/3) == 0 && i > 0 {
			r.cluster.SetWall(r.cluster.Wall().Add(step))
		}
		request := r.randomScan()
		scan := offlineScan{AtMs: r.cluster.Wall().UnixMilli(), online: do(r.shop, organizer.ScanTicket, request).Verdict}
		scan.request = request
		scan.what = fmt.Sprintf("%s: scan %d of the shift from %s: %+v", r.name, i, begins, request)
		scan.Settings = map[string]any{"door": request.Door, "out": request.Out, "add_ons": request.AddOns}
		scan.Shown = map[string]any{"ticket": request.Ticket}
		if request.Code != "" {
			scan.Shown = map[string]any{"codes": []string{request.Code}}
		}
		s.Scans = append(s.Scans, scan)

		if r.spec.IsOver(scan.AtMs) { // a ticket.List does not know that
			continue
		}
		if got := verdictOfList(list, verifier, request, r.cluster.Wall()); got.String() != scan.want() {
			r.Fatalf("ticket.List says %s, the shard %s: %s", got, scan.online, scan.what)
		}
	}
	return s
}

func verdictOfList(list *ticket.List, verifier *ticket.Verifier, request organizer.ScanRequest,
	at time.Time) holdfast.Verdict {
	door := ticket.Door{Name: request.Door, Out: request.Out, AddOns: request.AddOns, At: at}
	if request.Code == "" {
		return list.Scan(ticket.Ticket{TicketRef: must(holdfast.ParseTicketName(request.Ticket))}, door)
	}
	code, err := verifier.Verify(request.Code)
	if err != nil && !errors.Is(err, ticket.ErrAddOn) {
		return holdfast.ScanInvalid
	}
	return list.Scan(code, door)
}

func (r *doorRun) randomScan() organizer.ScanRequest {
	code := anyOf(r, r.codes...)
	request := organizer.ScanRequest{Door: anyOf(r, "North", "North", "south", "Yard", "Yard", "Old name"), Out: r.oneIn(5)}
	request.Event = "gala"
	request.AddOns = code.AddOn != r.oneIn(10)
	signer := r.signer
	switch r.random.IntN(30) {
	case 0:
		code.Event = r.otherDate.ID
	case 1:
		code.Check = code.Check%100 + 1 // of an order that a restore has lost
	case 2:
		signer = must(ticketcode.NewSigner(bytes.Repeat([]byte{1}, 32)))
	case 3:
		code.Number = 9 // no order has so many
		fallthrough
	case 4, 5, 6:
		request.Ticket = code.TicketRef.String()
		return request
	}
	request.Code = signer.Code(code)
	return request
}
