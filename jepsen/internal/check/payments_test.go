package check

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// shopHistory returns a history with three visitors. Two were admitted one after the other, and one of them bought
// seats. The third is still waiting.
func shopHistory() *history.History {
	poll := func(visit int, at time.Duration, place, position int64, state string) history.Poll {
		return history.Poll{
			Visit:       visit,
			Call:        at,
			Return:      at + ms,
			QueueNumber: place,
			Position:    position,
			State:       state,
		}
	}
	secret := bytes.Repeat([]byte{7}, 32)
	chain := bytes.Repeat([]byte{9}, 32)
	commitment := sha256.Sum256(append([]byte{4, 0, 0, 0, 6}, secret...))
	seed := hmac.New(sha256.New, secret)
	seed.Write(append(append([]byte{}, chain...), 0, 0, 0, 2))
	told := hex.EncodeToString(commitment[:])
	// Search for two keys such that the draw puts keys[0] at position 1 and keys[1] at position 0.
	var keys [2]string
	for n := byte(0); keys[0] == "" || keys[1] == ""; n++ {
		key := bytes.Repeat([]byte{n}, 32)
		lot := hmac.New(sha256.New, seed.Sum(nil))
		lot.Write(key)
		keys[1-lot.Sum(nil)[0]>>7] = hex.EncodeToString(key)
	}
	return &history.History{
		Head: history.Head{AwaitedPayments: true},
		Draw: &history.Draw{
			Event:               6,
			PublishedCommitment: told,
			Commitment:          told,
			Secret:              hex.EncodeToString(secret),
			Chain:               hex.EncodeToString(chain),
			Seed:                hex.EncodeToString(seed.Sum(nil)),
			Cohort:              2,
		},
		Visits: []history.Visit{
			{
				Number:      1,
				QueueNumber: 0,
				Key:         keys[0],
				Hold:        id(1),
				Seats:       seats{0, 1},
				Paid:        true,
				Sold:        true,
				Amount:      100,
			},
			{Number: 2, QueueNumber: 1, Key: keys[1], Hold: id(2), Seats: seats{2}, Amount: 50},
			{Number: 3, QueueNumber: 2},
		},
		Polls: []history.Poll{
			poll(1, 0, 0, -1, stateWaiting),
			poll(2, ms, 1, -1, stateWaiting),
			poll(3, 2*ms, 2, -1, stateWaiting),
			poll(1, time.Second, 0, 1, stateAdmitted),
			poll(2, 2*time.Second, 1, 0, stateAdmitted),
			poll(3, time.Minute, 2, 2, stateWaiting),
		},
		Charges: []history.Charge{
			{Payment: "pi_1", Hold: id(1), Captured: 100},
			{Payment: "pi_2", Hold: id(2), Status: "canceled"},
		},
		Final: history.Final{Settled: true, Seats: []holdfast.SeatState{holdfast.Sold, holdfast.Sold, holdfast.Available},
			Orders: []history.Order{{ID: id(1).Order(), Seats: seats{0, 1}, Amount: 100, Captured: 100}}},
	}
}

func TestAnHonestShopPasses(t *testing.T) {
	wantNoViolation(t, shopHistory())
}

// The checks must accept that a refunded seat goes back on sale, and that a refund request without an answer may or may
// not have taken effect.
func TestAShopThatRefundsPasses(t *testing.T) {
	h := shopHistory()
	h.Refunds = []history.Refund{
		{Order: id(1).Order(), Seats: seats{0}, ReturnSeats: true, Answer: history.AnswerOK},
		{Order: id(1).Order(), Seats: seats{1}, Answer: ""},
	}
	h.Final.Orders[0].Seats = seats{1}
	h.Final.Orders[0].Refunded = 50
	h.Charges[0].Refunded = 50
	h.Final.Seats[0] = holdfast.Available
	wantNoViolation(t, h)
}

