package frontend_test

import (
	"mime"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in\n%s", part, text)
		}
	}
}

func TestEmailsHaveTheOrganizersLookAndTranslations(t *testing.T) {
	buyer := anna
	buyer.Language = "de"
	s := newMailShop(t, buyer)
	for _, c := range []command.Command{
		&command.PutProfile{Organization: "acme", Logo: []byte("png"), Profile: organization.Profile{
			Name: "Théâtre <Acme>", Colour: "#ffdd00", Email: "help@acme.example", Footer: "1 Market Street\nTown",
			OrderNote: "Come early.", Signature: "Your team", LegalNoticeURL: "https://acme.example/legal-notice",
			PrivacyURL: "https://acme.example/privacy", TermsURL: "javascript:void(0)",
			Logo: organization.Logo{Hash: "ab", Width: 400, Height: 100}}},
		&command.PutTranslations{Organization: "acme", Translations: []organization.Translation{
			{Language: "de", Original: "Spring <Concert>", Text: "Frühlingskonzert"},
			{Language: "de", Original: "Stalls", Text: "Parkett"},
			{Language: "de", Original: "Come early.", Text: "Kommen Sie früh."}}},
		&command.PutProfile{Organization: "rival", Profile: organization.Profile{Name: "Rival"}},
		&command.PutTranslations{Organization: "rival",
			Translations: []organization.Translation{{Language: "de", Original: "Your team", Text: "Rival"}}},
	} {
		must(t, conn.Of(s.client).SubmitToDirectory(t.Context(), c))
	}
	must(t, s.receipts.Send(t.Context(), s.cause))
	header := s.server.Emails()[0].Message(t).Header
	from, err := header.AddressList("From")
	must(t, err)
	subject, _ := new(mime.WordDecoder).DecodeHeader(header.Get("Subject"))
	contains(t, from[0].Name+"|"+header.Get("Reply-To")+"|"+subject,
		"Théâtre <Acme>|<help@acme.example>|Ihre Tickets für Frühlingskonzert")
	plain, rich := parts(t, s.server.Emails()[0])
	for _, text := range []string{plain, rich} {
		contains(t, text, "Parkett, Reihe A", "Kommen Sie früh.", "Your team", "1 Market Street", "Impressum",
			"https://acme.example/legal-notice", "https://acme.example/privacy")
	}
	contains(t, rich, `<img src="https://tickets.example/static/logos/acme/ab" width="192" height="48" `+
		`alt="Théâtre &lt;Acme&gt;"`, `bgcolor="#ffdd00"`, "color:#000000")
	if strings.Contains(plain+rich, "Rival") || strings.Contains(rich, "javascript:") {
		t.Error(rich)
	}
}

func TestRefundEmailNamesWhatWasRefunded(t *testing.T) {
	for _, c := range []struct {
		minor      int64
		isGoodwill bool
		want       string
	}{
		{4950, false, "Stalls, row A, seat 4: €49.50"},
		{5050, false, "Stalls, row A, seat 4: €49.50\n  Fees and other charges: €1.00"},
		{1000, false, "Stalls, row A, seat 4"},
		{500, true, "Partial refund: €5.00"},
	} {
		s := newMailShop(t, anna)
		s.cause.Reason = holdfast.NotificationRefunded
		sentAgain := s.cause
		s.cause.Refund = 1
		s.cause.Amount = holdfast.Money{AmountMinor: c.minor, Currency: "eur"}
		refund := &command.Refund{Order: s.cause.Order, Reason: holdfast.RefundOrganizer, Amount: s.cause.Amount,
			NoTickets: c.isGoodwill}
		if !c.isGoodwill {
			refund.Seats = []holdfast.SeatIndex{3}
			s.cause.Tickets = []holdfast.TicketNumber{2}
		}
		must(t, conn.Of(s.client).Send(t.Context(), s.cause.Event, refund))
		for i, notification := range []ordersummary.Notification{s.cause, sentAgain} {
			must(t, s.receipts.Send(t.Context(), notification))
			plain, rich := parts(t, s.server.Emails()[i])
			contains(t, strings.ReplaceAll(plain, "\r", ""), "What was refunded\n  "+c.want+"\n\n")
			contains(t, rich, "What was refunded")
		}
	}
}

// An email can wait for the email server, so the order may have another refund by then.
func TestRefundEmailSaysWhetherItsOwnRefundKeptMoney(t *testing.T) {
	const priceMinor = 4950
	for _, amounts := range [][]int64{{priceMinor, 3000}, {3000, priceMinor}} {
		s := newMailShop(t, anna)
		for i, minor := range amounts {
			must(t, conn.Of(s.client).Send(t.Context(), s.cause.Event, &command.Refund{Order: s.cause.Order,
				Reason: holdfast.RefundOrganizer, Seats: []holdfast.SeatIndex{holdfast.SeatIndex(2 + i)},
				Amount: holdfast.Money{AmountMinor: minor, Currency: "eur"}}))
		}
		receipts, box := s.keep(t)
		for i, minor := range amounts {
			s.cause.Effect++
			s.cause.Reason = holdfast.NotificationRefunded
			s.cause.Tickets = []holdfast.TicketNumber{holdfast.TicketNumber(1 + i)}
			s.cause.Amount = holdfast.Money{AmountMinor: minor, Currency: "eur"}
			must(t, receipts.Send(t.Context(), s.cause))
			got := strings.Contains(box.Messages()[0].Text, "Part of your payment is not refunded")
			if want := minor < priceMinor; got != want {
				t.Errorf("refund %d of %v: the email says that money is kept: %t, want %t", i+1, amounts, got, want)
			}
		}
	}
}

func TestALongTitleDoesNotStopAnEmail(t *testing.T) {
	message, err := mail.Letter{Subject: strings.Repeat("ü", 300)}.To(anna)
	must(t, err)
	must(t, newMailbox(t).Deliver(t.Context(), message))
}

func TestEmailsAreInTheBuyersLanguageOrElseTheOrganizations(t *testing.T) {
	for chosen, want := range map[string]string{"": "Reihe A", "en": "row A"} {
		buyer := anna
		buyer.Language = chosen
		s := newMailShop(t, buyer)
		german := &command.PutProfile{Organization: "acme", Profile: organization.Profile{Language: "de"}}
		must(t, conn.Of(s.client).SubmitToDirectory(t.Context(), german))
		must(t, s.receipts.Send(t.Context(), s.cause))
		plain, _ := parts(t, s.server.Emails()[0])
		contains(t, plain, want)
	}
}
