package history

import (
	"bytes"
	"compress/gzip"
	"io"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// fullHistory returns a history in which every field is set.
func fullHistory() *History {
	logPosition := holdfast.LogPosition{Shard: 1, Term: 2, Index: 3, Slot: 4, Clock: 5}
	states := []holdfast.SeatState{holdfast.Sold, holdfast.Available}
	seats := []holdfast.SeatIndex{0, 9}
	return &History{
		Head: Head{
			Workload:         "w",
			Seed:             7,
			Began:            time.Unix(1_700_000_000, 0).UTC(),
			Length:           time.Second,
			Layout:           Layout{{First: 1, Count: 2, Section: 3, Tier: 4, General: true}},
			HoldTTL:          1,
			PayWindow:        2,
			CoolDown:         3,
			SeatsPerBuyer:    4,
			ManyHolds:        true,
			AwaitedPayments:  true,
			ImmediateCapture: true,
			Extension:        5,
			Price:            6,
		},
		Operations: []Operation{
			{
				Client:  1,
				Kind:    Hold,
				Command: holdfast.CommandID{1},
				Hold:    holdfast.HoldID{1},
				Buyer:   holdfast.BuyerID{2},
				Seats:   seats,
				Call:    1,
				Return:  2,
				Selection: &Selection{
					Count:    2,
					Section:  holdfast.AnySection,
					Tier:     1,
					Adjacent: true,
				},
				Outcome:     holdfast.OK,
				Repeated:    true,
				Deadline:    8,
				LogPosition: logPosition,
				Committed:   logPosition,
			},
			{
				Client:      2,
				Kind:        Read,
				Seats:       seats,
				Call:        3,
				Return:      4,
				Outcome:     holdfast.OK,
				States:      states,
				LogPosition: logPosition,
			},
			// An operation whose outcome is unknown has neither Return nor Outcome.
			{Client: 3, Kind: Pay, Command: holdfast.CommandID{3}, Hold: holdfast.HoldID{1}, Attempt: 1, Call: 5},
			{
				Client:      4,
				Kind:        Hold,
				Seats:       seats,
				Call:        5,
				Return:      6,
				Outcome:     holdfast.SeatSold,
				Unavailable: seats[:1],
				LogPosition: logPosition,
			},
			{
				Client:        5,
				Kind:          Swap,
				Command:       holdfast.CommandID{5},
				Hold:          holdfast.HoldID{1},
				Buyer:         holdfast.BuyerID{2},
				PreviousSeats: seats,
				Call:          7,
				Return:        8,
				Outcome:       holdfast.NotEnough,
				Selection: &Selection{
					Count: 1,
					Seats: seats[:1],
				},
				MoreSelections: []Selection{{Count: 3, Section: 1, General: true}},
				Amount:         9,
				LogPosition:    logPosition,
			},
			{
				Client:      6,
				Kind:        SetSale,
				Command:     holdfast.CommandID{6},
				Sale:        holdfast.SalePaused,
				Call:        9,
				Return:      10,
				Outcome:     holdfast.OK,
				LogPosition: logPosition,
			},
			{
				Client:      6,
				Kind:        PutEvent,
				Command:     holdfast.CommandID{7},
				EventChange: &EventChange{Version: 1, Price: 2, HoldTTL: 3, Added: Layout{{First: 3, Count: 1}}},
				Call:        11,
				Return:      12,
				Outcome:     holdfast.OK,
				LogPosition: logPosition,
			},
		},
		Changes: []Change{{Watcher: 1, At: 2, First: true, Revision: 3, Full: true, Seats: seats, States: states}},
		FullReads: []FullRead{
			{Client: 1, Call: 2, Return: 3, Stale: true, Revision: 4, LogPosition: logPosition, States: states},
		},
		Visits: []Visit{
			{
				Number:      1,
				QueueNumber: 2,
				Key:         "ee",
				Hold:        holdfast.HoldID{5},
				Seats:       seats,
				Sold:        true,
				Amount:      9,
				Paid:        true,
				LastAnswer:  "sold",
				Mishap:      CaptureDeclined,
				Began:       1,
				Ended:       2,
			},
		},
		Polls:    []Poll{{Visit: 1, Call: 2, Return: 3, QueueNumber: 4, Position: 5, State: "waiting"}},
		WebHolds: []WebHold{{Call: 1, Return: 2, Error: "late"}},
		Charges: []Charge{
			{
				Payment:  "pi",
				Event:    6,
				Hold:     holdfast.HoldID{5},
				Attempt:  1,
				Status:   "succeeded",
				Captured: 9,
				Refunded: 1,
				Disputed: 2,
			},
		},
		Refunds: []Refund{
			{Order: holdfast.OrderID{5}, Seats: seats, ReturnSeats: true, Call: 1, Return: 2, Answer: AnswerOK},
		},
		StaffRequests: []StaffRequest{
			{User: "a@example.org", Kind: "scan", Call: 2, Return: 3, RemovedAt: 1, Answer: AnswerRefused, Error: "denied"},
		},
		Tickets: []TicketOp{
			{Client: 1, Ticket: "ord_1-1", Kind: ScanIn, Version: 1, ID: "s", Call: 1, Return: 2, Answer: "welcome"},
		},
		PersonalData: []PersonalDataOp{
			{
				Client:    1,
				Kind:      EraseKey,
				Hold:      holdfast.HoldID{5},
				Key:       "ab",
				Value:     "cd",
				Call:      1,
				Return:    2,
				Answer:    AnswerOK,
				Member:    "n1",
				Confirmed: []string{"n2"},
				Members:   3,
			},
		},
		Books: &Books{
			OrderFee: 200, Till: ByMethod{"cash": 1}, OutcomeLost: true,
			Purchases: []Purchase{{ID: "o1", Tickets: 2, Refunded: 1, Valid: 1, OrderFees: 200,
				Steps: []PurchaseStep{{Order: "o1", What: "sale", Agreed: 1, Done: true}}, Paid: map[string]int64{"o1": 1}}},
			Ledger: ByMethod{"cash": 1}, Sales: ByMethod{"cash": 1}, CashReport: ByMethod{"cash": 1}, Statement: 1, Payout: 1,
		},
		Draw: &Draw{
			Event:               6,
			PublishedCommitment: "aa",
			Commitment:          "aa",
			Secret:              "bb",
			Chain:               "cc",
			Seed:                "dd",
			Cohort:              3,
		},
		Faults: []Fault{
			{Names: []string{"kill", "pause"}, From: 1, Healed: 2, Until: 3, Single: true, Destroys: true},
		},
		Final: Final{
			Clock:    1,
			Position: logPosition,
			Seats:    states,
			Revision: 5,
			Settled:  true,
			Logged:   true,
			Orders: []Order{
				{
					ID:          holdfast.OrderID{5},
					Buyer:       holdfast.BuyerID{2},
					Seats:       seats,
					Amount:      9,
					Captured:    9,
					Refunded:    1,
					ChargedBack: 2,
					Disputed:    true,
					Cancelled:   true,
				},
			},
		},
		Differences: []string{"d"},
	}
}

func TestAHistorySurvivesItsFile(t *testing.T) {
	want := fullHistory()
	path := filepath.Join(t.TempDir(), "h"+Suffix)
	if err := want.Save(path); err != nil {
		t.Fatal(err)
	}
	got, err := Load(path)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("read:\n%+v\nwritten:\n%+v", got, want)
	}
}

