package companytest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/accounts"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/golden"
	"github.com/holdfast-db/holdfast/internal/testkit/memcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
)

// This file plays the chapters of story_test.go in virtual time, and writes down every request with its whole answer,
// and the emails and webhooks that it causes. notation_test.go says how they are written.

const (
	siteURL = "https://tickets.example.org"
	// Each step and each chapter begins at a fixed time, so that a new step changes the times of its own chapter only.
	stepTime    = time.Second
	chapterTime = 3 * time.Minute
)

// storyBegins is three days before Europe's clocks change, and a week before the end of a quarter.
var storyBegins = time.Date(2027, time.March, 25, 16, 0, 0, 0, time.UTC)

// After a change, run this test with -rewrite, and read the diff as a ticketing manager and an accountant would.
//
//holdfast:race
func TestTranscript(t *testing.T) {
	t.Parallel()
	receiver := newReceiver(t)
	testcluster.InBubble(t, func(t *testing.T) {
		time.Sleep(time.Until(storyBegins))
		tr := newTranscript(t, receiver)
		for i, chapter := range chapters {
			tr.waitUntil(storyBegins.Add(time.Duration(i)*chapterTime + stepTime))
			tr.notation.beginFile()
			chapter.play(tr)
			golden.Compare(t, fmt.Sprintf("testdata/%d-%s.txt", i+1, chapter.name), tr.notation.text())
		}
		tr.checkNothingIsMissing()
	})
}

type transcript struct {
	*testing.T
	*Site
	frontend *Frontend
	notation *notation
	receiver *receiver
	// The transcript is the worker for emails and webhooks.
	worker   *client.Client
	handlers map[holdfast.EffectKind]paymentworker.EffectHandler
	leases   uint64 // so far

	seen      map[string]bool     // operations that have succeeded, emails and webhooks
	lastEmail map[string]string   // by address
	told      map[string][]string // by address: the reasons of all emails from the outbox
	guests    int

	mu     sync.Mutex
	emails []mail.Message // that are not written down yet

	cast
}

func newTranscript(t *testing.T, r *receiver) *transcript {
	s := newSite(t, Small, true)
	tr := &transcript{T: t, Site: s, receiver: r, notation: newNotation(s, r.URL), worker: s.client(s.paymentFrontend),
		seen: map[string]bool{}, lastEmail: map[string]string{}, told: map[string][]string{}}
	time.Sleep(time.Until(storyBegins.Add(37 * time.Millisecond))) // so that no ticker of the frontend fires with a step
	hookRules := webhook.Config{AllowPrivate: true}
	tr.handlers = tr.messageHandlers(hookRules)
	tr.frontend = s.Serve(func(cfg *frontend.Config) {
		var err error
		cfg.Listener, err = memcluster.NewNetwork(1).Host("shop").Listen("shop:443") // requests go to the handler
		s.must(err)
		cfg.PublicURL = siteURL
		cfg.Email = tr
		cfg.Mailbox = nil
		cfg.Webhooks = hookRules
		cfg.OwnAccounts = tr.ownAccounts(cfg)
	})
	s.fromSandbox = tr.siteFor("203.0.113.1")
	s.must(s.Sandbox.AddEndpoint(sandbox.Endpoint{URL: siteURL + accounts.WebhookPath, Secret: sandboxSecret}))

	return tr
}

func (t *transcript) messageHandlers(hookRules webhook.Config) map[holdfast.EffectKind]paymentworker.EffectHandler {
	s := t.Site
	c := t.worker
	orders := ordersummary.NewOrderReader(c)
	signer, err := s.Secrets.TicketSigner(t.Context(), c)
	s.must(err)
	receipts, err := mail.NewReceipts(mail.ReceiptsConfig{Orders: orders, PersonalData: person.StoreOf(c),
		Vault: s.Vault, Sender: t, Signer: signer, Brands: brand.NewCache(c, brand.Theme{}),
		FriendLinks: s.Secrets, PublicURL: siteURL,
		OrderLink: func(event holdfast.EventID, order holdfast.OrderID, version uint16) string {
			return siteURL + s.Secrets.OrderPath(event, order, version)
		},
		PaymentLinkPath: s.Secrets.PaymentLinkPath,
		OfferLink: func(event holdfast.EventRef, offer holdfast.HoldID) string {
			return siteURL + s.Secrets.OfferPath(event, offer)
		},
	})
	s.must(err)
	hooks, err := webhook.New(webhook.Options{Config: hookRules, Client: c, Orders: orders, Vault: s.Vault,
		PersonalData: person.StoreOf(c)})
	s.must(err)
	t.Cleanup(hooks.Close)
	_, err = conn.Of(c).SubmitToShard(t.Context(), s.Everything.Shard, &command.Subscribe{Emails: true})
	s.must(err)
	return map[holdfast.EffectKind]paymentworker.EffectHandler{
		holdfast.EffectReceipt: receipts.Handle,
		holdfast.EffectNotify:  hooks.Handle,
	}
}

