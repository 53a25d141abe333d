package command_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// TestResultsSurviveTheRoundTrip: results that are encoded into an Output decode to the original results. Like a
// client, the test decodes all of them into the same Result.
func TestResultsSurviveTheRoundTrip(t *testing.T) {
	var used command.Result
	var out command.Output
	soak.Check(t, func(t *rapid.T) {
		want := rapid.SliceOfN(rapid.Custom(result), 0, 5).Draw(t, "results")
		out.Reset()
		for i := range want {
			out.Add(&want[i])
		}
		rest := out.Results
		begin := uint32(0)
		for i := range want {
			packed := rest
			var err error
			if rest, err = command.DecodeResult(rest, &used); err != nil {
				t.Fatal(err)
			}
			packed = packed[:len(packed)-len(rest)]
			if !sameResult(&used, &want[i]) {
				t.Fatalf("decoded\n%+v\nfrom\n%+v", used, want[i])
			}
			if again := used.Append(nil); !bytes.Equal(again, packed) {
				t.Fatalf("encoding it again gives other bytes:\n%x\n%x", again, packed)
			}
			if !bytes.Equal(out.Results[begin:out.Ends[i]], packed) {
				t.Fatalf("result %d ends at %d, which is not the end of its encoding", i, out.Ends[i])
			}
			begin = out.Ends[i]
		}
		if len(rest) != 0 || len(out.Ends) != len(want) {
			t.Fatalf("%d results, %d ends, %d bytes left; want len(rest) = 0, len(out.Ends) = %v",
				len(want), len(out.Ends), len(rest), len(want))
		}
	})
}

// sameResult reports whether two results are equal. Like the encoding, it does not distinguish an empty list from nil.
func sameResult(a, b *command.Result) bool {
	x := *a
	y := *b
	same := slices.Equal(x.Seats, y.Seats) && slices.Equal(x.Unavailable, y.Unavailable) &&
		slices.Equal(x.Alternatives, y.Alternatives)
	same = same && slices.Equal(x.Tickets, y.Tickets)
	x.Tickets = nil
	y.Tickets = nil
	x.Seats = nil
	x.Unavailable = nil
	x.Alternatives = nil
	y.Seats = nil
	y.Unavailable = nil
	y.Alternatives = nil
	return same && reflect.DeepEqual(x, y)
}

func TestThePackedResultIsPinned(t *testing.T) {
	r := command.Result{
		Outcome:  holdfast.SeatSold,
		Repeated: true,
		Hold:     holdfast.HoldID{0xD0, 15: 0xD1},
		Deadline: 1,
		Amount: holdfast.Money{
			AmountMinor: 2,
			Currency:    "eur",
		},
		Seats:       []holdfast.SeatIndex{3, 4},
		Attempt:     5,
		Unavailable: []holdfast.SeatIndex{6},
		Alternatives: []holdfast.SeatIndex{
			7,
		},
		RemainingLimit:  8,
		RetryAfterMs:    9,
		Event:           10,
		Shard:           11,
		Version:         12,
		QueueNumber:     13,
		Position:        14,
		CalledUpTo:      15,
		SessionDeadline: 16,
	}
	const want = "6500" + "29" + "ffff0100" + "d00000000000000000000000000000d1" + "0100000000000000" + "0200000000000000657572" + "02" + "03000000" + "04000000" +
		"05000000" + "01" + "06000000" + "01" + "07000000" + "0800" + "09000000" + "0a000000" + "0b000000" + "0c000000" + "0d000000" + "0e000000" + "0f000000" + "1000000000000000"
	if got := hex.EncodeToString(r.Append(nil)); got != want {
		t.Errorf("the encoding of the result changed:\n got %s\nwant %s", got, want)
	}
	r = command.Result{Outcome: holdfast.OK}
	if got := hex.EncodeToString(r.Append(nil)); got != "05000100000000" {
		t.Errorf("an empty result is encoded as %s, want %q", got, "05000100000000")
	}
}

