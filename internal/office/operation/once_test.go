package operation

import (
	"bytes"
	"encoding/json"
	"errors"
	"image"
	"image/png"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/web/overload"
)

const galaFile = `name: gala
title: Gala
venue: {name: Hall, time_zone: Europe/Berlin}
starts: 2091-05-02 21:00
currency: eur
tiers: [{name: all, price: "20.00"}]
allocations: [{name: press}]
sections: [{name: Stalls, tier: all, rows: "A-C x 12"}]
checkout: {mode: test, account: acct_acme, invoices: true}
transfers: {enabled: true}
`

// shop is a cluster, and a frontend at which an owner of acme works.
type shop struct {
	*testing.T
	cluster *testcluster.Cluster
	client  *client.Client
	vault   *person.Vault
	owner   organizer.Caller
}

func newShop(t *testing.T) *shop {
	s := &shop{T: t, cluster: testcluster.New(t, testcluster.Config{})}
	s.client = s.cluster.Client()
	s.vault = person.NewVault(person.RandomMasterKeys(), person.StoreOf(s.client))
	s.owner = s.frontend("acme")
	return s
}

// frontend returns an owner at a new frontend.
func (s *shop) frontend(organization string, opts ...client.Option) organizer.Caller {
	owner := holdfast.User{Organization: organization, Email: "ann@example.org", Role: holdfast.RoleOwner}
	s.must(conn.Of(s.client).SubmitToDirectory(s.Context(), &command.PutUser{User: owner}))
	s.must(admin.Of(s.client).PutOrganization(s.Context(),
		holdfast.Organization{Name: organization, PaymentAccounts: []string{"acct_acme"}}))
	service := New(Config{DataClient: s.cluster.Client(opts...), Vault: s.vault})
	service.perStaff = overload.NewBuckets[[2]string](1e6, 1e6) // these tests read the whole state after each step
	s.Cleanup(service.Close)
	return service.As([]holdfast.User{owner}, "")
}

func (s *shop) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func do[In, Out any](s *shop, op organizer.Operation[In, Out], in In) Out {
	s.Helper()
	out, err := op.Call(s.Context(), s.owner, in)
	if err != nil {
		s.Fatalf("%s: %v", op.Row.Name, err)
	}
	return out
}

// A step is an operation with its request.
type step struct {
	row *organizer.Row
	in  any // a pointer
}

func stepOf[In, Out any](op organizer.Operation[In, Out], in In) step { return step{op.Row, &in} }

func (s *shop) send(c organizer.Caller, x step) error {
	return c.Do(s.Context(), x.row, x.in, reflect.New(x.row.Response).Interface())
}

var logPosition = regexp.MustCompile(`"(index|revision)":\d+`)

// state returns what an owner can read of the event and the organization.
func (s *shop) state() string {
	var all []any
	add := func(v any, _ error) { all = append(all, v) } // the event or its waiting room may not exist
	ctx := s.Context()
	gala := organizer.EventRef{Event: "gala"}
	add(organizer.GetEvent.Call(ctx, s.owner, gala))
	add(organizer.GetQueue.Call(ctx, s.owner, gala))
	statement, _ := organizer.GetStatement.Call(ctx, s.owner, organizer.StatementRequest{EventRef: gala})
	all = append(all, statement.Deductions)
	add(organizer.GetProgress.Call(ctx, s.owner, gala))
	add(organizer.ListHolderEmails.Call(ctx, s.owner, gala))
	add(organizer.GetRenewal.Call(ctx, s.owner, gala))
	add(organizer.ListRights.Call(ctx, s.owner, organizer.RightsRequest{EventRef: gala}))
	add(organizer.ListCodes.Call(ctx, s.owner, organizer.EventListRequest{
		EventRef: organizer.EventRef{Event: "gala"},
	}))
	add(organizer.ListEvents.Call(ctx, s.owner, organizer.EventsRequest{}))
	add(organizer.ListUsers.Call(ctx, s.owner, organizer.ListRequest{}))
	add(organizer.ListAPIKeys.Call(ctx, s.owner, organizer.ListRequest{}))
	add(organizer.ListWebhooks.Call(ctx, s.owner, organizer.None{}))
	orders, _ := organizer.ListOrders.Call(ctx, s.owner, organizer.OrderListRequest{
		EventRef: organizer.EventRef{Event: "gala"},
	})
	for _, o := range orders.Items {
		all = append(all, o, do(s, organizer.GetOrderHistory, organizer.OrderRef{Event: "gala", Order: o.Order}))
		add(organizer.ListNotes.Call(ctx, s.owner, organizer.OrderRef{Event: "gala", Order: o.Order}))
	}
	text, err := json.Marshal(all)
	s.must(err)
	return logPosition.ReplaceAllString(string(text), "")
}

