package frozenlog

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// This file writes a log with every command of the directory, for which there is no reference model.

const (
	startMs  = 1_900_000_000_000
	dayMs    = 24 * 60 * 60 * 1000
	operator = "operator/ben"
	owner    = "acme/anna@example.org"
	frontend = "payment/f1"
)

type directoryScript struct{ *script }

func directoryRun(t *testing.T) *Run {
	s := &directoryScript{newScript(t, &Log{Shards: 2}, startMs)}
	s.cluster()
	s.users()
	s.events()
	s.profile()
	s.venues()
	s.webhooksAndEmails()
	s.rehearsals()
	s.bank()
	s.customers()
	return &Run{Name: "directory", Logs: []*Log{s.log}}
}

func (s *directoryScript) cluster() {
	s.send(operator,
		&command.PutPaymentMode{Mode: holdfast.ModeTest},
		&command.PutTicketSalt{Salt: [32]byte{1, 2, 3}},
		&command.PutKey{Key: holdfast.FrontendKey{Frontend: "f1", Public: [32]byte{4, 5}, NotBeforeMs: startMs,
			NotAfterMs: startMs + dayMs}},
		&command.PutRemoval{Removal: holdfast.Removal{Name: "n4", AtMs: startMs}},
		&command.AddShard{Shard: 3, Members: []command.ShardMember{{ID: "n1-a", Address: "n1:7000"},
			{ID: "n2-a", Address: "n2:7000"}}},
		&command.PutOrganization{Organization: holdfast.Organization{Name: "acme", PaymentAccounts: []string{"acct_9"},
			Quotas: holdfast.Quotas{Events: 100, Seats: 200_000, EventBytes: 3 << 20, Images: 40, AccessCodes: 5000,
				Users: 60, CommandsRate: 700, SeatingPlanParts: 8000, RehearsalVisitors: 900}}},
		&command.HashState{},
	)
}

func (s *directoryScript) users() {
	user := func(name string, role holdfast.UserRole) holdfast.User {
		return holdfast.User{Organization: "acme", Email: name + "@example.org", Role: role}
	}
	_, keyAddress, _ := apikey.Parse(apikey.New("acme", "shop"))
	s.expect(holdfast.NotAnOwner, owner, &command.PutUser{User: user("anna", holdfast.RoleOwner)})
	s.send(operator,
		&command.PutUser{User: user("anna", holdfast.RoleOwner)},
		&command.PutUser{User: user("carl", holdfast.RoleViewer)},
		&command.PutUser{User: user("carl", holdfast.RoleBoxOffice)},
		&command.PutUser{User: holdfast.User{Organization: "bolt", Email: "dora@example.org", Role: holdfast.RoleOwner}},
	)
	s.send(owner,
		&command.PutUser{User: holdfast.User{Organization: "acme", Email: keyAddress, Role: holdfast.RoleViewer}},
		&command.PutInvitation{User: user("emil", holdfast.RoleSupport), ExpiresMs: startMs + dayMs},
		&command.PutInvitation{User: user("fay", holdfast.RoleAuditor), ExpiresMs: startMs + dayMs},
	)
	account := organization.PaymentAccount{Organization: "acme", ID: "acct_1", Provider: "sandbox", Mode: holdfast.ModeTest,
		PublishableKey: "pk_test", Methods: []string{"card"}, RequestsPerSecond: 25}
	s.send(frontend,
		&command.AnswerInvitation{Organization: "acme", Email: "emil@example.org", Accept: true},
		&command.NoteKeyUse{Organization: "acme", Email: keyAddress},
		&command.EndSession{Session: organization.Session{Email: "carl@example.org", ID: [16]byte{6}, UntilMs: startMs + dayMs}},
		&command.PutPaymentAccount{Keys: []byte("keys"), Author: owner, Account: account},
		&command.PutPaymentAccount{Author: owner, Confirm: true, Account: account},
		&command.PutPaymentAccount{Keys: []byte("other keys"), Account: organization.PaymentAccount{
			Organization: "bolt", ID: "acct_2", Provider: "sandbox", Mode: holdfast.ModeTest, PublishableKey: "pk_test_2",
			FromSettings: true}},
	)
}

func specOf(name string) eventspec.Spec {
	return eventspec.Spec{Name: name, Title: "The " + name, Organization: "acme", Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "one", PriceMinor: 4900}},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 300}}}
}

