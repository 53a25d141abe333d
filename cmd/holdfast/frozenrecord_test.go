//go:build e2e

package main

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// This file records what the site of TestFreezeSite answers. It keeps refusals too, such as that of a revoked key.

// The reads of the organizer API. Those that depend on the day name it.
var (
	readsOfAnOrganization = []string{
		"api-keys", "defaults", "invitations", "mailing-list", "payment-accounts", "profile", "translations/de",
		"users", "venues", "webhooks",
	}
	readsOfAllSales = []string{
		"cash-report?day=DAY", "ledger?period=YEAR", "ledger/totals?period=YEAR", "ledger/receipts?period=YEAR",
		"ledger/receipts?period=YEAR&format=csv", "order-changes?limit=200", "sales?from=DAY&days=1", "venues/usher-hall",
	}
	readsOfAnEvent = []string{
		"", "/allocations", "/attendance", "/ballot", "/ballot/demand", "/ballot/record", "/ballot/winners", "/code-groups",
		"/code-pool", "/codes", "/dates", "/door-list", "/emails", "/file", "/overview", "/payment-links",
		"/progress", "/reports/sales", "/reports/tickets", "/reports/orders", "/reports/guests",
		"/reports/campaigns", "/reports/tickets?format=csv", "/reports/orders?format=csv", "/scans", "/statement",
		"/turnstile-codes", "/waitlist",
	}
	readsOfAnOrder = []string{"", "/customer", "/notes", "/personal-data", "/receipts", "/receipts.pdf"}
)

// readsOfLink returns the paths of the API that the link of an order opens.
func readsOfLink(link string) (paths []string) {
	order, token, _ := strings.Cut(strings.TrimPrefix(link, "/o/"), "?")
	for _, read := range []string{"", "/purchase", "/tickets", "/receipts.pdf"} {
		paths = append(paths, "/api/v1/orders/"+order+read+"?"+token)
	}
	return paths
}

func (w *siteWriter) record(authorization, path string) recordedAnswer {
	w.t.Helper()
	status, body := w.send(authorization, http.MethodGet, path, nil)
	if status >= http.StatusInternalServerError {
		w.t.Fatalf("%s: status %d: %v", path, status, body)
	}
	return recordedAnswer{Authorization: authorization, Path: path, Status: status, Body: body}
}

// recordSettled records every read whose answer the unfinished work does not change. The test repeats them in this order.
func (w *siteWriter) recordSettled() {
	today := time.Now().UTC()
	dated := strings.NewReplacer("DAY", today.Format(time.DateOnly), "YEAR", today.Format("2006"))
	keep := func(authorization, path string) any {
		answer := w.record(authorization, dated.Replace(path))
		w.facts.Answers = append(w.facts.Answers, answer)
		return answer.Body
	}

	// Later reads add to the audit logs and the histories, so these come first.
	var events []siteEvent
	orders := map[siteEvent][]string{} // their paths
	for _, organization := range frozenOrganizations {
		key := w.keys[organization]
		keep(key, organizerPath+"/audit?limit=200")
		for _, item := range itemsAt(keep(key, organizerPath+"/events"), "items") {
			if event := (siteEvent{Name: textAt(item, "name"), Authorization: key}); event != w.facts.Unfinished.Event {
				events = append(events, event)
			}
		}
	}
	for _, event := range events {
		keep(event.Authorization, event.path()+"/audit?limit=200")
		for _, order := range itemsAt(keep(event.Authorization, event.path()+"/orders"), "items") {
			path := event.path() + "/orders/" + textAt(order, "order")
			orders[event] = append(orders[event], path)
			keep(event.Authorization, path+"/history")
		}
	}

	for _, organization := range frozenOrganizations {
		for _, read := range readsOfAnOrganization {
			keep(w.keys[organization], organizerPath+"/"+read)
		}
	}
	for _, read := range readsOfAllSales {
		keep(w.keys[theatre], organizerPath+"/"+read)
	}
	keep(w.keys[cellar], organizerPath+"/ledger/receipts?period=YEAR&show=club-night")
	keep(w.keys[cellar], w.facts.OnSale.path()) // of the other organization
	for _, reader := range w.readers {
		keep(reader, w.facts.OnSale.path()+"/attendance")
		keep(reader, w.facts.OnSale.path()+"/reports/orders")
		keep(reader, organizerPath+"/api-keys")
	}
	for _, link := range w.links {
		for _, read := range readsOfLink(link) {
			keep("", read)
		}
		w.facts.Pages = append(w.facts.Pages, w.record("", link))
	}
	for _, event := range events {
		for _, read := range []string{"", "/map", "/seats"} {
			keep("", "/api/v1/events/"+event.Name+read)
		}
		for _, path := range orders[event] {
			for _, read := range readsOfAnOrder {
				keep(event.Authorization, path+read)
			}
		}
		for _, read := range readsOfAnEvent {
			keep(event.Authorization, event.path()+read)
		}
	}
	for _, event := range events {
		for _, path := range orders[event] {
			for _, ticket := range itemsAt(keep(event.Authorization, path+"/tickets"), "tickets") {
				if code := textAt(ticket, "code"); code != "" && event.Name == voucherShop {
					w.keepSearch(event.Authorization, organizerPath+"/vouchers/search", jsonObject{"voucher": code})
				} else if code != "" {
					w.scanLater(cmp.Or(gameOfSeason[event.Name], event.Name), code)
				}
			}
		}
	}
}