// changes counts what the shard has executed for staff.
func (s *shop) changes() int {
	audited := do(s, organizer.ListEventAudit, organizer.EventListRequest{
		EventRef: organizer.EventRef{Event: "gala"},
		Limit:    200,
	})
	return len(audited.Items) + strings.Count(s.state(), "email_requested") // it has no author here
}

// interrupt sends a request with a key to a frontend that stands still once the shard has made the change. Then the
// later steps happen, and the request is repeated at another frontend, where it must succeed and change nothing.
func (s *shop) interrupt(x step, later ...step) {
	s.Helper()
	for _, p := range x.row.Parameters() {
		if p.Name == "Idempotency-Key" {
			reflect.ValueOf(x.in).Elem().FieldByIndex(p.Field.Index).SetString(x.row.Name)
		}
	}
	before := s.changes()
	frozen := s.frontend("acme")
	ended := make(chan error, 1)
	answer := s.cluster.SuspendNext(1, true)
	go func() { ended <- s.send(frozen, x) }()
	for {
		select {
		case err := <-ended:
			s.Fatalf("%s has changed nothing: %v", x.row.Name, err)
		case <-answer.Arrived():
		}
		if s.changes() > before {
			break
		}
		next := s.cluster.SuspendNext(1, true)
		answer.Resume()
		answer = next
	}
	for _, y := range later {
		s.must(s.send(s.owner, y))
	}
	want := s.state()
	repeated := s.send(s.owner, x)
	answer.Resume()
	if err := errors.Join(repeated, <-ended, s.send(s.owner, x)); err != nil {
		s.Errorf("%s: %v", x.row.Name, err)
	}
	if got := s.state(); got != want {
		s.Errorf("the repeat of %s has changed\n%s\nto\n%s", x.row.Name, want, got)
	}
}

// twice sends a request without a key twice. The second may be refused, but must change nothing.
func (s *shop) twice(x step) {
	s.Helper()
	before := s.state()
	s.must(s.send(s.owner, x))
	want := s.state()
	_ = s.send(s.owner, x)
	if got := s.state(); got != want || want == before {
		s.Errorf("%s has changed\n%s\nto\n%s\nand its repeat to\n%s", x.row.Name, before, want, got)
	}
}

func TestANewEventWithAnUnknownPaymentMethodIsRefused(t *testing.T) {
	s := newShop(t)
	misspelt := organizer.EventFile{File: strings.Replace(galaFile, "invoices: true", "methods: [card, paypall]", 1)}
	_, err := organizer.CreateEvent.Call(t.Context(), s.owner, misspelt)
	if err == nil || !strings.Contains(err.Error(), "checkout.methods") || !strings.Contains(err.Error(), "paypall") {
		t.Errorf("got %v, want an error that names the field and the method", err)
	}
	do(s, organizer.CreateEvent, organizer.EventFile{File: galaFile}) // the name is still free
}