// Each Result has exactly one encoding. The decoder must reject explicitly encoded empty fields, and missing or extra
// bytes.
func TestResultsHaveOneForm(t *testing.T) {
	for name, packed := range map[string]string{
		"nothing":                               "",
		"truncated length":                      "03",
		"shorter than the minimum":              "040001000000",
		"longer than the input":                 "06000100000000",
		"no outcome":                            "05000000000000",
		"an unknown field bit":                  "05000100000080",
		"truncated field":                       "0600010001000000",
		"extra bytes":                           "0600010000000000",
		"a hold ID of zeros":                    "15000102000000" + "00000000000000000000000000000000",
		"a deadline of zero":                    "0d000104000000" + "0000000000000000",
		"a negative amount":                     "10000108000000" + "ffffffffffffffff657572",
		"a currency in upper case":              "10000108000000" + "0100000000000000455552",
		"an empty list of seats":                "06000110000000" + "00",
		"attempt zero":                          "09000120000000" + "00000000",
		"an empty list of unavailable seats":    "06000140000000" + "00",
		"an empty list of alternatives":         "06000180000000" + "00",
		"251 seats with a matching count":       "f2030110000000fb" + hex.EncodeToString(make([]byte, 251*4)),
		"a seat index above the limit":          "0a000110000000" + "01" + "00002000",
		"a remaining limit of zero":             "07000100010000" + "0000",
		"a retry delay of 0 ms":                 "09000100020000" + "00000000",
		"event zero":                            "09000100040000" + "00000000",
		"shard zero":                            "09000100080000" + "00000000",
		"place zero":                            "09000100200000" + "00000000",
		"position zero":                         "09000100400000" + "00000000",
		"served zero":                           "09000100800000" + "00000000",
		"a session of zero":                     "0d000100000100" + "0000000000000000",
		"version zero":                          "09000100100000" + "00000000",
		"a count larger than the list of seats": "0a000110000000" + "02" + "01000000",
		"a second field is missing":             "0d000106000000" + "0100000000000000",
	} {
		b, err := hex.DecodeString(packed)
		if err != nil {
			t.Fatal(err)
		}
		var r command.Result
		if _, err := command.DecodeResult(b, &r); err == nil {
			t.Errorf("%s: %s was decoded as %+v", name, packed, r)
		} else if f := fieldOf(err); f == "" || !errors.Is(err, holdfast.Invalid) {
			t.Errorf("%s: the error names no field: %v; got f = %q; want f != %q, err = %v",
				name, err, f, "", holdfast.Invalid)
		}
	}
}

func TestTheLargestResultFits(t *testing.T) {
	all := make([]holdfast.SeatIndex, command.ResultSeatsMax)
	r := command.Result{
		Outcome:         holdfast.OK,
		Hold:            holdfast.HoldID{1},
		Deadline:        1,
		Amount:          holdfast.Money{Currency: "eur"},
		Seats:           all,
		Unavailable:     all,
		Alternatives:    all,
		Attempt:         1,
		RemainingLimit:  1,
		RetryAfterMs:    1,
		Event:           1,
		Shard:           1,
		Version:         1,
		QueueNumber:     1,
		Position:        1,
		CalledUpTo:      1,
		SessionDeadline: 1,
	}
	var back command.Result
	if rest, err := command.DecodeResult(r.Append(nil), &back); err != nil || len(rest) != 0 || !sameResult(&r, &back) {
		t.Errorf("%+v: %v", back, err)
	}
}

func TestTheReasonOfAResultIsLimited(t *testing.T) {
	for size, fits := range map[int]bool{command.ReasonBytesMax: true, command.ReasonBytesMax + 1: false} {
		r := command.Result{Outcome: holdfast.EventConflict, Field: "title", Reason: strings.Repeat("a", size)}
		if _, err := command.DecodeResult(r.Append(nil), new(command.Result)); (err == nil) != fits {
			t.Errorf("a reason of %d bytes: %v", size, err)
		}
	}
}
