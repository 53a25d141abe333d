package operation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/iban"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

var (
	ourIBAN    = iban.FromNational("DE", "100000000000000001")
	schoolIBAN = iban.FromNational("DE", "200000000000000002")
	clubIBAN   = iban.FromNational("DE", "300000000000000003")
)

// bankShop has the events 1 and 2 of acme, and 3 of rival. A ticket costs 20.00.
type bankShop struct {
	*shop
	rival organizer.Caller
}

func invoiceEvent(name, owner string) eventspec.Spec {
	file := strings.NewReplacer("name: gala", "name: "+name, "starts: 2091-05-02 21:00\n", "").Replace(galaFile)
	spec := must(eventfile.Parse(name+".yaml", []byte(file))).Spec
	spec.Organization = owner
	spec.Seller = eventspec.Seller{Name: "Acme Ltd", PayTo: "IBAN " + ourIBAN}
	return spec
}

func newBankShop(t *testing.T) *bankShop {
	s := &bankShop{shop: newShop(t)}
	s.rival = s.frontend("rival")
	s.owner.(*caller).Now = s.cluster.Wall
	s.rival.(*caller).Now = s.cluster.Wall
	s.cluster.LoadEvent(invoiceEvent("friday", "acme"))
	s.cluster.LoadEvent(invoiceEvent("sunday", "acme"))
	s.cluster.LoadEvent(invoiceEvent("rave", "rival"))
	return s
}

func invoiceRequest(event, name string) organizer.SellRequest {
	return organizer.SellRequest{EventAction: organizer.EventAction{Event: event}, By: "invoice", Selection: organizer.Selection{Best: 1},
		Name: name, Email: strings.ToLower(strings.ReplaceAll(name, " ", ".")) + "@example.org"}
}

func (s *bankShop) invoice(event, name string) organizer.OrderRef {
	return organizer.OrderRef{Event: event, Order: do(s.shop, organizer.Sell, invoiceRequest(event, name)).Order}
}

// books checks what an order has been paid, what it owes, what it is owed, and what it has got back.
func (s *bankShop) books(order organizer.OrderRef, want string) {
	s.Helper()
	o := do(s.shop, organizer.GetOrder, order)
	s.equal("paid, due, refund due and refunded", []int64{o.PaidMinor, o.DueMinor, o.RefundDueMinor, o.RefundedMinor}, want)
}

// A bankLine is an entry of a statement. Its mark is empty, reversal or returned.
type bankLine struct {
	minor                  int64
	name, iban, text, mark string
}

func fromSchool(minor int64, text string) bankLine {
	return bankLine{minor: minor, name: "Hill School", iban: schoolIBAN, text: text}
}

func (l bankLine) marked(mark string) bankLine {
	l.mark = mark
	return l
}

// camt returns the camt.053 of one day.
func camt(day time.Time, openingMinor int64, lines ...bankLine) organizer.BankImportRequest {
	amount := func(minor int64) string {
		direction := map[bool]string{true: "DBIT", false: "CRDT"}[minor < 0]
		return fmt.Sprintf(`<Amt Ccy="EUR">%s</Amt><CdtDbtInd>%s</CdtDbtInd>`,
			holdfast.Money{AmountMinor: max(minor, -minor), Currency: "eur"}.Decimal(), direction)
	}
	date := "<Dt>" + day.UTC().Format(time.DateOnly) + "</Dt>"
	var entries strings.Builder
	closing := openingMinor
	for _, l := range lines {
		closing += l.minor
		party := map[bool]string{true: "Cdtr", false: "Dbtr"}[(l.minor < 0) == (l.mark == "")]
		fmt.Fprintf(&entries, `<Ntry>%s<RvslInd>%t</RvslInd><Sts>BOOK</Sts><BookgDt>%s</BookgDt><NtryDtls><TxDtls><RltdPties>`+
			`<%[4]s><Nm>%[5]s</Nm></%[4]s><%[4]sAcct><Id><IBAN>%[6]s</IBAN></Id></%[4]sAcct></RltdPties><RmtInf><Ustrd>%[7]s</Ustrd></RmtInf>`+
			`</TxDtls></NtryDtls></Ntry>`, amount(l.minor), l.mark != "", date, party, l.name, l.iban, l.text)
	}
	balance := func(code string, minor int64) string {
		return "<Bal><Tp><CdOrPrtry><Cd>" + code + "</Cd></CdOrPrtry></Tp>" + amount(minor) + "<Dt>" + date + "</Dt></Bal>"
	}
	return organizer.BankImportRequest{Data: []byte(`<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.02"><BkToCstmrStmt><Stmt>` +
		"<Acct><Id><IBAN>" + ourIBAN + "</IBAN></Id><Ccy>EUR</Ccy></Acct>" + balance("OPBD", openingMinor) + balance("CLBD", closing) +
		entries.String() + "</Stmt></BkToCstmrStmt></Document>")}
}