func TestInterruptedChangesOfAnEventHappenOnce(t *testing.T) {
	s := newShop(t)
	file := galaFile + "queue: {}\n"
	version := do(s, organizer.CreateEvent, organizer.EventFile{File: file}).Version
	gala := organizer.EventAction{Event: "gala"}
	s.interrupt(stepOf(organizer.UpdateEvent, organizer.EventUpdate{
		EventAction: organizer.EventAction{Event: "gala"},
		Version:     version,
		EventFile:   organizer.EventFile{File: strings.Replace(file, "title: Gala", "title: Ball", 1)},
	}))
	var img bytes.Buffer
	s.must(png.Encode(&img, image.NewGray(image.Rect(0, 0, 4, 3))))
	s.interrupt(stepOf(organizer.PutImage, organizer.ImageRequest{
		EventAction: organizer.EventAction{Event: "gala"},
		Data:        img.Bytes(),
	}))
	s.interrupt(stepOf(organizer.PublishEvent, gala))
	s.interrupt(stepOf(organizer.OpenQueue, gala))
	s.interrupt(stepOf(organizer.PauseQueue, gala), stepOf(organizer.ResumeQueue, gala))
	s.interrupt(stepOf(organizer.ResumeQueue, gala), stepOf(organizer.PauseQueue, gala))
	for _, op := range []organizer.Operation[organizer.QueueLimit, organizer.Queue]{organizer.SetQueueRate,
		organizer.SetQueueCeiling} {
		s.interrupt(stepOf(op, organizer.QueueLimit{EventAction: organizer.EventAction{Event: "gala"}, Value: 5}),
			stepOf(op, organizer.QueueLimit{EventAction: organizer.EventAction{Event: "gala"}, Value: 7}))
	}
	s.interrupt(stepOf(organizer.SetQueueMessage, organizer.QueueMessage{
		EventAction: organizer.EventAction{Event: "gala"},
		Text:        "Soon",
	}))
	s.interrupt(stepOf(organizer.OpenSale, gala), stepOf(organizer.PauseSale, gala))
	s.interrupt(stepOf(organizer.PauseSale, gala), stepOf(organizer.OpenSale, gala))
	row := organizer.SeatsRequest{EventAction: organizer.EventAction{Event: "gala"}, Seats: []string{"Stalls/C"}}
	s.interrupt(stepOf(organizer.BlockSeats, row), stepOf(organizer.UnblockSeats, row))
	s.interrupt(stepOf(organizer.UnblockSeats, row), stepOf(organizer.BlockSeats, row))
	allocate := func(to string) step {
		return stepOf(organizer.AllocateSeats, organizer.AllocateRequest{
			EventAction: organizer.EventAction{Event: "gala"},
			Seats:       []string{"Stalls/B"},
			To:          to,
		})
	}
	s.interrupt(allocate("press"), allocate("public"))

	s.interrupt(stepOf(organizer.Sell, organizer.SellRequest{
		EventAction: organizer.EventAction{Event: "gala"},
		Selection:   organizer.Selection{Best: 2},
		By:          "cash",
		Email:       "ada@example.org",
	}))
	postpone := func(starts string) step {
		return stepOf(organizer.PostponeEvent, organizer.Postponement{
			EventAction: organizer.EventAction{Event: "gala"},
			Starts:      starts,
			Confirm:     true,
		})
	}
	s.interrupt(postpone("2092-01-01 20:00"), postpone("2093-01-01 20:00"))
	move := func(venue string) step {
		return stepOf(organizer.ChangeVenue, organizer.VenueChange{
			EventAction: organizer.EventAction{Event: "gala"},
			Name:        venue,
			Confirm:     true,
		})
	}
	s.interrupt(move("Barn"), move("Tent"))
	s.interrupt(stepOf(organizer.CloseQueue, gala))
	s.interrupt(stepOf(organizer.CloseSale, gala))
	s.interrupt(stepOf(organizer.CancelEvent, organizer.Cancellation{
		EventAction: organizer.EventAction{Event: "gala"},
		Confirm:     true,
	}))
}

func TestInterruptedChangesOfAnOrderHappenOnce(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, organizer.EventFile{File: galaFile})
	do(s, organizer.OpenSale, organizer.EventAction{Event: "gala"})
	sell := func(seats ...string) organizer.OrderAction {
		return organizer.OrderAction{Event: "gala", Order: do(s, organizer.Sell, organizer.SellRequest{
			EventAction: organizer.EventAction{Event: "gala"},
			Selection:   organizer.Selection{Seats: seats},
			By:          "invoice",
			Name:        "Ada",
			Email:       "ada@example.org",
		}).Code}
	}
	order := sell("Stalls/A/1", "Stalls/A/2")
	s.interrupt(stepOf(organizer.RecordPayment, organizer.InvoicePayment{OrderAction: order}))
	s.interrupt(stepOf(organizer.CancelInvoice, organizer.InvoiceCancellation{OrderAction: sell("Stalls/B/1")}))
	s.interrupt(stepOf(organizer.EmailOrder, order))
	s.interrupt(stepOf(organizer.AddNote, organizer.NoteRequest{OrderAction: order, Text: "Pays on Friday"}))
	tag := func(value string) step {
		return stepOf(organizer.UpdateMetadata, organizer.MetadataUpdate{OrderAction: order, Metadata: holdfast.Metadata{"crm": value}})
	}
	s.interrupt(tag("1"), tag("2"))
	s.interrupt(stepOf(organizer.EmailHolders, holderEmail("gala", "Rain")),
		stepOf(organizer.EmailHolders, holderEmail("gala", "Sun")))
	address := func(mail string) step {
		return stepOf(organizer.ChangeBuyer, organizer.BuyerChange{
			OrderAction: organizer.OrderAction{Event: "gala", Order: order.Order},
			Email:       mail,
		})
	}
	s.interrupt(address("wrong@example.org"), address("right@example.org"))
	s.interrupt(stepOf(organizer.Reseat, organizer.ReseatRequest{
		OrderAction: organizer.OrderAction{Event: "gala", Order: order.Order},
		From:        []string{"Stalls/A/1"},
		To:          []string{"Stalls/A/9"},
	}))
	refund := organizer.RefundRequest{
		OrderAction: organizer.OrderAction{Event: "gala", Order: order.Order},
		Tickets:     []string{"2"},
	}
	s.interrupt(stepOf(organizer.Refund, refund))

	refund.IdempotencyKey = organizer.Refund.Row.Name
	refund.Tickets = []string{"1"}
	if err := s.send(s.owner, stepOf(organizer.Refund, refund)); !errors.Is(err, holdfast.CommandReused) {
		t.Errorf("a key with other contents: %v, want %v", err, holdfast.CommandReused)
	}
	scan := organizer.ScanRequest{
		EventAction: organizer.EventAction{Event: "gala", IdempotencyKey: "scan"},
		Ticket:      order.Order + "-1",
		Door:        "North",
	}
	first := do(s, organizer.ScanTicket, scan)
	if again := do(s, organizer.ScanTicket, scan); again != first || !again.Passes {
		t.Errorf("a scan is %+v, and its repeat %+v", first, again)
	}
	s.twice(stepOf(organizer.UndoScan, organizer.ScanRef{
		EventRef: organizer.EventRef{Event: "gala"},
		Scan:     first.ID,
	}))
}