// ownAccount has the keys of an account that an organization can connect.
var ownAccount = organizer.PaymentKeysRequest{SecretKey: "sk_test_own", PublishableKey: "pk_test_own",
	WebhookSecrets: []string{"whsec_own"}, Methods: []string{"card", "ideal"}, RequestsPerSecond: 150}

func (t *transcript) ownAccounts(cfg *frontend.Config) *checkout.OwnAccounts {
	bank, err := sandbox.New(sandbox.Config{Account: "acct_own", SecretKey: payment.NewSecret(ownAccount.SecretKey),
		PublishableKey: payment.NewSecret(ownAccount.PublishableKey)})
	t.must(err)
	t.Cleanup(func() { bank.Close() })
	return &checkout.OwnAccounts{
		Store: &accounts.Store{Client: cfg.Client, Vault: cfg.Persons,
			Connector: stripe.Connector{BaseURL: "http://127.0.0.1", Transport: bank.Transport()}},
		Worker: paymentworker.Config{Client: cfg.Client, Name: "own", ReconcileEvery: -1, Stats: &paymentworker.Stats{}},
		Info:   cfg.Payments.ProviderInfo(),
	}
}

// siteFor returns the frontend as it serves an IP address.
func (t *transcript) siteFor(address string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithCancel(r.Context()) // as a server does
		defer cancel()
		r.RemoteAddr = address + ":1000"
		t.frontend.Handler().ServeHTTP(w, r.WithContext(ctx))
	})
}

// receiver is an organizer's server. It runs outside virtual time, because webhooks need a socket.
type receiver struct {
	*httptest.Server
	mu     sync.Mutex
	bodies [][]byte
}

func newReceiver(t *testing.T) *receiver {
	r := &receiver{}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		body, _ := io.ReadAll(request.Body) // a part of a body is no JSON, which fails the test
		r.mu.Lock()
		defer r.mu.Unlock()
		r.bodies = append(r.bodies, body)
		w.Header().Set("Connection", "close") // an open socket would stop virtual time
	}))
	t.Cleanup(r.Close)
	return r
}

// take empties a list that a mutex guards, and returns what it had.
func take[T any](mu *sync.Mutex, list *[]T) []T {
	mu.Lock()
	defer mu.Unlock()
	taken := *list
	*list = nil
	return taken
}

// Deliver implements mail.Sender.
func (t *transcript) Deliver(_ context.Context, m mail.Message) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.emails = append(t.emails, m)
	return nil
}

func (t *transcript) waitUntil(at time.Time) {
	if time.Now().After(at) {
		t.Fatalf("it is %v already, want at most %v: split the chapter", time.Now().UTC(), at)
	}
	time.Sleep(time.Until(at))
	t.Cluster.Advance(at.Sub(t.Cluster.Wall()))
	synctest.Wait()
}

// step writes a heading and does something. When the payment worker is done, it sends the emails and webhooks one after
// the other, so that each sees the same state in every run.
func (t *transcript) step(heading string, do func()) {
	t.waitUntil(time.Now().Truncate(stepTime).Add(stepTime))
	t.notation.heading(heading)
	do()
	time.Sleep(stepTime * 9 / 10)
	synctest.Wait()
	t.writeMessages("")
	defer t.checkOneEmailEach(heading, maps.Clone(t.told))
	for due := t.leaseMessages(); len(due) > 0; due = t.leaseMessages() {
		for _, e := range due {
			t.must(t.handlers[e.Kind](t.Context(), e))
			t.must(t.worker.ReportEffect(t.Context(), client.EffectReport{Effect: e.ID, Event: e.Event,
				Result: holdfast.EffectDone, Amount: holdfast.Money{Currency: "eur"}}))
			t.writeMessages(e.Reason.String())
		}
	}
}

// awaitPoll is a step in which the frontend finds work by polling. The shard's clock stands still meanwhile.
func (t *transcript) awaitPoll(heading string) {
	t.step(heading, func() { time.Sleep(15 * time.Second) })
}