// day returns a day after today, or before it.
func (s *bankShop) day(offset int) time.Time { return s.cluster.Wall().UTC().AddDate(0, 0, offset) }

func resultsOf(result organizer.BankImport) (all []string) {
	for _, e := range result.Items {
		all = append(all, strings.TrimSuffix(e.Result+":"+e.Reason, ":"))
	}
	return all
}

// upload imports a file after its preview, which must be the same, and then again, which must book nothing.
func (s *bankShop) upload(in organizer.BankImportRequest, want string) organizer.BankImport {
	s.Helper()
	in.DryRun = true
	preview := do(s.shop, organizer.ImportBankStatement, in)
	in.DryRun = false
	result := do(s.shop, organizer.ImportBankStatement, in)
	s.equal("the results", resultsOf(result), want)
	s.equal("the preview", preview, fmt.Sprint(result))
	if again := do(s.shop, organizer.ImportBankStatement, in); again.Booked+again.Open > 0 {
		s.Errorf("a repeat gives %v", resultsOf(again))
	}
	return result
}

func (s *bankShop) openEntries() []organizer.BankEntry {
	return do(s.shop, organizer.ListBankEntries, organizer.ListRequest{}).Items
}

func assignment(entry organizer.BankEntry, orders ...string) organizer.BankAssignment {
	return organizer.BankAssignment{BankEntryRef: organizer.BankEntryRef{Entry: entry.ID}, Orders: orders}
}

func (s *bankShop) refused(c organizer.Caller, x step, text string) {
	s.Helper()
	if err := s.send(c, x); err == nil || !strings.Contains(err.Error(), text) {
		s.Errorf("%s: %v, want an error with %q", x.row.Name, err, text)
	}
}