func (s *directoryScript) events() {
	deleted := specOf("draft")
	deleted.Status = eventspec.StatusDeleted
	tour := eventspec.Show{Spec: specOf("tour"), Dates: []eventspec.Date{{Name: "tour-1"}, {Name: "tour-2"}}}
	tour.Spec.Details.Show = "tour"
	s.send(owner,
		&command.AssignEvent{Spec: specOf("gala")},
		&command.AssignEvent{Spec: specOf("draft")},
		&command.AssignEvent{Spec: specOf("matinee")},
		&command.AssignDates{Show: tour},
		&command.AssignEvent{Header: command.Header{Event: 2}, Spec: deleted},
	)
	s.send(operator, &command.ReassignEvent{Header: command.Header{Event: 1}, MigrationNumber: 1, To: 3})
	s.send("", &command.FinishEvents{Events: []holdfast.EventID{3}})
	s.expect(holdfast.EventConflict, owner, &command.AssignEvent{Spec: specOf("matinee")})
}

func (s *directoryScript) profile() {
	profile := organization.Profile{
		Name: "Acme", Colour: "#ffee00", Email: "office@example.org",
		Welcome: "Welcome", OrderNote: "Doors open early", Signature: "Your Acme", Footer: "Acme Ltd",
		LegalNoticeURL: "https://example.org/legal", PrivacyURL: "https://example.org/privacy",
		TermsURL: "https://example.org/terms",
		Logo:     organization.Logo{Hash: "1", Width: 20, Height: 10, Ink: organization.DarkInk},
		Defaults: organization.Defaults{
			SellerName: "Acme Ltd", SellerAddress: "1 High Street", SellerTaxID: "DE123456789",
			SellerPayTo: "DE89370400440532013000",
			TaxPercent:  "7", TaxPercentFees: "19", TaxPercentAddOns: "16", TaxIncluded: true,
			Currency: "eur", FeeName: "Booking fee", FeePerSeat: "1.00", FeePerOrder: "2.00", FeePercent: "3", KeepFees: true,
			Terms: "I accept the terms", TermsURL: "https://example.org/conditions",
		},
	}
	s.send(owner, &command.PutProfile{Organization: "acme", Profile: profile, Logo: []byte("logo")})
	profile.Colour = "#001122"
	s.expect(holdfast.ProfileChanged, owner, &command.PutProfile{Organization: "acme", Profile: profile})
	s.send(owner,
		&command.PutProfile{Organization: "acme", Version: 1, Profile: profile},
		&command.PutTranslations{Organization: "acme", Translations: []organization.Translation{
			{Language: "de", Original: "Child", Text: "Kind"}, {Language: "de", Original: "Stalls", Text: "Parkett"}}},
	)
}

func (s *directoryScript) venues() {
	plan := specOf("plan")
	plan.Shapes = []eventspec.Shape{{Text: "Stage", Points: eventspec.Points{{X: -500}, {X: 500, Y: 100}}}}
	s.send(owner,
		&command.PutVenue{Organization: "acme", Slug: "arena", TimeZone: "Europe/Berlin",
			Venue: eventspec.Venue{Name: "Arena", Address: "2 Park Lane", City: "Berlin"}},
		&command.PutSeatingPlan{Organization: "acme", Slug: "arena", Plan: organization.NewSavedPlan("Standing", &plan)},
	)
}

func (s *directoryScript) webhooksAndEmails() {
	delivery := organization.Delivery{Message: "msg_1", Event: 1, Order: holdfast.OrderID{7},
		Topic: holdfast.NotificationRefunded, Tickets: []holdfast.TicketNumber{1, 2}, RefundMinor: 4900, Refund: 1,
		EventName: "gala", OrderCode: "ABCD-EFGH", AtMs: startMs, Result: "timeout"}
	s.send(owner, &command.PutWebhook{Organization: "acme", Secret: []byte("secret"), Webhook: organization.Webhook{
		ID: "hook", URL: "https://example.org/hook", Topics: []string{delivery.Topic.String()}, PersonalData: true}})
	s.send(frontend,
		&command.RecordDelivery{Organization: "acme", Webhook: "hook", Delivery: delivery},
		&command.RecordDelivery{Organization: "acme", Webhook: "hook",
			Delivery: organization.Delivery{Message: "msg_2", AtMs: startMs + 1, Delivered: true, Result: "200"}},
		&command.RecordEmailProblem{Organization: "acme", Address: holdfast.EmailHash{8}, Complaint: true},
		&command.RecordEmailProblem{Organization: "acme", Address: holdfast.EmailHash{9}, Transfer: holdfast.OrderID{7}},
	)
}