// leaseMessages returns the emails and webhooks that are due. Refunds that were made at once end in any order, so it
// sorts.
func (t *transcript) leaseMessages() []holdfast.Effect {
	t.leases++
	lease, err := paymentworker.Lease(t.Context(), t.worker, query.LeaseRequest{
		Shard:    t.Everything.Shard,
		Worker:   "transcript",
		Sequence: t.leases,
		Kinds:    []holdfast.EffectKind{holdfast.EffectReceipt, holdfast.EffectNotify},
		Max:      query.LeasesMax,
	})
	t.must(err)
	order := func(e holdfast.Effect) string { return t.notation.names[e.Hold.Order().String()] }
	refund := func(e holdfast.Effect) uint16 {
		if e.Reason != holdfast.NotificationRefunded {
			return 0
		}
		return e.Refund
	}
	return slices.SortedFunc(slices.Values(lease.Effects), func(a, b holdfast.Effect) int {
		return cmp.Or(cmp.Compare(order(a), order(b)), cmp.Compare(refund(a), refund(b)), cmp.Compare(a.ID, b.ID))
	})
}

// writeMessages writes down the emails and webhooks that have arrived. Emails that a frontend sends itself have no
// reason.
func (t *transcript) writeMessages(reason string) {
	for _, m := range take(&t.mu, &t.emails) {
		missingvalue.CheckEmail(t, m.Subject, m.Text, m.HTML, m.Tickets, m.Invoice)
		t.seen["email "+reason] = true
		t.seen["subject "+m.Subject] = true
		t.lastEmail[m.To.Email.String()] = m.Text
		if reason != "" {
			t.told[m.To.Email.String()] = append(t.told[m.To.Email.String()], reason)
		}
		t.notation.email(reason, m)
	}
	for _, body := range take(&t.receiver.mu, &t.receiver.bodies) {
		var message organizer.WebhookMessage
		t.must(json.Unmarshal(body, &message))
		t.seen["webhook "+message.Type] = true
		t.notation.json("webhook", body)
	}
}

// emailed returns the first group of a pattern in the last email to an address.
func (t *transcript) emailed(address, pattern string) string {
	t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(t.lastEmail[address])
	if found == nil {
		t.Fatalf("the last email to %s lacks %s:\n%s", address, pattern, t.lastEmail[address])
	}
	return found[1]
}

// unwritten plays steps that only repeat what the transcript has elsewhere.
func (t *transcript) unwritten(play func()) {
	written := t.notation
	seen := t.seen
	t.notation = written.scratch()
	t.seen = map[string]bool{}
	play()
	t.notation = written
	t.seen = seen
}

// staff is a member of staff who is signed in.
type staff struct {
	*transcript
	name   string
	client *organizer.Client
}

// call writes down an operation that must succeed.
func call[In, Out any](s staff, op organizer.Operation[In, Out], in In) (out Out) {
	s.Helper()
	answer, err := s.try(op.Row, &in)
	if err != nil {
		s.Errorf("%s: %v", op.Row.Name, err)
		return out
	}
	s.seen["operation "+op.Row.Name] = true
	if answer != nil {
		s.must(json.Unmarshal(answer, &out))
	}
	return out
}

// refused writes down an operation that must be refused.
func refused[In, Out any](s staff, op organizer.Operation[In, Out], in In) {
	s.Helper()
	if _, err := s.try(op.Row, &in); !errors.As(err, new(*organizer.Error)) {
		s.Errorf("%s: got %v, want a refusal", op.Row.Name, err)
	}
}

// try returns the answer if that is JSON.
func (s staff) try(row *organizer.Row, in any) (answer json.RawMessage, err error) {
	var out any = &answer
	if row.Response.Name() == "File" {
		out = &organizer.File{}
	}
	c := *s.client
	c.HTTP = &http.Client{Transport: recorder{s.transcript, "192.0.2.200"}}
	s.step(s.name+": "+row.Name, func() { err = c.Do(s.Context(), row, in, out) })
	return answer, err
}

// recorder passes requests from an IP address to the frontend, and writes them down with their answers.
type recorder struct {
	*transcript
	address string
}

func (r recorder) RoundTrip(request *http.Request) (*http.Response, error) {
	sent := readAgain(&request.Body)
	response, err := sandbox.HandlerTransport(r.siteFor(r.address)).RoundTrip(request)
	if err == nil {
		r.notation.exchange(request, sent, response, readAgain(&response.Body))
	}
	return response, err
}

