//go:build e2e

package main

import (
	"compress/gzip"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/servedir"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/testkit/tarball"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

// This file opens the frozen site of every release with this build: see docs/internals/compatibility.md.

const (
	killedFile    = "killed.tar.gz"
	siteFactsFile = "site.json.gz"

	mistypedIBAN = "DE02 1203 0000 0000 2020 15"
	correctIBAN  = "DE02 1203 0000 0000 2020 51"
)

// siteFacts is what a release has answered on its frozen site. The files of old releases never change, so fields can
// only be added.
type siteFacts struct {
	Answers []recordedAnswer `json:"answers"` // in this order, because some reads are logged
	Pages   []recordedAnswer `json:"pages"`   // the links of orders and tickets
	Scans   []recordedScan   `json:"scans"`   // in this order

	OnSale       siteEvent      `json:"on_sale"`
	MistypedIBAN *siteEvent     `json:"mistyped_iban,omitempty"` // nil if the release refused it
	Unfinished   unfinishedWork `json:"unfinished"`
	Club         *clubFacts     `json:"club,omitempty"` // nil before v0.2.0

	release string // the name of its folder
}

// clubFacts is what a club can go on with.
type clubFacts struct {
	Game       siteEvent `json:"game"`
	Vouchers   []string  `json:"vouchers"` // codes, each of which can pay for a ticket of Game
	NextSeason siteEvent `json:"next_season"`
	OpenRight  string    `json:"open_right"` // the ticket that has a first right in NextSeason
}

// siteEvent is an event, with the Authorization header of its owner.
type siteEvent struct {
	Name          string `json:"name"`
	Authorization string `json:"authorization"`
}

func (e siteEvent) path() string { return organizerPath + "/events/" + e.Name }

type recordedScan struct {
	Event   siteEvent `json:"event"`
	Code    string    `json:"code"`
	Verdict string    `json:"verdict"`
}

func (s recordedScan) verdictAt(c siteClient) string {
	c.t.Helper()
	return textAt(c.post(s.Event.Authorization, s.Event.path()+"/scans", jsonObject{"code": s.Code, "door": "Main"}), "verdict")
}

// unfinishedWork is what was under way when the site stopped. All of it is in one event.
type unfinishedWork struct {
	Event   siteEvent        `json:"event"`
	Answers []recordedAnswer `json:"answers"` // true until the work goes on
	Holds   []openHold       `json:"holds"`
	// PaidHold was paid at the provider, and the site had not heard of it. PaidBy is its buyer's Authorization header.
	PaidHold string   `json:"paid_hold"`
	PaidBy   string   `json:"paid_by"`
	Refunds  []string `json:"refunds"` // the ids of orders that are being refunded in full
	// Transfer is the path at which a friend can accept a ticket until TransferUntil.
	Transfer      string    `json:"transfer"`
	TransferUntil time.Time `json:"transfer_until"`
	// BankReference is that of a seat which waits for a bank transfer, at least until TransferUntil. It is empty before v0.2.0.
	BankReference string `json:"bank_reference,omitempty"`
}

// openHold is a hold of a buyer, or that of a payment link.
type openHold struct {
	ID    string `json:"id"`
	Buyer string `json:"buyer,omitempty"` // the Authorization header
	Token string `json:"token,omitempty"` // of the link, as a query
}

func TestSiteOfEveryReleaseOpens(t *testing.T) {
	startsProcesses(t)
	files, err := filepath.Glob(filepath.Join(releasesDir, "v*", siteFactsFile))
	if err != nil || len(files) == 0 {
		t.Fatalf("found the sites %q (%v), want at least one", files, err)
	}
	for _, file := range files {
		release := filepath.Dir(file)
		facts := readSiteFacts(t, file)
		for name, archive := range map[string]string{"killed": killedFile, "stopped": dataFile} {
			t.Run(filepath.Base(release)+"/"+name, func(t *testing.T) {
				startsProcesses(t)
				site := startFrozenSite(t, unpackSite(t, filepath.Join(release, archive)), facts)
				site.check()
			})
		}
		t.Run(filepath.Base(release)+"/converted", func(t *testing.T) {
			startsProcesses(t)
			dir := unpackSite(t, filepath.Join(release, killedFile))
			startFrozenSite(t, dir, facts).process.stop() // only the next start reads what this build has converted
			startFrozenSite(t, dir, facts).check()
		})
		t.Run(filepath.Base(release)+"/backup", func(t *testing.T) {
			startsProcesses(t)
			site := startFrozenSite(t, restoreRelease(t, release), facts.withoutUnusedCodes())
			site.compare(facts.Unfinished.Answers) // a restored site lets no hold expire, and moves no money
			onFolder(t, site.dir, "payments resume")
			site.check()
		})
		if facts.MistypedIBAN != nil {
			t.Run(filepath.Base(release)+"/mistyped IBAN", func(t *testing.T) {
				startsProcesses(t)
				startFrozenSite(t, unpackSite(t, filepath.Join(release, killedFile)), facts).checkMistypedIBAN()
			})
		}
	}
}

// withoutUnusedCodes returns the facts after a restore, which sets the unused codes of a venue's turnstiles aside.
func (f siteFacts) withoutUnusedCodes() siteFacts {
	f.Answers = slices.Clone(f.Answers)
	for i, answer := range f.Answers {
		if pool, ok := answer.Body.(jsonObject); ok && strings.HasSuffix(answer.Path, "/code-pool") && pool["available"] != nil {
			pool = maps.Clone(pool)
			pool["available"] = 0.0
			f.Answers[i].Body = pool
		}
	}
	return f
}

func readSiteFacts(t *testing.T, file string) (facts siteFacts) {
	unpacked, err := gzip.NewReader(strings.NewReader(readFile(t, file)))
	must(t, err)
	must(t, json.NewDecoder(unpacked).Decode(&facts))
	facts.release = filepath.Base(filepath.Dir(file))
	return facts
}

// unpackSite returns a copy of a frozen data folder. Once its CA is at the end of its ten years, the copy has none, and
// serve makes a new one.
func unpackSite(t *testing.T, archive string) (dir string) {
	dir = t.TempDir()
	must(t, tarball.Unpack(archive, dir))
	block, _ := pem.Decode([]byte(readFile(t, filepath.Join(dir, servedir.CA, "ca.crt"))))
	authority, err := x509.ParseCertificate(block.Bytes)
	must(t, err)
	if time.Until(authority.NotAfter) < servedir.CertificateLife {
		must(t, os.RemoveAll(filepath.Join(dir, servedir.CA)))
		must(t, os.RemoveAll(filepath.Join(dir, "identity")))
	}
	return dir
}

// frozenSite is this build, running on the data of a release.
type frozenSite struct {
	siteClient
	dir     string
	process *served
	facts   siteFacts
}

func startFrozenSite(t *testing.T, dir string, facts siteFacts) *frozenSite {
	process := startOnNewPorts(t, dir, "--payment-methods", "card,ideal")
	return &frozenSite{siteClient: siteClient{t: t, url: process.shop}, dir: dir, process: process, facts: facts}
}

// check compares the site with the facts, goes on with its business, and stops it.
func (s *frozenSite) check() {
	s.compare(s.facts.Answers)
	s.checkPages()
	for _, scan := range s.facts.Scans {
		if got := scan.verdictAt(s.siteClient); got != scan.Verdict {
			s.t.Errorf("the code %s at %s: verdict %q, want %q", scan.Code, scan.Event.Name, got, scan.Verdict)
		}
	}
	s.checkUnsubscribeLinks()
	s.checkLaterImports()
	s.sellAndScan(s.facts.OnSale, bestSeats(1))
	if s.facts.Club != nil {
		s.goOnWithClub(*s.facts.Club)
	}
	s.finishWork()
	awaitPayments(s.t, s.dir)
	for _, event := range []siteEvent{s.facts.OnSale, s.facts.Unfinished.Event} {
		onFolder(s.t, s.dir, "payments reconcile "+event.Name)
	}
	onFolder(s.t, s.dir, "cluster verify")
	s.process.stop()
}

func (s *frozenSite) compare(answers []recordedAnswer) {
	for _, want := range answers {
		if !want.Until.IsZero() && time.Now().After(want.Until) {
			continue
		}
		status, body := s.repeat(want)
		if status != want.Status {
			s.t.Errorf("%s: status %d, want %d: %v", want.Path, status, want.Status, body)
			continue
		}
		for _, loss := range lossesOf(s.facts.release, want, body) {
			s.t.Errorf("%s: %s", want.Path, loss)
		}
	}
}

// checkPages opens the links that buyers have. A page may get other words, but must name the same tickets.
func (s *frozenSite) checkPages() {
	for _, want := range s.facts.Pages {
		status, page := s.send("", http.MethodGet, want.Path, nil)
		if status != want.Status {
			s.t.Errorf("%s: status %d, want %d", want.Path, status, want.Status)
		}
		mustContain(s.t, fmt.Sprint(page), ticketName.FindAllString(fmt.Sprint(want.Body), -1)...)
	}
}

// checkUnsubscribeLinks shows that the links in the release's mailing lists still take their addresses off.
func (s *frozenSite) checkUnsubscribeLinks() {
	for _, list := range s.facts.Answers {
		if !strings.HasSuffix(list.Path, "/mailing-list") {
			continue
		}
		for _, row := range list.Body.([]any) {
			link := textAt(row, "unsubscribe_url")
			path, token, _ := strings.Cut(link, "?t=")
			webtest.NewBrowser(s.t).Form(&webtest.Frontend{URL: strings.TrimSuffix(s.url, "/")}, link, path, url.Values{"t": {token}}).
				Want(http.StatusSeeOther)
		}
		list.Body = []any{}
		s.compare([]recordedAnswer{list})
	}
}

// checkLaterImports shows that the seller's files still match the tickets that the release has imported.
func (s *frozenSite) checkLaterImports() {
	event := s.facts.OnSale
	load := func(lines string) string {
		result := s.post(event.Authorization, event.path()+"/imports", jsonObject{"data": []byte(importHeadings + lines)})
		return fmt.Sprintf("added %s, changed %s, unchanged %s", textAt(result, "added"), textAt(result, "changed"), textAt(result, "unchanged"))
	}
	verdictOf := func(code string) string { return recordedScan{Event: event, Code: code}.verdictAt(s.siteClient) }
	mustContain(s.t, load(lastImport), "added 0, changed 0, unchanged 2")
	ofGuestInside := verdictOf("K7Q2-99XB")
	mustContain(s.t, load(strings.Replace(lastImport, "K7Q2-99XB", "R5N6-33TQ", 1)), "added 0, changed 1, unchanged 1")
	if got := verdictOf("R5N6-33TQ"); got != ofGuestInside || got == "welcome" {
		s.t.Errorf("the new code of a guest who is inside: verdict %q, and the old one had %q", got, ofGuestInside)
	}
}

func (s *frozenSite) sellAndScan(event siteEvent, selection jsonObject) {
	buyer := newVisitor()
	hold := textAt(s.post(buyer, "/api/v1/events/"+event.Name+"/holds", selection), "id")
	s.checkOut(buyer, hold, "", buyerNamed("Newcomer"), visitor.CardAccepted)
	s.checkEnters(event, s.awaitSale(buyer, "/api/v1/holds/"+hold+"/confirm"))
}

// checkEnters scans the first ticket of a sale.
func (s *frozenSite) checkEnters(event siteEvent, sale any) {
	tickets := s.get(event.Authorization, event.path()+"/orders/"+textAt(sale, "order")+"/tickets")
	scan := recordedScan{Event: event, Code: textAt(tickets, "tickets.0.code")}
	if got := scan.verdictAt(s.siteClient); got != "welcome" {
		s.t.Errorf("a new ticket of %s: verdict %q, want %q", event.Name, got, "welcome")
	}
}

// goOnWithClub spends what is left of the vouchers, and renews a season ticket.
func (s *frozenSite) goOnWithClub(facts clubFacts) {
	game := facts.Game
	for _, code := range facts.Vouchers {
		s.checkEnters(game, s.post(game.Authorization, game.path()+"/orders", jsonObject{"best": 1, "by": "voucher", "vouchers": []string{code}}))
	}
	next := facts.NextSeason
	hold := s.post(next.Authorization, next.path()+"/renewal/holds", jsonObject{"tickets": []string{facts.OpenRight}})
	s.post(next.Authorization, next.path()+"/orders", jsonObject{"hold": textAt(hold, "hold"), "by": "cash"})
}

// payBankTransfer records the money of the open transfer. After TransferUntil, the site may have forgotten its reference.
func (s *frozenSite) payBankTransfer(work unfinishedWork) {
	event := work.Event
	status, paid := s.send(event.Authorization, http.MethodPost, event.path()+"/bank-transfers/payments",
		jsonObject{"reference": work.BankReference, "amount_minor": 2000})
	if status == http.StatusOK {
		s.checkEnters(event, paid)
	} else if time.Now().Before(work.TransferUntil) {
		s.t.Errorf("paying the bank transfer %s: status %d, want %d: %v", work.BankReference, status, http.StatusOK, paid)
	}
}

// finishWork checks that all unfinished work ends. The clock of holds stands still while a site is stopped, so they can
// be paid at any date.
func (s *frozenSite) finishWork() {
	work := s.facts.Unfinished
	event := work.Event
	s.checkEnters(event, s.awaitSale(work.PaidBy, "/api/v1/holds/"+work.PaidHold+"/confirm"))
	for _, hold := range work.Holds {
		s.checkOut(hold.Buyer, hold.ID, hold.Token, buyerNamed("Late"), visitor.CardAccepted)
		s.checkEnters(event, s.awaitSale(hold.Buyer, "/api/v1/holds/"+hold.ID+"/confirm"+hold.Token))
	}
	if work.BankReference != "" {
		s.payBankTransfer(work)
	}
	await(s.t, "the end of all holds", patience, func() bool {
		return textAt(s.get(event.Authorization, event.path()), "holds") == "0" || sleep(100*time.Millisecond)
	})
	for _, id := range work.Refunds {
		await(s.t, "the refund of "+id, patience, func() bool {
			order := s.get(event.Authorization, event.path()+"/orders/"+id)
			isWhole := textAt(order, "refunded_minor") == textAt(order, "amount.amount_minor")
			return textAt(order, "status") == "refunded" && isWhole || sleep(100*time.Millisecond)
		})
	}

	// A transfer expires by the calendar.
	left := time.Until(work.TransferUntil)
	status, body := s.send("", http.MethodPost, work.Transfer, jsonObject{"name": "Abel Friend"})
	if accepted := status == http.StatusOK; left.Abs() > time.Minute && accepted != (left > 0) {
		s.t.Errorf("accepting a transfer with %v left: status %d: %v", left, status, body)
	}
}

// checkMistypedIBAN shows that a rule for new input does not apply to what a site has stored.
func (s *frozenSite) checkMistypedIBAN() {
	event := *s.facts.MistypedIBAN
	s.sellAndScan(event, standingTickets(0, 1))

	file := textAt(s.get(event.Authorization, event.path()+"/file"), "file")
	mustContain(s.t, file, mistypedIBAN)
	edited := strings.Replace(file, "Club night", "Club night II", 1)
	version := valueAt(s.get(event.Authorization, event.path()), "version")
	s.call(event.Authorization, http.MethodPut, event.path(), jsonObject{"file": edited, "version": version, "confirm": true})
	mustContain(s.t, textAt(s.get(event.Authorization, event.path()+"/file"), "file"), "Club night II", mistypedIBAN)
	s.sellAndScan(event, standingTickets(0, 1))

	s.t.Run("a new event is refused", func(t *testing.T) {
		client := siteClient{t: t, url: s.url}
		another := strings.ReplaceAll(file, event.Name, "another-night")
		status, body := client.send(event.Authorization, http.MethodPost, organizerPath+"/events", jsonObject{"file": another})
		if status != http.StatusBadRequest {
			t.Fatalf("a new event with the IBAN %s: status %d, want %d", mistypedIBAN, status, http.StatusBadRequest)
		}
		if got := textAt(body, "error.field"); got != "seller.pay_to" {
			t.Errorf("the refusal names the field %q, want %q: %v", got, "seller.pay_to", body)
		}
		corrected := strings.Replace(another, mistypedIBAN, correctIBAN, 1)
		client.post(event.Authorization, organizerPath+"/events", jsonObject{"file": corrected})
	})
	s.process.stop()
}