// withoutKey has the operations that use POST and take no idempotency key, although they change something.
var withoutKey = []*organizer.Row{
	organizer.ImportBankStatement.Row, organizer.AssignBankEntry.Row, organizer.DismissBankEntry.Row, // see bank_test.go
	organizer.CreateRefundFile.Row, organizer.ConfirmRefundFile.Row, organizer.DiscardRefundFile.Row,
	organizer.SetDeduction.Row, organizer.EraseBuyer.Row, organizer.CreateEvent.Row, organizer.PutCodes.Row, organizer.RevokeCodes.Row,
	organizer.CreateAPIKey.Row, organizer.UndoScan.Row, organizer.CreateWebhook.Row,
	organizer.CopyShow.Row, organizer.RepeatDate.Row, organizer.ImportDates.Row, organizer.SetUpVouchers.Row,
	organizer.StartRenewal.Row, organizer.DeclineRights.Row, organizer.EndRenewal.Row, // see TestTheStepsOfARenewalCanBeRepeated
	organizer.StopRehearsal.Row,                            // see TestARehearsalStartsAndStopsOnce
	organizer.ConnectPaymentAccount.Row,                    // see TestKeysOfAnAccountAreCheckedAndNeverComeBack
	organizer.ConfirmPaymentAccount.Row,                    // see TestAFormerOwnersAccountTakesNoNewEvents
	organizer.RemindWinners.Row,                            // see TestStaffExcludeEntriesAndLookAfterTheWinners
	organizer.RunPaymentSelftest.Row,                       // a repeat is another test
	organizer.SendTestEmail.Row,                            // it changes nothing
	organizer.UndoImport.Row,                               // see TestAnImportIsListedAndUndone
	organizer.ImportTickets.Row,                            // see TestALaterFileAddsChangesAndCancels
	organizer.AddToCodePool.Row, organizer.ImportScans.Row, // see TestTurnstilesGetExactCodesAndGiveTheirScans
	organizer.WithdrawConsent.Row, // a second withdrawal changes only its time
	organizer.Redeliver.Row}       // the receiver knows a repeat by its id