func TestAStatementPaysTheInvoicesThatItNames(t *testing.T) {
	s := newBankShop(t)
	exact := s.invoice("friday", "Ann Exact")
	twice := s.invoice("friday", "Tom Twice")
	part := s.invoice("friday", "Pat Part")
	first := s.invoice("sunday", "Sam First")
	second := s.invoice("friday", "Sam Second")
	typedIn := s.invoice("sunday", "Tim Typed")
	reversed := s.invoice("sunday", "Rex Reversed")
	theirs := must(organizer.Sell.Call(t.Context(), s.rival, invoiceRequest("rave", "Ray Rival")))
	do(s.shop, organizer.RecordPayment, organizer.InvoicePayment{OrderAction: organizer.OrderAction{Event: "sunday", Order: typedIn.Order}})
	s.sendEmails("sunday")
	s.must(admin.Of(s.client).OffloadEvent(t.Context(), s.finish("sunday")))

	lines := []bankLine{
		fromSchool(20_00, "tickets e1 OOO oo1, thanks"),
		fromSchool(20_00, "E1-000002"),
		fromSchool(20_00, "E1-000002"),
		fromSchool(5_00, "E1-000003"),
		fromSchool(40_00, "E2-000001 E1-000004"),
		fromSchool(21_00, "E1-000003 E2-000003"),
		fromSchool(20_00, "E2-000002"),
		fromSchool(20_00, "E2-000003"),
		fromSchool(-20_00, "E2-000003").marked("reversal"),
		fromSchool(20_00, "E3-000001"),
		fromSchool(-900_00, "Rent"),
	}
	s.upload(camt(s.day(0), 0, lines[:2]...), "[booked booked]")
	s.upload(camt(s.day(0), 0, lines...), "[known known booked booked booked open:several_orders open:maybe_recorded booked booked "+
		"open:no_reference ignored:debit]")
	s.books(exact, "[2000 0 0 0]")
	s.books(twice, "[4000 0 2000 0]")
	s.books(part, "[500 1500 0 0]")
	s.books(first, "[2000 0 0 0]")
	s.books(second, "[2000 0 0 0]")
	s.books(typedIn, "[2000 0 0 0]")
	s.books(reversed, "[0 2000 0 0]")
	s.equal("the bank's date", do(s.shop, organizer.GetOrder, exact).Payments[0].BookedOn, s.day(0).Format(time.DateOnly))
	s.equal("open entries that need attention", do(s.shop, organizer.ListAttention, organizer.None{}).OpenBankEntries, "3")

	// The other organization has its own record, and only its own invoices.
	entry := s.openEntries()[0]
	s.refused(s.owner, stepOf(organizer.AssignBankEntry, assignment(entry, theirs.Order)), "none of your orders")
	s.refused(s.owner, stepOf(organizer.AssignBankEntry, assignment(entry, "rave/"+theirs.Code)), "none of your orders")
	s.refused(s.rival, stepOf(organizer.AssignBankEntry, assignment(entry, theirs.Order)), "bank entry")
	result := must(organizer.ImportBankStatement.Call(t.Context(), s.rival, camt(s.day(0), 0, lines[3], lines[9])))
	s.equal("the rival's results", resultsOf(result), "[open:no_reference booked]")
	s.books(part, "[500 1500 0 0]")

	elsewhere := camt(s.day(0), 0, fromSchool(15_00, "E1-000003"))
	s.upload(organizer.BankImportRequest{Data: bytes.ReplaceAll(elsewhere.Data, []byte(ourIBAN), []byte(clubIBAN))}, "[open:other_account]")
	s.upload(organizer.BankImportRequest{Data: bytes.ReplaceAll(elsewhere.Data, []byte("EUR"), []byte("CHF"))}, "[open:other_currency]")
	s.upload(camt(s.day(0), 0, fromSchool(20_00, "E1-000001 as another format has it")), "[open:maybe_recorded]")
	s.upload(camt(s.day(-organization.BankDaysKept-1), 0, fromSchool(15_00, "E1-000003")), "[ignored:too_old]")

	for role := holdfast.RoleOwner; role <= holdfast.RoleAuditor; role++ {
		may := role == holdfast.RoleOwner || role == holdfast.RoleBoxOffice
		_, err := organizer.ImportBankStatement.Call(t.Context(), s.colleague(role), camt(s.day(int(role)), 0, fromSchool(1_00, "E1-000003")))
		if may && err != nil || !may && !errors.Is(err, holdfast.Denied) {
			t.Errorf("%s imports a statement: %v", role, err)
		}
	}
	s.books(part, "[700 1300 0 0]")
}