// A run that is killed while saving must not leave a file that looks complete.
func TestHalfAFileIsRefused(t *testing.T) {
	var file bytes.Buffer
	if err := fullHistory().Write(&file); err != nil {
		t.Fatal(err)
	}
	zip, err := gzip.NewReader(&file)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(zip)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.SplitAfter(strings.TrimSpace(string(text)), "\n")
	for left := range lines {
		var half bytes.Buffer
		w := gzip.NewWriter(&half)
		io.WriteString(w, strings.Join(append(append([]string{}, lines[:left]...), lines[left+1:]...), ""))
		w.Close()
		if _, err := Decode(&half); err == nil {
			t.Errorf("a file without line %d is accepted", left+1)
		}
	}
}

func TestTheEDNHasEveryCallAndItsEnd(t *testing.T) {
	var out strings.Builder
	if err := fullHistory().WriteEDN(&out); err != nil {
		t.Fatal(err)
	}
	for want, n := range map[string]int{":type :invoke": 7, ":type :ok": 4, ":type :fail": 2, ":process :nemesis": 2, ":f :hold": 4, ":outcome 41": 1} {
		if got := strings.Count(out.String(), want); got != n {
			t.Errorf("%s %d times, want %d:\n%s", want, got, n, out.String())
		}
	}
	// In Jepsen's format, :info marks the operation with an unknown outcome, and the start and end of the fault.
	if got := strings.Count(out.String(), ":type :info"); got != 3 {
		t.Errorf(":info %d times, want 3", got)
	}
}