func (s *directoryScript) customers() {
	consent := organization.Consent{GivenMs: startMs, ConfirmedMs: startMs + 1, Wording: "Send me news", Event: "gala",
		Order: holdfast.OrderID{7}, Person: []byte("person"), Key: holdfast.HoldID{3}}
	for _, address := range []holdfast.EmailHash{{10}, {11}} {
		s.send(frontend, &command.PutCustomer{Organization: "acme", Address: address, ConfirmedMs: startMs + 1, WithdrawnMs: startMs,
			Consent: []organization.Consent{consent}})
	}
	s.expect(holdfast.CustomerChanged, frontend, &command.PutCustomer{Organization: "acme", Address: holdfast.EmailHash{11}, Erase: true})
	s.send(frontend,
		&command.PutCustomer{Organization: "acme", Address: holdfast.EmailHash{11}, Erase: true, KnownKey: consent.Key,
			Action: "erase", Author: owner},
		&command.PutCustomer{ConvertedFrom: 1},
	)
}

func (s *directoryScript) rehearsals() {
	start := func(id string) {
		s.send(owner, &command.StartRehearsal{Organization: "acme", Rehearsal: id, Original: "gala",
			Key: []byte("0123456789abcdef"),
			Plan: organization.RehearsalPlan{Visitors: 100, Generators: 2, ArrivalSeconds: 3, SaleSeconds: 4, ProviderLimit: 50,
				Wishes: 6, LoseLeader: true, Seed: 7, Attacker: organization.RehearsalAttackers[0]}})
		s.send(frontend, &command.HostRehearsal{Rehearsal: id, Host: organization.RehearsalHost{Process: "f1",
			URL: "http://f1", Copies: []holdfast.EventID{5}, ProviderLimit: 50}})
	}
	start("a")
	s.send(frontend, &command.EndRehearsal{Rehearsal: "a", Process: "f1", Report: []byte("{}")})
	start("b")
	s.send(owner, &command.StopRehearsal{Organization: "acme", Rehearsal: "b"})
	s.send(frontend, &command.EndRehearsal{Rehearsal: "b", Process: "f1", Failure: "it was stopped"})
	start("c")
}

func (s *directoryScript) bank() {
	const todayMs = startMs / dayMs * dayMs
	const account = "DE89370400440532013000"
	entry := organization.BankEntry{ID: holdfast.BankEntryID{1}, Version: 1, State: organization.BankEntryOpen, BookedMs: todayMs,
		Kind: organization.BankReversal, Account: account, Currency: "eur", AmountMinor: 4900, Reason: "refused", Details: []byte("payer"),
		Parts: []organization.BankPart{{Order: holdfast.OrderID{7}, AmountMinor: 900, Reverses: holdfast.BankEntryID{2}, Refund: 1,
			Payer: []byte("iban")}}}
	balance := organization.BankBalance{IsKnown: true, Minor: 100}
	file := organization.RefundFile{ID: "RB1", CreatedMs: startMs, IBAN: account, Holder: "Acme Ltd",
		Refunds: []organization.FiledRefund{{Order: holdfast.OrderID{7}, Number: 1, AmountMinor: 900}}}
	s.send(owner,
		&command.PutBankRecords{Organization: "acme", Action: "import 1 entries", Entries: []organization.BankEntry{entry},
			Files: []organization.RefundFile{file},
			Accounts: []organization.BankAccount{{Account: account, Currency: "eur", Columns: []string{"text=Purpose"}, Encoding: "utf-8",
				Periods: []organization.BankPeriod{{FromMs: todayMs, UntilMs: todayMs, Opening: balance, Closing: balance}}}}},
		&command.PutBankRecords{Organization: "acme", Files: []organization.RefundFile{{ID: file.ID, IsDiscarded: true}}},
	)
	entry.State = organization.BankEntryDismissed
	s.expect(holdfast.BankRecordChanged, owner, &command.PutBankRecords{Organization: "acme", Entries: []organization.BankEntry{entry}})
}