func TestChangesWithoutAKeyCanBeRepeated(t *testing.T) {
	s := newShop(t)
	codes := []string{"press-01", "press-02"}
	s.twice(stepOf(organizer.CreateEvent, organizer.EventFile{File: galaFile}))
	s.twice(stepOf(organizer.PutCodes, organizer.CodesRequest{
		EventRef: organizer.EventRef{Event: "gala"},
		Codes:    codes,
	}))
	s.twice(stepOf(organizer.RevokeCodes, organizer.CodeRevocation{
		EventRef: organizer.EventRef{Event: "gala"},
		Codes:    codes,
	}))
	gala := organizer.EventRef{Event: "gala"}
	s.twice(stepOf(organizer.CopyShow, organizer.ShowCopy{EventRef: gala, Name: "ball", Starts: []string{"2092-01-04 20:00"}}))
	s.twice(stepOf(organizer.RepeatDate, organizer.Repetition{EventRef: organizer.EventRef{Event: "ball"}, Weeks: 2}))
	s.twice(stepOf(organizer.ImportDates, organizer.FixtureList{EventRef: organizer.EventRef{Event: "ball"}, Data: []byte("2092-03-01 Finale")}))
	s.twice(stepOf(organizer.SetDeduction, organizer.DeductionRequest{EventRef: gala, Name: "Rent", Amount: "5"}))
	s.twice(stepOf(organizer.DeleteEvent, gala))
	s.twice(stepOf(organizer.SetUpVouchers, organizer.VoucherShopRequest{Currency: "eur", TimeZone: "UTC", Amounts: []string{"25"}}))
	do(s, organizer.CreateEvent, fileOf("revue"))
	do(s, organizer.OpenSale, organizer.EventAction{Event: "revue"})
	sold := do(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "revue"},
		Selection: organizer.Selection{Best: 1}, By: "cash", Name: "Ada", Email: "ada@example.org"})
	for range 2 {
		order := organizer.OrderRef{Event: "revue", Order: sold.Order}
		s.equal("the erasure", []any{do(s, organizer.EraseBuyer, order).Records, do(s, organizer.GetOrder, order).Name}, "[1 ]")
	}
	sam := holdfast.User{Organization: "acme", Email: "sam@example.org", Role: holdfast.RoleViewer}
	s.must(conn.Of(s.client).SubmitToDirectory(s.Context(), &command.PutUser{User: sam}))
	s.twice(stepOf(organizer.PutUser, organizer.UserRequest{Email: "sam@example.org", Role: holdfast.RoleSupport}))
	s.twice(stepOf(organizer.RemoveUser, organizer.UserRef{Email: "sam@example.org"}))
	s.twice(stepOf(organizer.CreateAPIKey, organizer.APIKeyRequest{Name: "shop", Role: holdfast.RoleViewer}))
	s.twice(stepOf(organizer.RevokeAPIKey, organizer.APIKeyRef{Name: "shop"}))
	s.twice(stepOf(organizer.CreateWebhook, organizer.WebhookSettings{URL: "https://shop.example.org"}))

	onlyReads := regexp.MustCompile(`/(search|export|preview|[a-z-]+-plans|(entrant|buyer)-searches)$`)
	for _, row := range organizer.All() {
		hasKey := row.Request.Implements(reflect.TypeFor[organizer.KeyedRequest]())
		if strings.HasPrefix(row.Route, "POST") && !hasKey && !onlyReads.MatchString(row.Route) &&
			!slices.Contains(withoutKey, row) {
			t.Errorf("%s needs the header Idempotency-Key, or a test that it can be repeated without", row.Name)
		}
	}
}

func TestTheStepsOfARenewalCanBeRepeated(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, fileOf("revue"))
	do(s, organizer.OpenSale, organizer.EventAction{Event: "revue"})
	do(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "revue"},
		Selection: organizer.Selection{Best: 2}, By: "cash", Name: "Ada", Email: "ada@example.org"})
	do(s, organizer.CreateEvent, organizer.EventFile{File: galaFile})
	do(s, organizer.PublishEvent, organizer.EventAction{Event: "gala"})
	gala := organizer.EventRef{Event: "gala"}
	start := stepOf(organizer.StartRenewal, organizer.RenewalRequest{EventRef: gala, From: "revue", Deadline: "2091-04-01 12:00"})
	s.twice(start)
	first := do(s, organizer.ListRights, organizer.RightsRequest{EventRef: gala}).Items[0]
	s.twice(stepOf(organizer.DeclineRights, organizer.RightsChoice{EventRef: gala, Tickets: []string{first.Ticket}}))
	declined := s.state()
	s.must(s.send(s.owner, start))
	s.equal("the state after a late repeat of the start", []any{s.state()}, "["+declined+"]")
	s.twice(stepOf(organizer.EndRenewal, gala))
}

func TestARehearsalStartsAndStopsOnce(t *testing.T) {
	s := newShop(t)
	s.twice(stepOf(organizer.CreateEvent, organizer.EventFile{File: galaFile}))
	operator := New(Config{DataClient: s.client}).AsOperator("acme")
	start := organizer.RehearsalRequest{EventAction: organizer.EventAction{Event: "gala", IdempotencyKey: "one"}}
	start.Visitors = 100
	ref := organizer.RehearsalRef{EventRef: organizer.EventRef{Event: "gala"}}
	for _, want := range []string{organizer.RehearsalRunning, organizer.RehearsalAborted} {
		r, err := organizer.StartRehearsal.Call(t.Context(), operator, start)
		s.must(err)
		if r.State != want || ref.Rehearsal != "" && r.ID != ref.Rehearsal {
			t.Errorf("want it %s: %+v", want, r)
		}
		ref.Rehearsal = r.ID
		_, err = organizer.StopRehearsal.Call(t.Context(), operator, ref)
		s.must(err)
	}
}
