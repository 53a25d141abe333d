package office_test

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"math"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/companytest"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/rpc/api"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// world is a small company on a cluster with certificates and one shard, so that all events share their tables. Tests add
// the tenants whose every object they must know.
type world struct {
	*testing.T
	company  *companytest.Site
	cluster  *testcluster.Cluster
	client   *client.Client // an operator's
	operator caller
	frontend *identity.Identity
	vault    *person.Vault
	events   int
}

func newWorld(t *testing.T) *world {
	site := companytest.New(t, companytest.Small)
	w := &world{T: t, company: site, cluster: site.Cluster, client: site.Operator, vault: site.Vault}
	w.operator = w.program(identity.Operator)
	w.frontend = site.Identity(identity.Payment)
	return w
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// caller talks to the node without the client, which would refuse or correct many of the test's requests.
type caller struct {
	name string
	ctx  context.Context
	conn *grpc.ClientConn
}

func (w *world) program(role identity.Role) caller {
	c, err := grpc.NewClient(w.cluster.Leader(), grpc.WithTransportCredentials(w.company.Identity(role).ClientCredentials()))
	w.must(err)
	w.Cleanup(func() { c.Close() })
	return caller{string(role), w.Context(), c}
}

func (w *world) hire(name, organization string, role holdfast.UserRole) holdfast.User {
	u := holdfast.User{Organization: organization, Email: name + "@example.org", Role: role}
	w.must(conn.Of(w.client).SubmitToDirectory(w.Context(), &command.PutUser{User: u}))
	return u
}

// user gives a person a role, and returns a caller with a token for that organization.
func (w *world) user(name, organization string, role holdfast.UserRole) caller {
	u := w.hire(name, organization, role)
	token, _, err := w.frontend.SignUser(u)
	w.must(err)
	c := w.program(identity.Payment)
	c.name = fmt.Sprintf("%s, %s of %s", name, role, organization)
	c.ctx = metadata.AppendToOutgoingContext(c.ctx, "authorization", "Bearer "+token)
	return c
}

// submit sends a command with a new id. The cluster's clock stands still.
func (c caller) submit(event holdfast.EventID, cmd command.Command) (result command.Result, err error) {
	var random [10]byte
	rand.Read(random[:])
	*cmd.Head() = command.Header{Event: event,
		ID: holdfast.NewCommandID(holdfast.Clock(0).Add(30*time.Second), random).ForEvent(event)}
	batch := &api.Batch{Shard: 1, Commands: command.Append(nil, cmd)}
	if cmd.Head().Kind.ForDirectory() {
		batch.Shard = uint32(holdfast.Directory)
	}
	answer, err := api.NewClaimsClient(c.conn).Submit(c.ctx, batch)
	if err != nil {
		return result, conn.ToError(err)
	}
	_, err = command.DecodeResult(answer.GetResults(), &result)
	return result, err
}

// read returns the bytes of an answer, of all its pages, or of the first page of an endless stream.
func (c caller) read(row *query.Row, event holdfast.EventID, request any) (answer []byte, err error) {
	ctx, cancel := context.WithCancel(c.ctx)
	defer cancel()
	req := &api.ReadRequest{Read: row.Name, Request: codec.Append(nil, request)}
	if !row.Is(query.OfDirectory) {
		req.Shard = 1
	}
	if row.OfEvent() {
		req.Event = uint32(event)
	}
	var page *api.ReadAnswer
	if row.Is(query.Paged) {
		var pages grpc.ServerStreamingClient[api.ReadAnswer]
		for pages, err = api.NewReadsClient(c.conn).Stream(ctx, req); err == nil && (page == nil || !row.Is(query.Endless)); {
			page, err = pages.Recv()
			answer = append(answer, page.GetAnswer()...)
		}
	} else {
		page, err = api.NewReadsClient(c.conn).Get(ctx, req)
		answer = page.GetAnswer()
	}
	if err != nil && err != io.EOF {
		return nil, conn.ToError(err)
	}
	return answer, nil
}

// tenant is an event of an organization with one object of each kind.
type tenant struct {
	spec      eventspec.Spec
	event     holdfast.EventID
	buyer     holdfast.BuyerID
	person    person.Person
	hold      holdfast.HoldID // open
	link      holdfast.HoldID // that of an open payment link
	order     holdfast.OrderID
	orderCode holdfast.OrderCode
	effect    holdfast.EffectID // a refund that has failed
	code      holdfast.AccessCode
	invited   holdfast.AccessCode
	promo     holdfast.PromoCode
	emailHash holdfast.EmailHash
	rehearsal string // exists after world.rehearse
}

// imaginary returns a tenant whose objects do not exist.
func (w *world) imaginary(organization string) *tenant {
	w.events++
	name := fmt.Sprintf("%s-%d", organization, w.events)
	t := &tenant{
		buyer:     holdfast.BuyerID{1, byte(w.events)},
		code:      eventspec.AccessCodeOf("code-" + name),
		promo:     eventspec.PromoOf(name),
		person:    person.Person{Name: "Buyer of " + name, Email: email.MustParse("buyer@" + name + ".example")},
		invited:   email.MustParse("guest@" + name + ".example").AccessCode(),
		emailHash: holdfast.EmailHash{1},
		effect:    1 << 40,
		orderCode: 1,
		rehearsal: fmt.Sprintf("rh_%d", w.events),
	}
	rand.Read(t.hold[:])
	rand.Read(t.link[:])
	rand.Read(t.order[:])
	at := func(d time.Duration) eventspec.LocalTime {
		return eventspec.LocalTime{UnixMs: w.cluster.Wall().Add(d).UnixMilli()}
	}
	t.spec = eventspec.Spec{
		Name:         name,
		Title:        "Title of " + name,
		Organization: organization,
		Currency:     "eur",
		Tiers:        []eventspec.Tier{{Name: "seat", PriceMinor: 20_00}},
		Sections:     []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 20}},
		Details: eventspec.Details{
			Show:  name + "-show",
			Image: eventspec.Image{Hash: sha256.Sum256([]byte(organization)), Width: 1, Height: 1},
		},
		Queue:     eventspec.QueueRules{Enabled: true, Identity: eventspec.ByLink},
		HoldRules: eventspec.HoldRules{ManyOpenHolds: true},
		Phases: []eventspec.Phase{
			{Name: "sale", Opens: at(-time.Hour)},
			{
				Name:      "friends",
				Opens:     at(time.Hour),
				Audience:  eventspec.ForAddresses,
				Addresses: []holdfast.AccessCode{t.invited},
			},
		},
		PaymentRules: eventspec.PaymentRules{
			Mode:          holdfast.ModeTest,
			Account:       "acct_" + organization,
			AllowInvoices: true,
			BankTransfer:  true,
			Promos:        []eventspec.Promo{{Code: t.promo, Bps: 5000}},
		},
		Seller: eventspec.Seller{Name: "Seller", PayTo: "DE02120300000000202051"},
	}
	return t
}