func TestEveryMutationOfAShopIsCaught(t *testing.T) {
	for _, c := range []struct {
		name, check string
		mutate      func(h *history.History)
	}{
		{"a sale that is lost", "money", func(h *history.History) {
			h.Final.Orders = nil
			h.Final.Seats[0] = 0
			h.Final.Seats[1] = 0
		}},
		{"an order of other seats", "money", func(h *history.History) { h.Visits[0].Seats = seats{1, 2} }},
		{"another price than was told", "money", func(h *history.History) { h.Visits[0].Amount = 90 }},
		{"an order of somebody who never paid", "money", func(h *history.History) { h.Visits[0].Paid = false }},
		{"money taken twice", "money", func(h *history.History) {
			h.Charges = append(h.Charges, history.Charge{Payment: "pi_3", Hold: id(1), Captured: 100})
		}},
		{"money kept for seats that are gone", "money", func(h *history.History) { h.Charges[1].Captured = 50 }},
		{"a capture before the sale, later refunded", "money", func(h *history.History) {
			h.Charges[1].Captured = 50
			h.Charges[1].Refunded = 50
		}},
		{"a lost dispute that is not recorded", "money", func(h *history.History) { h.Charges[0].Disputed = 100 }},
		{"a won dispute that stays open", "money", func(h *history.History) { h.Final.Orders[0].Disputed = true }},
		{"a good card whose order is cancelled", "money", func(h *history.History) {
			h.Final.Orders[0].Cancelled = true
			h.Charges[0].Captured = 0
			h.Charges[0].Status = "canceled"
		}},
		{"money kept for a cancelled order", "money", func(h *history.History) {
			h.Final.Orders[0].Cancelled = true
			h.Visits[0].Mishap = history.CaptureDeclined
		}},
		{"a payment that is never cancelled", "money", func(h *history.History) { h.Charges[1].Status = "requires_action" }},
		{"an order without money", "money", func(h *history.History) { h.Charges[0].Captured = 0 }},
		{"seats that never come back", "money", func(h *history.History) { h.Final.Seats[2] = holdfast.Paying }},
		{"a shop that does not come to rest", "liveness", func(h *history.History) { h.Final.Settled = false }},
		{"a difference that the system found", "money", func(h *history.History) { h.Differences = []string{"unsold"} }},
		{"a seat in two orders", "double_sell", func(h *history.History) {
			h.Final.Orders = append(h.Final.Orders, history.Order{ID: id(2).Order(), Seats: seats{1}})
		}},
		{"a refund that nobody wanted", "money", func(h *history.History) {
			h.Final.Orders[0].Refunded = 50
			h.Charges[0].Refunded = 50
		}},
		{"a refund that was not made", "money", func(h *history.History) {
			h.Refunds = []history.Refund{{Order: id(1).Order(), Seats: seats{0}, Answer: history.AnswerOK}}
		}},
		{"a refund of more than was wanted", "money", func(h *history.History) {
			h.Refunds = []history.Refund{{Order: id(1).Order(), Seats: seats{0}, Answer: history.AnswerOK}}
			h.Final.Orders[0].Refunded = 100
			h.Charges[0].Refunded = 100
		}},
		{"a refunded seat that does not go back", "money", func(h *history.History) {
			h.Refunds = []history.Refund{{Order: id(1).Order(), Seats: seats{0}, ReturnSeats: true, Answer: history.AnswerOK}}
			h.Final.Orders[0].Refunded = 50
			h.Charges[0].Refunded = 50
		}},
		{"a seat that goes without being asked back", "money", func(h *history.History) {
			h.Refunds = []history.Refund{{Order: id(1).Order(), Seats: seats{0}, Answer: history.AnswerOK}}
			h.Final.Orders[0].Refunded = 50
			h.Charges[0].Refunded = 50
			h.Final.Orders[0].Seats = seats{1}
			h.Final.Seats[0] = holdfast.Available
		}},
		{"a refund that was refused and made", "money", func(h *history.History) {
			h.Refunds = []history.Refund{{Order: id(1).Order(), Seats: seats{0}, Answer: history.AnswerRefused}}
			h.Final.Orders[0].Refunded = 50
			h.Charges[0].Refunded = 50
		}},
		{"a place that two have", "fairness", func(h *history.History) { h.Polls[1].QueueNumber = 0 }},
		{"a place that became another", "fairness", func(h *history.History) { h.Polls[5].QueueNumber = 7 }},
		{"a position that the draw does not give", "draw", func(h *history.History) { h.Polls[3].Position = 0 }},
		{"a place behind the draw that is put before it", "draw", func(h *history.History) { h.Polls[5].Position = 0 }},
		{"another secret than was committed to", "draw", func(h *history.History) { h.Draw.Secret = h.Draw.Chain }},
		{"a commitment that was changed", "draw", func(h *history.History) { h.Draw.PublishedCommitment = h.Draw.Chain }},
		{"a seed that does not follow", "draw", func(h *history.History) { h.Draw.Seed = h.Draw.Chain }},
		{"somebody who was overtaken", "fairness", func(h *history.History) {
			h.Polls[5].Position = 1
			h.Polls[3].Position = 3
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := shopHistory()
			c.mutate(h)
			wantViolation(t, h, c.check)
		})
	}
}