// readAgain returns a body that is in memory, and leaves it to be read again.
func readAgain(body *io.ReadCloser) []byte {
	if *body == nil {
		return nil
	}
	content, _ := io.ReadAll(*body)
	*body = io.NopCloser(bytes.NewReader(content))
	return content
}

// guest is a browser in a network of its own.
type guest struct {
	*transcript
	name, email string
	browser     *webtest.Browser
}

func (t *transcript) newGuest(name, email, language string) guest {
	t.guests++
	b := webtest.NewBrowser(t)
	b.Header.Set("Accept-Language", language)
	b.HTTP.Transport = recorder{t, fmt.Sprintf("198.18.%d.1", t.guests)}
	return guest{t, name, email, b}
}

// api writes down a request that must succeed, such as "POST /events/hamlet/holds". Its body is formatted as by
// fmt.Sprintf.
func (g guest) api(request, body string, arguments ...any) webtest.Response {
	g.Helper()
	operation, a := g.try(request, fmt.Sprintf(body, arguments...))
	if a.Status >= http.StatusBadRequest {
		g.Errorf("%s: %d %s", request, a.Status, a.Body)
	}
	g.seen["request "+operation] = true
	return a
}

// refused is api for a request that must be refused.
func (g guest) refused(request, body string, arguments ...any) {
	g.Helper()
	if _, a := g.try(request, fmt.Sprintf(body, arguments...)); a.Status < http.StatusBadRequest {
		g.Errorf("%s: got %d, want a refusal", request, a.Status)
	}
}

func (g guest) try(request, body string) (operation string, a webtest.Response) {
	g.Helper()
	method, path, _ := strings.Cut(request, " ")
	path = "/api/v1" + path
	_, described := webtest.Described().Operation(method, path)
	operation = fmt.Sprint(described["operationId"])
	var in any
	if body != "" {
		in = json.RawMessage(body)
	}
	g.step(g.name+": "+operation, func() { a = g.browser.Do(method, siteURL+path, in) })
	webtest.CheckResponse(g, method, path, a)
	return operation, a
}

// field returns a text of an answer.
func field(a webtest.Response, name string) string {
	var fields map[string]any
	a.Into(&fields)
	return fmt.Sprint(fields[name])
}

// signIn signs a member of staff in with an emailed code.
func (t *transcript) signIn(o *company.Organization, role holdfast.UserRole) staff {
	name := role.String() + " of " + o.Title
	g := t.newGuest(name, o.Staff(role).Email, "en")
	state := field(g.api("POST /login/email", `{"email": %q}`, g.email), "state")
	session := g.api("POST /login/email/session", `{"state": %q, "code": %q}`, state, t.emailed(g.email, emailedCode))
	return staff{t, name, &organizer.Client{URL: siteURL, Token: field(session, "session")}}
}

// atBank has something happen to a payment at the provider, which tells the site by a webhook.
func (t *transcript) atBank(ref string, act sandbox.Act, arguments sandbox.ActArguments) {
	t.Helper()
	ref, _, _ = strings.Cut(ref, "_secret_")
	var err error
	t.step(strings.TrimSpace(fmt.Sprint("at the provider: ", act, " ", ref, " ", arguments.Method)),
		func() { err = t.Sandbox.Act(payment.Ref(ref), act, arguments) })
	t.must(err)
}

const inVoucherTests = "the company has its voucher shop only at the end; see checkout_voucher_test.go of frontend"

