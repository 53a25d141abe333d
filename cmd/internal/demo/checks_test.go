package demo

import (
	"context"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/testkit/audittest"
)

// Package rehearsal tests the checks of the audit. These are the ones that the demo and the benchmark add.
func TestEachCheckCanFail(t *testing.T) {
	seenToFail := map[string]bool{}
	for check, plant := range map[string]func(*MinuteReport){
		"":                                 func(*MinuteReport) {},
		"all replicas have the same state": func(r *MinuteReport) { r.StateHashEqual = false },
		WriteGapCheckName:                  func(r *MinuteReport) { r.Faults[0].WriteGapMs = writeGapMax.Milliseconds() + 1 },
		"the ballot can be verified":       func(r *MinuteReport) { r.Ballot.Verified = false },
		"the winners got their emails":     func(r *MinuteReport) { r.BuyersAnswered = 0 },
		"the event sold out":               func(r *MinuteReport) { r.Sold-- },
		"no hold expired under the provider's rate limit": func(r *MinuteReport) { r.HoldsExpiredPaying++ },
		"product_cpu_ms_per_order has not grown":          func(r *MinuteReport) { r.CPUPerOrderMs *= 2 },
		"the crawler opened every event":                  func(r *MinuteReport) { r.Crawler = &crawlReport{Events: 3, Pages: 2} },
		"the company sells as fast as an empty site":      func(r *MinuteReport) { r.OrdersPerS = 89 },
	} {
		r := MinuteReport{ProviderLimit: 100, CPUPerBuyerMs: 1, CPUPerOrderMs: 1}
		r.Buyers = 20
		r.BuyersAnswered = 20
		r.Capacity = 10
		r.Sold = 10
		r.StateHashEqual = true
		r.Faults = []faultReport{{WriteGapMs: writeGapMax.Milliseconds()}}
		r.OrdersPerS = 100
		r.Ballot = &ballotReport{Verified: true, Winners: 4}
		r.Crawler = &crawlReport{Events: 3, Pages: 3}
		before := r
		plant(&r)
		r.checkRun()
		r.checkSale(false)
		r.compare(&before, 1.3)
		r.compareWithEmpty(&before, 0.9)
		for _, c := range r.Checks {
			if c.OK == (c.Name == check) {
				t.Errorf("with an error planted for %q: %+v", check, c)
			} else if !c.OK {
				seenToFail[check] = true
			}
		}
	}

	for want, spoil := range map[string]func(*doorReport){
		"":                                func(*doorReport) {},
		"every guest entered once":        func(r *doorReport) { r.Inside++ },
		"no ticket entered twice":         func(r *doorReport) { r.SecondTriesRefused-- },
		"a refunded ticket did not enter": func(r *doorReport) { r.RefundedRefused = false },
	} {
		var report demoReport
		door := doorReport{
			Guests:             9,
			Admitted:           9,
			Inside:             9,
			SecondTries:        2,
			SecondTriesRefused: 2,
			RefundedRefused:    true,
		}
		spoil(&door)
		report.checkDoor(&door)
		if got, _, _ := strings.Cut(report.Failures(), " ("); got != want {
			t.Errorf("the audit finds %q, want %q", got, want)
		} else if want != "" {
			seenToFail[want] = true
		}
	}

	type serveResult struct {
		ServeReport
		told    rehearsal.Told
		failure error
		emails  int
	}
	for want, spoil := range map[string]func(*serveResult){
		"":                                        func(*serveResult) {},
		"every place is in the queue once":        func(r *serveResult) { r.told.QueueNumbers++ },
		"the sale came to an end":                 func(r *serveResult) { r.failure = context.DeadlineExceeded },
		"each order's email with a PDF arrived":   func(r *serveResult) { r.emails-- },
		"every visitor got a place":               func(r *serveResult) { r.Placed-- },
		"no visitor saw the browser's error page": func(r *serveResult) { r.ErrorPages++ },
	} {
		r := serveResult{ServeReport: ServeReport{Visitors: 9, Placed: 9}, told: rehearsal.Told{QueueNumbers: 9}, emails: 4}
		r.Audit.Orders = 4
		spoil(&r)
		r.checkQueue(&r.told, 9)
		r.checkSale(r.failure, r.emails)
		r.checkVisitors()
		if got, _, _ := strings.Cut(r.Audit.Failures(), " ("); got != want || r.OK != (want == "") {
			t.Errorf("the audit finds %q, and OK is %t; want %q", got, r.OK, want)
		} else if want != "" {
			seenToFail[want] = true
		}
	}

	audittest.WantAllSeenToFail(t, seenToFail)
}