func TestStaffDecideOpenEntries(t *testing.T) {
	s := newBankShop(t)
	school := s.invoice("friday", "Hill School")
	club := s.invoice("sunday", "Chess Club")
	other := s.invoice("sunday", "Olga Other")
	s.invoice("sunday", "Fay Fourth")
	s.upload(camt(s.day(-3), 0, fromSchool(45_00, "our tickets")), "[open:no_reference]")
	s.upload(camt(s.day(-2), 45_00, bankLine{minor: 20_00, name: "Treasurer", iban: clubIBAN, text: "E2-00002"}), "[open:no_reference]")
	s.upload(camt(s.day(-1), 65_00, bankLine{minor: 900_00, name: "Stripe", iban: clubIBAN, text: "Payout"}), "[open:no_reference]")
	open := s.openEntries()
	var suggested []string
	for _, e := range open {
		for _, o := range e.Suggestions {
			suggested = append(suggested, fmt.Sprint(e.Name, " ", o.Invoice, o.FitsBy))
		}
	}
	s.equal("the suggestions", suggested, "[Hill School E1-000001[name] Treasurer E2-000002[similar_reference amount]]")
	page := do(s.shop, organizer.ListBankEntries, organizer.ListRequest{Limit: 2})
	last := do(s.shop, organizer.ListBankEntries, organizer.ListRequest{Limit: 2, Cursor: page.NextCursor})
	s.equal("the pages", []any{page.HasMore, last.HasMore, len(last.Items), last.Items[0].Name}, "[true false 1 Stripe]")

	s.refused(s.owner, stepOf(organizer.AssignBankEntry, assignment(open[0], "E1-000001=20.00", "E2-000001=20.00")), "add up")
	s.refused(s.owner, stepOf(organizer.AssignBankEntry, assignment(open[0], "E1-000001=50.00", "E2-000001")), "more than")
	s.refused(s.owner, stepOf(organizer.AssignBankEntry, assignment(open[0], "E1-000001", school.Order)), "only one part")
	split := assignment(open[0], "sunday/"+do(s.shop, organizer.GetOrder, club).Code, "e1 000001")
	do(s.shop, organizer.AssignBankEntry, split)
	do(s.shop, organizer.AssignBankEntry, split)
	s.books(club, "[2000 0 0 0]")
	s.books(school, "[2500 0 500 0]")
	s.refused(s.owner, stepOf(organizer.DismissBankEntry, split.BankEntryRef), "booked already")

	// Of two people who decide one entry at once, one wins.
	var both sync.WaitGroup
	for _, order := range []string{other.Order, "E2-000003"} {
		both.Go(func() { _ = s.send(s.owner, stepOf(organizer.AssignBankEntry, assignment(open[1], order))) })
	}
	both.Wait()
	var paid int64
	for _, o := range do(s.shop, organizer.ListOrders, organizer.OrderListRequest{EventRef: organizer.EventRef{Event: "sunday"}}).Items {
		paid += o.PaidMinor
	}
	s.equal("paid for Sunday", paid, "4000")

	do(s.shop, organizer.DismissBankEntry, organizer.BankEntryRef{Entry: open[2].ID})
	do(s.shop, organizer.DismissBankEntry, organizer.BankEntryRef{Entry: open[2].ID})
	s.equal("the open entries", s.openEntries(), "[]")
	for _, state := range []organization.BankEntryState{organization.BankEntryBooked, organization.BankEntryDismissed} {
		stored := must(conn.AskDirectory(t.Context(), s.client, query.BankEntries, query.BankEntriesRequest{Organization: "acme", State: state, Limit: 9}))
		for _, e := range stored {
			if len(e.Details) > 0 || len(e.Parts) > 0 && bytes.Contains(e.Parts[0].Payer, []byte("000000")) {
				t.Errorf("an entry in the state %d keeps readable or needless details", state)
			}
		}
	}
	audit := fmt.Sprintf("%+v", do(s.shop, organizer.ListAudit, organizer.ListRequest{}))
	if !strings.Contains(audit, "dismiss "+open[2].ID) || strings.Contains(audit, "Stripe") || strings.Contains(audit, schoolIBAN) {
		t.Errorf("the audit log must have the dismissal, and no payer: %s", audit)
	}
}

// The frontend stops after each of an import's commands in turn. The import of any other statement then finishes it.
func TestAnInterruptedImportIsFinishedOnce(t *testing.T) {
	s := newBankShop(t)
	shard := must(s.client.Event(t.Context(), client.Named("friday"))).Shard
	// The decision, three bookings, their note, and the account.
	commands := []holdfast.ShardID{holdfast.Directory, shard, shard, shard, holdfast.Directory, holdfast.Directory}
	for stop := 1; stop <= len(commands); stop++ {
		order := s.invoice("friday", "Hill School")
		number := fmt.Sprintf("E1-%06d", stop)
		in := camt(s.day(-stop), 0, fromSchool(20_00, number), fromSchool(-20_00, number).marked("reversal"), fromSchool(25_00, number+" again"))
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		answer := s.cluster.SuspendNext(commands[0], true)
		go func() {
			_, err := organizer.ImportBankStatement.Call(ctx, s.owner, in)
			ended <- err
		}()
		for _, target := range commands[1:stop] {
			<-answer.Arrived()
			next := s.cluster.SuspendNext(target, true)
			answer.Resume()
			answer = next
		}
		<-answer.Arrived()
		cancel()
		<-ended //nolint:errcheck // it may have failed or not
		answer.Resume()
		do(s.shop, organizer.ImportBankStatement, camt(s.day(0), 0))
		s.books(order, "[2500 0 500 0]")
		s.upload(in, "[known known known]")
		s.books(order, "[2500 0 500 0]")
	}
}