// tenant creates an event of an organization, with its objects.
func (w *world) tenant(name string) *tenant {
	t := w.imaginary(name)
	ctx := w.Context()
	applied, err := eventplan.Put(ctx, w.client, t.spec)
	w.must(err)
	t.event = applied.ID
	t.emailHash = w.vault.EmailHash(name, t.person.Email)
	do := func(cmd command.Command) command.Result {
		w.Helper()
		result, err := w.operator.submit(t.event, cmd)
		if err != nil || result.Outcome != holdfast.OK {
			w.Fatalf("%s: %s, %v, want %v", cmd.Head().Kind, result.Outcome.String(), err, holdfast.OK)
		}
		return result
	}
	hold := func(seats ...holdfast.SeatIndex) holdfast.HoldID {
		return do(&command.Hold{
			Buyer:      t.buyer,
			Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats}},
		}).Hold
	}
	do(&command.SetSale{State: holdfast.SaleOpen})
	do(&command.PutImage{Data: []byte(name)}) // one for each organization, because a shard has room for few
	do(&command.PutCodes{Codes: []holdfast.AccessCode{t.code}})
	sold := hold(0, 1)
	amount := holdfast.Money{AmountMinor: 20_00, Currency: "eur"}
	t.hold = hold(2)
	t.order = sold.Order()
	t.link = do(&command.StaffHold{Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Count: 1}}}).Hold
	quote, err := w.client.Quote(ctx, applied.EventRef, t.link, holdfast.PromoCode{})
	w.must(err)
	do(&command.SendPaymentLink{Hold: t.link, AmountMinor: quote.Total.AmountMinor})
	_, err = conn.Of(w.client).SubmitToShard(ctx, applied.Shard, &command.Subscribe{Emails: true})
	w.must(err)
	transfer := hold(19)
	blob, err := w.vault.Encrypt(ctx, t.event, transfer, person.Person{Name: "Payer", Email: email.MustParse("payer@example.org")})
	w.must(err)
	do(&command.BeginBankTransfer{Buyer: t.buyer, Hold: transfer, AmountMinor: 20_00, EmailHash: holdfast.EmailHash{2},
		Traits: holdfast.Traits{holdfast.Mailbox: {2}}, Person: blob})
	link, err := w.client.GetPaymentLink(ctx, applied.EventRef, transfer)
	w.must(err)
	do(&command.DecideBankTransfer{Hold: transfer, Confirm: link.Transfer.Reference})
	blob, err = w.vault.Encrypt(ctx, t.event, sold, t.person)
	w.must(err)
	do(&command.PutPerson{Hold: sold, Ciphertext: blob})
	do(&command.BeginPayment{
		Buyer:     t.buyer,
		Hold:      sold,
		Attempt:   1,
		Amount:    amount,
		Promo:     t.promo,
		EmailHash: t.emailHash,
		Capture:   holdfast.CaptureAutomatic,
	})
	do(&command.Sell{
		Hold:     sold,
		SaleKind: holdfast.SoldByPayment,
		Attempt:  1,
		Amount:   amount,
		Payment:  "pi_" + t.spec.Name,
		Mode:     holdfast.ModeTest,
		Account:  t.spec.PaymentRules.Account,
	})
	t.effect = do(&command.Refund{
		Order:  t.order,
		Reason: holdfast.RefundOrganizer,
		Seats:  []holdfast.SeatIndex{1},
	}).Effect
	do(&command.AckEffect{Effect: t.effect, Result: holdfast.EffectFailed, Amount: holdfast.Money{Currency: "eur"}})
	order, err := w.client.GetOrder(ctx, applied.EventRef, t.order)
	w.must(err)
	t.orderCode = order.Code
	do(&command.PutInvitation{ExpiresMs: math.MaxInt64,
		User: holdfast.User{Organization: name, Email: "invited@" + name + ".example", Role: holdfast.RoleViewer}})
	do(&command.PutVenue{Organization: name, Slug: "barn", Venue: eventspec.Venue{Name: "Barn of " + name}, TimeZone: "UTC"})
	do(&command.PutSeatingPlan{Organization: name, Slug: "barn", Plan: organization.NewSavedPlan("Seated", &t.spec)})
	do(&command.PutVenue{Organization: name, Slug: t.names()["venue"],
		Venue: eventspec.Venue{Name: "Barn of " + name}, TimeZone: "UTC"})
	do(&command.PutSeatingPlan{Organization: name, Slug: t.names()["venue"],
		Plan: organization.NewSavedPlan(t.names()["plan"], &t.spec)})
	do(&command.PutWebhook{Organization: name, Secret: organization.EncryptedSecret{1},
		Webhook: organization.Webhook{ID: "wh_" + name, URL: "https://hooks." + name + ".invalid"}})
	do(&command.PutPaymentAccount{Keys: organization.EncryptedSecret{1}, Account: organization.PaymentAccount{
		Provider:     "sandbox",
		Organization: name, ID: "acct_own_" + name, Mode: holdfast.ModeTest, PublishableKey: "pk_test_" + name}})
	do(&command.RecordEmailProblem{Organization: name, Address: holdfast.EmailHash{1}, Transfer: t.order})
	do(&command.RecordDelivery{Organization: name, Webhook: "wh_" + name, Delivery: organization.Delivery{
		Message: "msg_" + t.spec.Name, Event: t.event, Order: t.order, OrderCode: t.orderCode.String()}})
	return t
}

// rehearse starts a tenant's rehearsal. Not every tenant has one, because a site runs one at a time.
func (w *world) rehearse(t *tenant) {
	w.must(conn.Of(w.client).SubmitToDirectory(w.Context(), &command.StartRehearsal{
		Organization: t.spec.Organization,
		Rehearsal:    t.rehearsal,
		Original:     t.spec.Name,
		Key:          make([]byte, organization.RehearsalKeyBytes),
		Plan:         organization.RehearsalPlan{Visitors: 100, Generators: 1, ArrivalSeconds: 1, SaleSeconds: 1},
	}))
}