// notInTranscript says why the transcript lacks something.
var notInTranscript = map[string]string{
	"request postAttendee":         "no event of the company emails attendees; TestTheBuyerCorrectsAnAttendeesAddressThatHasBounced has it",
	"operation getRehearsalReport": "a report needs a crowd, and has measured times",
	"operation listTurnstileCodes": inImportTests, "operation exportTurnstileCodes": inImportTests, "operation addToCodePool": inImportTests,
	"operation listImports": inImportTests, "operation getImport": inImportTests, "operation undoImport": inImportTests,
	"operation importScans": inImportTests, "operation getCustomer": inImportTests, "operation withdrawConsent": inImportTests,

	"operation listBankTransfers": inTransferTests, "operation recordBankTransfer": inTransferTests,
	"email bank_transfer_reminder": inTransferTests,

	"operation previewRenewal": inRenewalTests, "operation startRenewal": inRenewalTests, "operation getRenewal": inRenewalTests,
	"operation extendRenewal": inRenewalTests, "operation endRenewal": inRenewalTests, "operation listRights": inRenewalTests,
	"operation findRights": inRenewalTests, "operation exportRights": inRenewalTests, "operation claimRights": inRenewalTests,
	"operation declineRights": inRenewalTests, "operation emailRights": inRenewalTests, "operation getWishBallot": inRenewalTests,
	"email first_right": inRenewalTests, "email first_right_reminder": inRenewalTests,

	"email voucher_expiring": "it comes after a year at the earliest; see voucher_shop_test.go of fsm",

	"request getVouchers": inVoucherTests, "request postVoucher": inVoucherTests, "request deleteVoucher": inVoucherTests,
	"request postCredit": inVoucherTests, "request deleteCredit": inVoucherTests,

	"request getGames": inGameTests, "request postGameTransfer": inGameTests, "request postGameReturn": inGameTests,
	"request postGameTakeBack": inGameTests, "operation listTicketGames": inGameTests, "operation changeGame": inGameTests,
	"email game_cancelled": inGameTests, "email game_detached": inGameTests,
	"webhook order.game_cancelled": inGameTests, "webhook order.game_detached": inGameTests,

	"request getOtherDates": inBasketTests, "request addToBasket": inBasketTests, "request getBasket": inBasketTests,
	"request releaseBasket": inBasketTests,

	"request openAPI":           "it is openapi.yaml",
	"request stream":            "it never ends",
	"request postDonation":      "the company takes no donations; see checkout_donation_test.go of frontend",
	"request beginDeviceLogin":  "it needs a provider of OpenID Connect",
	"request finishDeviceLogin": "it needs a provider of OpenID Connect",

	"email captured": onlyWebhook, "email refund_granted": onlyWebhook,
	"email details_changed": onlyWebhook, "email erased": onlyWebhook, "email metadata_changed": onlyWebhook,
	"email dispute_inquiry": onlyWebhook, "email payment_corrected": onlyWebhook, "email add_ons_bought": onlyWebhook,
}

const inTransferTests = "a transfer takes days; see checkout_banktransfer_test.go of frontend"

const inImportTests = "the company has no turnstiles and no mailing list; see import_test.go of checkouthttp"

const inRenewalTests = "the company sells no season; see shop_renewal_test.go of frontend"

const inGameTests = "the company sells no season; see orders_seasongames_test.go of frontend"

const inBasketTests = "the company's buyers buy one date at a time; see basket_test.go of frontend"

const onlyWebhook = "only webhooks get it"

// checkNothingIsMissing fails for each operation, request of buyers, email and webhook that no chapter has.
func (t *transcript) checkNothingIsMissing() {
	t.checkReversals()
	var wanted []string
	for _, row := range organizer.All() {
		wanted = append(wanted, "operation "+row.Name)
	}
	for _, path := range webtest.Described().Doc["paths"].(map[string]any) {
		for _, method := range path.(map[string]any) {
			if described, ok := method.(map[string]any); ok {
				wanted = append(wanted, fmt.Sprint("request ", described["operationId"]))
			}
		}
	}
	for reason := holdfast.NotificationPaid; !strings.HasPrefix(reason.String(), "notification_reason_"); reason++ {
		wanted = append(wanted, "email "+reason.String())
	}
	for _, topic := range webhook.Topics() {
		wanted = append(wanted, "webhook order."+topic)
	}
	for _, what := range wanted {
		if excuse := notInTranscript[what]; t.seen[what] == (excuse != "") {
			t.Errorf("%s: in the transcript: %t, excuse: %q; want either a step in story_test.go or an excuse",
				what, t.seen[what], excuse)
		}
	}

	for _, begins := range t.subjectsOfLetters() {
		isSeen := false
		for what := range t.seen {
			isSeen = isSeen || strings.HasPrefix(what, "subject "+begins)
		}
		if !isSeen {
			t.Errorf("no email has a subject that begins with %q: add a step to story_test.go", begins)
		}
	}
}

// subjectsOfLetters returns how the subjects of the emails begin that frontends send themselves. No table has them, so
// it reads the source.
func (t *transcript) subjectsOfLetters() (subjects []string) {
	files, err := filepath.Glob("../../web/*/*.go")
	t.must(err)
	subject := regexp.MustCompile(`letter\.Subject = [^"]*"([^"{]*)`)
	for _, file := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		source, err := os.ReadFile(file)
		t.must(err)
		for _, found := range subject.FindAllSubmatch(source, -1) {
			subjects = append(subjects, string(found[1]))
		}
	}
	if len(subjects) == 0 {
		t.Errorf("no file of a frontend matches %s", subject)
	}
	return subjects
}