func TestAMissingDayShowsInTheBalances(t *testing.T) {
	s := newBankShop(t)
	date := func(offset int) string { return s.day(offset).Format(time.DateOnly) }
	has := func(want string) {
		t.Helper()
		a := do(s.shop, organizer.ListBankAccounts, organizer.None{}).Items[0]
		s.equal("complete until, and the gaps", fmt.Sprint(a.CompleteUntil, a.Gaps), want)
	}
	fee := fromSchool(-1_00, "Fee")
	s.upload(camt(s.day(-9), 10_00, fee), "[ignored:debit]")
	s.upload(camt(s.day(-6), 9_00, fee), "[ignored:debit]") // after a weekend without entries
	has(date(-6) + "[]")
	s.upload(camt(s.day(-3), 7_00, fee), "[ignored:debit]")
	has(date(-6) + "[" + date(-5) + "/" + date(-4) + "]")
	s.upload(camt(s.day(-4), 8_00, fee), "[ignored:debit]")
	has(date(-3) + "[]")
	future := s.upload(camt(s.day(9), 6_00, fee), "[ignored:debit]")
	s.equal("the day in the future", future.FutureDay, date(9))
	has(date(-3) + "[]")
}

func TestTheColumnsOfATableAreRemembered(t *testing.T) {
	s := newBankShop(t)
	order := s.invoice("friday", "Hill School")
	table := func(day int) organizer.BankImportRequest {
		return organizer.BankImportRequest{Data: []byte("Xa;Xb;Xc\n" + s.day(day).Format(time.DateOnly) + ";5.00;f\xfcr E1-000001\n")}
	}
	first := table(-1)
	s.refused(s.owner, stepOf(organizer.ImportBankStatement, first), "")
	first.Columns = []string{"date=Xa", "amount=Xb", "text=Xc"}
	first.Encoding = "windows-1252"
	first.Account = ourIBAN
	first.Currency = "EUR"
	s.upload(first, "[booked]")
	s.equal("the text", s.upload(table(0), "[booked]").Items[0].Text, "für E1-000001")
	s.books(order, "[1000 1000 0 0]")
}

func TestARefundIsPaidOnce(t *testing.T) {
	s := newBankShop(t)
	school := s.invoice("friday", "Hill School")
	club := s.invoice("sunday", "Chess Club")
	erased := s.invoice("sunday", "Eve Erased")
	byHand := s.invoice("sunday", "Hal Hand")
	s.upload(camt(s.day(0), 0, fromSchool(25_00, "E1-000001"), bankLine{minor: 20_00, name: "Chess Club", iban: clubIBAN, text: "E2-000001"},
		fromSchool(21_00, "E2-000002"), fromSchool(22_00, "E2-000003")), "[booked booked booked booked]")
	s.upload(camt(s.day(1), 0, fromSchool(-2_00, "Back for E2-000003")), "[booked]")
	s.books(byHand, "[2200 0 0 200]")
	do(s.shop, organizer.Refund, organizer.RefundRequest{OrderAction: organizer.OrderAction{Event: "sunday", Order: club.Order}, All: true})
	do(s.shop, organizer.EraseBuyer, erased)
	due := func() (all []string) {
		for _, r := range do(s.shop, organizer.ListBankRefunds, organizer.None{}).Items {
			all = append(all, fmt.Sprint(r.Invoice, " ", r.Amount.AmountMinor, " ", r.IBAN, r.Obstacle))
		}
		return all
	}
	unknown := "E2-000002 100 The buyer's account is not known."
	s.equal("the refunds", due(), fmt.Sprint([]string{"E1-000001 500 " + schoolIBAN, "E2-000001 2000 " + clubIBAN, unknown}))

	create := func() organizer.RefundFileRef {
		return organizer.RefundFileRef{File: do(s.shop, organizer.CreateRefundFile, organizer.RefundFileRequest{}).ID}
	}
	download := func(file organizer.RefundFileRef) (values []string) {
		var xml strings.Builder
		s.must(do(s.shop, organizer.DownloadRefundFile, file).Write(&xml))
		for _, match := range regexp.MustCompile(`<(?:MsgId|IBAN|InstdAmt[^>]*)>([^<]*)`).FindAllStringSubmatch(xml.String(), -1) {
			values = append(values, match[1])
		}
		return values
	}
	discarded := create()
	s.refused(s.owner, stepOf(organizer.CreateRefundFile, organizer.RefundFileRequest{}), "no refund is left")
	payOut := stepOf(organizer.PayOutRefund, organizer.RefundPayout{OrderAction: organizer.OrderAction{Event: "friday", Order: school.Order}, Refund: "1"})
	s.refused(s.colleague(holdfast.RoleSupport), payOut, discarded.File)
	s.refused(s.rival, stepOf(organizer.DownloadRefundFile, discarded), "file of refunds")
	do(s.shop, organizer.DiscardRefundFile, discarded)
	do(s.shop, organizer.DiscardRefundFile, discarded)
	s.refused(s.owner, stepOf(organizer.DownloadRefundFile, discarded), "discarded")

	file := create()
	s.equal("the file", download(file), fmt.Sprint([]string{file.File, ourIBAN, "5.00", schoolIBAN, "20.00", clubIBAN}))
	s.upload(camt(s.day(2), 0, fromSchool(-5_00, file.File+"N000"), fromSchool(-19_00, file.File+"N001")), "[booked open:no_refund]")
	s.books(school, "[2500 0 0 500]")
	s.equal("the rest of the file", download(file), fmt.Sprint([]string{file.File, ourIBAN, "20.00", clubIBAN}))
	do(s.shop, organizer.ConfirmRefundFile, file)
	do(s.shop, organizer.ConfirmRefundFile, file)
	s.refused(s.owner, stepOf(organizer.DownloadRefundFile, file), "due any more")
	s.upload(camt(s.day(3), 0, fromSchool(-20_00, file.File+"N001"), fromSchool(-20_00, discarded.File+"N001")), "[booked open:no_refund]")
	s.books(club, "[2000 0 0 2000]")

	// A refund that has come back is due again, but not to that account.
	s.upload(camt(s.day(4), 0, fromSchool(5_00, "Refund for E1-000001").marked("returned"), fromSchool(5_00, file.File+"N000")),
		"[booked open:no_refund]")
	s.equal("the refunds", due(), fmt.Sprint([]string{"E1-000001 500 The buyer's account is not known.", unknown}))
}