func (w *siteWriter) keepSearch(authorization, path string, search jsonObject) {
	w.facts.Answers = append(w.facts.Answers, recordedAnswer{Authorization: authorization, Path: path, Search: search,
		Status: http.StatusOK, Body: w.post(authorization, path, search)})
}

// recordClub records the reads that only the club has answers to. All must succeed.
func (w *siteWriter) recordClub() {
	today := time.Now().UTC()
	keepUntil := func(until time.Time, authorization, path string) any {
		body := w.get(authorization, path)
		w.facts.Answers = append(w.facts.Answers,
			recordedAnswer{Authorization: authorization, Path: path, Status: http.StatusOK, Body: body, Until: until})
		return body
	}
	keep := func(path string) any { return keepUntil(time.Time{}, w.keys[club], organizerPath+path) }

	year := today.Format("2006")
	for _, path := range []string{
		"/ledger?period=" + year, "/ledger/receipts?period=" + year, "/order-changes?limit=200",
		"/events/" + bearsGame + "/orders?metadata=crm_id", "/cash-report?day=" + today.Format(time.DateOnly), "/voucher-shops", "/voucher-report?period=" + today.Format("2006-01"),
		"/events/" + thisSeason + "/season-report", "/events/" + nextSeason + "/renewal", "/events/" + nextSeason + "/renewal/rights",
		"/events/" + nextSeason + "/renewal/export?format=csv",
	} {
		keep(path)
	}
	for _, order := range itemsAt(keep("/events/"+thisSeason+"/orders"), "items") {
		for ticket := range itemsAt(order, "tickets") {
			keep(fmt.Sprintf("/events/%s/orders/%s/games?ticket=%d", thisSeason, textAt(order, "order"), ticket+1))
		}
	}
	for _, event := range []siteEvent{w.facts.OnSale, w.clubEvent(thisSeason)} {
		for _, job := range itemsAt(keepUntil(time.Time{}, event.Authorization, event.path()+"/imports"), "items") {
			keepUntil(time.Time{}, event.Authorization, event.path()+"/imports/"+textAt(job, "id"))
		}
	}
	for _, read := range []string{"accounts", "entries", "refunds"} { // bank entries are deleted after 400 days
		keepUntil(today.AddDate(0, 0, 398), w.keys[club], organizerPath+"/bank/"+read)
	}
	for _, session := range w.customers { // which lasts 180 days
		keepUntil(today.AddDate(0, 0, 179), session, "/api/v1/my-tickets?organization="+club)
	}
}

// recordUnfinished records the event with the unfinished work, and makes sure that the work is still there.
func (w *siteWriter) recordUnfinished() {
	open := &w.facts.Unfinished
	reads := []string{"/orders", "/payment-links", "/bank-transfers", "/holds/" + open.PaidHold}
	for _, hold := range open.Holds {
		reads = append(reads, "/holds/"+hold.ID)
	}
	for _, read := range reads {
		answer := w.record(open.Event.Authorization, open.Event.path()+read)
		if answer.Status != http.StatusOK {
			w.t.Fatalf("%s: status %d, want %d", read, answer.Status, http.StatusOK)
		}
		open.Answers = append(open.Answers, answer)
	}
	for _, link := range w.refundLinks {
		for _, read := range readsOfLink(link) {
			open.Answers = append(open.Answers, w.record("", read))
		}
	}
	for _, id := range open.Refunds {
		if order := w.get(open.Event.Authorization, open.Event.path()+"/orders/"+id); textAt(order, "status") != "refund_pending" {
			w.t.Fatalf("got the order %v, want one with a pending refund", order)
		}
	}
	if hold := w.get(open.PaidBy, "/api/v1/holds/"+open.PaidHold); textAt(hold, "state") != "paying" {
		w.t.Fatalf("got the hold %v, want one whose payment the site does not know of", hold)
	}
}

func (w *siteWriter) recordScans() {
	for i, scan := range w.facts.Scans {
		w.facts.Scans[i].Verdict = scan.verdictAt(w.siteClient)
	}
}