func TestTheSearchReadsAReferenceAsABankShowsIt(t *testing.T) {
	s := newBankShop(t)
	order := s.invoice("friday", "Hill School")
	s.invoice("friday", "Chess Club")
	s.invoice("sunday", "Chess Club")
	for _, text := range []string{"e1000001", "E1-000 OO1.", "Tickets, invoice E1-000001, thank you"} {
		if found := do(s.shop, organizer.FindOrders, organizer.FindRequest{Query: text}).Items; len(found) != 1 || found[0].Order.Order != order.Order {
			t.Errorf("%q finds %d orders, want only the first invoice", text, len(found))
		}
	}
}

// BenchmarkBankStatement imports a camt.053 whose 10,000 entries each pay an invoice. Run it with -benchtime 1x.
func BenchmarkBankStatement(b *testing.B) {
	const entries = 10_000
	cluster := testcluster.New(b, testcluster.Config{})
	c := cluster.Client()
	vault := person.NewVault(person.RandomMasterKeys(), person.StoreOf(c))
	service := New(Config{DataClient: c, Vault: vault, Now: cluster.Wall})
	defer service.Close()
	owner := holdfast.User{Organization: "acme", Email: "ann@example.org", Role: holdfast.RoleOwner}
	if err := conn.Of(c).SubmitToDirectory(b.Context(), &command.PutUser{User: owner}); err != nil {
		b.Fatal(err)
	}
	for round := range b.N {
		b.StopTimer()
		spec := invoiceEvent(fmt.Sprint("arena-", round), "acme")
		spec.Sections[0].Rows = nil
		spec.Sections[0].Capacity = entries
		event := cluster.LoadEvent(spec)
		lines := make([]bankLine, entries)
		err := parallel.Each(entries, func(i int) error {
			lines[i] = fromSchool(20_00, fmt.Sprintf("Tickets, invoice E%d-%06d", uint32(event.ID), i+1))
			h := must(c.StaffHold(b.Context(), client.StaffHoldRequest{Event: event, Selections: []client.Selection{client.General{Count: 1}}}))
			blob := must(vault.Encrypt(b.Context(), event.ID, h.ID, person.Person{Name: "Hill School"}))
			_, err := conn.Of(c).SubmitWithPerson(b.Context(), event, h.ID, blob,
				&command.Sell{Hold: h.ID, SaleKind: holdfast.SoldByInvoice, InvoiceOpen: true, Amount: h.Total()})
			return err
		})
		if err != nil {
			b.Fatal(err)
		}
		in := camt(cluster.Wall(), 0, lines...)
		b.StartTimer()
		if result := must(organizer.ImportBankStatement.Call(b.Context(), service.As([]holdfast.User{owner}, ""), in)); result.Booked != entries {
			b.Fatalf("%d entries are booked", result.Booked)
		}
	}
}
