package history

import (
	"bufio"
	"compress/gzip"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// A history file has lines of JSON, compressed with gzip. Every line is an object with one field:
//
//	{"history": …}        first line: format version and head
//	{"op": …}             an operation
//	{"change": …}         a message to a watcher
//	{"sight": …}          a read of all seats
//	{"visit": …}          a visitor of a shop
//	{"poll": …}           a poll of a queue entry
//	{"web_hold": …}       a request for seats over HTTP
//	{"charge": …}         a payment in the provider's records
//	{"refund": …}         a requested refund
//	{"private": …}        an operation on personal data
//	{"staff": …}          a request with a user's token
//	{"draw": …}           the public record of the draw
//	{"books": …}          purchases, the till and the reports
//	{"vouchers": …}       balances, and what orders have spent and refunded
//	{"seasons": …}        sales of season tickets, baskets and single tickets
//	{"differs": …}        a difference that reconciliation found
//	{"fault": …}          an injected fault
//	{"final": …}          the final state without orders
//	{"order": …}          an order of the final state
//	{"end": N}            last line: number of lines before it
//
// Times are in nanoseconds, and timestamps are relative to "began". Ids are in hex. Zero fields are omitted. States and
// outcomes are the numeric values of holdfast.SeatState and holdfast.Outcome.
const formatVersion = 2

// Suffix is the file name suffix of history files.
const Suffix = ".history.jsonl.gz"

// line is one JSON line of a history file. Exactly one of its fields is set.
type line struct {
	History      *headLine       `json:"history,omitempty"`
	Op           *opLine         `json:"op,omitempty"`
	Change       *Change         `json:"change,omitempty"`
	FullRead     *FullRead       `json:"sight,omitempty"`
	Visit        *Visit          `json:"visit,omitempty"`
	Poll         *Poll           `json:"poll,omitempty"`
	WebHold      *WebHold        `json:"web_hold,omitempty"`
	Charge       *Charge         `json:"charge,omitempty"`
	Refund       *Refund         `json:"refund,omitempty"`
	PersonalData *PersonalDataOp `json:"private,omitempty"`
	Ticket       *TicketOp       `json:"ticket,omitempty"`
	Staff        *StaffRequest   `json:"staff,omitempty"`
	Draw         *Draw           `json:"draw,omitempty"`
	Books        *Books          `json:"books,omitempty"`
	Vouchers     *Vouchers       `json:"vouchers,omitempty"`
	Seasons      *Seasons        `json:"seasons,omitempty"`
	Difference   *string         `json:"differs,omitempty"`
	Fault        *Fault          `json:"fault,omitempty"`
	Final        *finalLine      `json:"final,omitempty"`
	Order        *orderLine      `json:"order,omitempty"`
	End          *int            `json:"end,omitempty"`
}

type headLine struct {
	Version int `json:"form"`
	Head
}

// opLine is the compact encoding of an Operation; a history can contain millions.
type opLine struct {
	Client         int                   `json:"client"`
	Kind           string                `json:"kind"`
	Command        id                    `json:"command,omitzero"`
	Hold           id                    `json:"hold,omitzero"`
	Buyer          id                    `json:"buyer,omitzero"`
	Seats          []holdfast.SeatIndex  `json:"seats,omitempty"`
	Selection      *Selection            `json:"best,omitempty"`
	MoreSelections []Selection           `json:"also,omitempty"`
	PreviousSeats  []holdfast.SeatIndex  `json:"had,omitempty"`
	Sale           holdfast.SaleState    `json:"sale,omitempty"`
	EventChange    *EventChange          `json:"put,omitempty"`
	Attempt        holdfast.Attempt      `json:"attempt,omitempty"`
	Call           time.Duration         `json:"call"`
	Return         time.Duration         `json:"return,omitempty"`
	Outcome        holdfast.Outcome      `json:"outcome,omitempty"`
	OutcomeName    string                `json:"name,omitempty"` // for human readers
	Repeated       bool                  `json:"repeated,omitempty"`
	Unavailable    []holdfast.SeatIndex  `json:"taken,omitempty"`
	States         states                `json:"states,omitempty"`
	Deadline       holdfast.Clock        `json:"deadline,omitempty"`
	Amount         int64                 `json:"amount,omitempty"`
	LogPosition    *holdfast.LogPosition `json:"stamp,omitempty"`
	Committed      *holdfast.LogPosition `json:"decided,omitempty"`
}

type finalLine struct {
	Clock    holdfast.Clock       `json:"clock"`
	Seats    states               `json:"seats"`
	Revision holdfast.Revision    `json:"revision"`
	Position holdfast.LogPosition `json:"read"`
	Settled  bool                 `json:"quiet,omitempty"`
	Logged   bool                 `json:"logged"`
}

type orderLine struct {
	ID          id                   `json:"id"`
	Buyer       id                   `json:"buyer"`
	Seats       []holdfast.SeatIndex `json:"seats"`
	Amount      int64                `json:"amount,omitempty"`
	Captured    int64                `json:"captured,omitempty"`
	Refunded    int64                `json:"refunded,omitempty"`
	ChargedBack int64                `json:"charged_back,omitempty"`
	Disputed    bool                 `json:"disputed,omitempty"`
	Cancelled   bool                 `json:"cancelled,omitempty"`
}

// An id is 16 bytes, written to the file in hex. The zero id is written as the empty string.
type id [16]byte

func (b id) String() string {
	if b == (id{}) {
		return ""
	}
	return hex.EncodeToString(b[:])
}

func (b id) MarshalText() ([]byte, error) { return []byte(b.String()), nil }

func (b *id) UnmarshalText(text []byte) error {
	decoded, err := hex.DecodeString(string(text))
	if err != nil || len(text) > 0 && len(decoded) != len(b) {
		return fmt.Errorf("%q is not an id of 16 bytes in hex", text)
	}
	copy(b[:], decoded)
	return nil
}

// The states type marshals seat states as JSON numbers. A plain byte slice would be encoded as base64.
type states []holdfast.SeatState

func (s states) MarshalJSON() ([]byte, error) {
	numbers := make([]int, len(s))
	for i, one := range s {
		numbers[i] = int(one)
	}
	return json.Marshal(numbers)
}

func (s *states) UnmarshalJSON(b []byte) error {
	var numbers []int
	if err := json.Unmarshal(b, &numbers); err != nil {
		return err
	}
	*s = make(states, len(numbers))
	for i, n := range numbers {
		(*s)[i] = holdfast.SeatState(n)
	}
	return nil
}

// Save writes a history to a file atomically.
func (h *History) Save(path string) (err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	f, err := os.Create(path + ".new")
	if err != nil {
		return err
	}
	if err := errors.Join(h.Write(f), f.Close()); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

func (h *History) Write(to io.Writer) error {
	zip, err := gzip.NewWriterLevel(to, gzip.BestSpeed)
	if err != nil {
		return err
	}
	buffer := bufio.NewWriter(zip)
	encode := json.NewEncoder(buffer)
	lines := 0
	put := func(l line) {
		if err == nil {
			err = encode.Encode(l)
			lines++
		}
	}
	put(line{History: &headLine{formatVersion, h.Head}})
	for i := range h.Operations {
		put(line{Op: newOpLine(&h.Operations[i])})
	}
	for i := range h.Changes {
		put(line{Change: &h.Changes[i]})
	}
	for i := range h.FullReads {
		put(line{FullRead: &h.FullReads[i]})
	}
	for i := range h.Visits {
		put(line{Visit: &h.Visits[i]})
	}
	for i := range h.Polls {
		put(line{Poll: &h.Polls[i]})
	}
	for i := range h.WebHolds {
		put(line{WebHold: &h.WebHolds[i]})
	}
	for i := range h.Charges {
		put(line{Charge: &h.Charges[i]})
	}
	for i := range h.Refunds {
		put(line{Refund: &h.Refunds[i]})
	}
	for i := range h.PersonalData {
		put(line{PersonalData: &h.PersonalData[i]})
	}
	for i := range h.Tickets {
		put(line{Ticket: &h.Tickets[i]})
	}
	for i := range h.StaffRequests {
		put(line{Staff: &h.StaffRequests[i]})
	}
	if h.Books != nil {
		put(line{Books: h.Books})
	}
	if h.Vouchers != nil {
		put(line{Vouchers: h.Vouchers})
	}
	if h.Seasons != nil {
		put(line{Seasons: h.Seasons})
	}
	if h.Draw != nil {
		put(line{Draw: h.Draw})
	}
	for i := range h.Differences {
		put(line{Difference: &h.Differences[i]})
	}
	for i := range h.Faults {
		put(line{Fault: &h.Faults[i]})
	}
	put(line{
		Final: &finalLine{
			h.Final.Clock, h.Final.Seats, h.Final.Revision, h.Final.Position, h.Final.Settled, h.Final.Logged,
		},
	})
	for _, o := range h.Final.Orders {
		put(line{Order: &orderLine{id(o.ID), id(o.Buyer), o.Seats, o.Amount, o.Captured, o.Refunded,
			o.ChargedBack, o.Disputed, o.Cancelled}})
	}
	put(line{End: &lines})
	return errors.Join(err, buffer.Flush(), zip.Close())
}

func newOpLine(o *Operation) *opLine {
	l := &opLine{
		Client:         o.Client,
		Kind:           o.Kind.String(),
		Command:        id(o.Command),
		Hold:           id(o.Hold),
		Buyer:          id(o.Buyer),
		Seats:          o.Seats,
		Selection:      o.Selection,
		MoreSelections: o.MoreSelections,
		PreviousSeats:  o.PreviousSeats,
		Sale:           o.Sale,
		EventChange:    o.EventChange,
		Attempt:        o.Attempt,
		Call:           o.Call,
		Return:         o.Return,
		Outcome:        o.Outcome,
		Repeated:       o.Repeated,
		Unavailable:    o.Unavailable,
		States:         o.States,
		Deadline:       o.Deadline,
		Amount:         o.Amount,
	}
	if !o.Unknown() {
		l.OutcomeName = o.Outcome.String()
		l.LogPosition = &o.LogPosition
	}
	if o.Committed.Index != 0 {
		l.Committed = &o.Committed
	}
	return l
}

func (l *opLine) operation() (o Operation, err error) {
	o = Operation{
		Command:        holdfast.CommandID(l.Command),
		Hold:           holdfast.HoldID(l.Hold),
		Buyer:          holdfast.BuyerID(l.Buyer),
		Client:         l.Client,
		Seats:          l.Seats,
		Selection:      l.Selection,
		MoreSelections: l.MoreSelections,
		PreviousSeats:  l.PreviousSeats,
		Sale:           l.Sale,
		EventChange:    l.EventChange,
		Attempt:        l.Attempt,
		Call:           l.Call,
		Return:         l.Return,
		Outcome:        l.Outcome,
		Repeated:       l.Repeated,
		Unavailable:    l.Unavailable,
		States:         l.States,
		Deadline:       l.Deadline,
		Amount:         l.Amount,
	}
	if l.LogPosition != nil {
		o.LogPosition = *l.LogPosition
	}
	if l.Committed != nil {
		o.Committed = *l.Committed
	}
	for o.Kind = Hold; o.Kind.String() != l.Kind; o.Kind++ {
		if o.Kind == kindEnd-1 {
			return o, fmt.Errorf("%q is not a kind of operation", l.Kind)
		}
	}
	return o, nil
}

func Load(path string) (*History, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	h, err := Decode(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return h, nil
}

// Decode reads a history in the format that History.Write produces.
func Decode(from io.Reader) (*History, error) {
	zip, err := gzip.NewReader(bufio.NewReader(from))
	if err != nil {
		return nil, err
	}
	h := &History{}
	decode := json.NewDecoder(zip)
	for n := 0; ; n++ {
		var l line
		if err := decode.Decode(&l); err != nil {
			return nil, fmt.Errorf("line %d: %w", n+1, err)
		}
		if l.End != nil {
			if *l.End != n {
				return nil, fmt.Errorf("%d lines, but the last one says %d", n, *l.End)
			}
			return h, nil
		}
		if err := h.addLine(n, &l); err != nil {
			return nil, fmt.Errorf("line %d: %w", n+1, err)
		}
	}
}

// addLine adds the record on line n of a history file to h. Lines are counted from 0.
func (h *History) addLine(n int, l *line) error {
	switch {
	case (n == 0) != (l.History != nil):
		return errors.New("the history line must be the first, and only the first")
	case l.History != nil && l.History.Version != formatVersion:
		return fmt.Errorf("format version %d, expected %d", l.History.Version, formatVersion)
	case l.History != nil:
		h.Head = l.History.Head
	case l.Op != nil:
		o, err := l.Op.operation()
		h.Operations = append(h.Operations, o)
		return err
	case l.Change != nil:
		h.Changes = append(h.Changes, *l.Change)
	case l.FullRead != nil:
		h.FullReads = append(h.FullReads, *l.FullRead)
	case l.Visit != nil:
		h.Visits = append(h.Visits, *l.Visit)
	case l.Poll != nil:
		h.Polls = append(h.Polls, *l.Poll)
	case l.WebHold != nil:
		h.WebHolds = append(h.WebHolds, *l.WebHold)
	case l.Charge != nil:
		h.Charges = append(h.Charges, *l.Charge)
	case l.Refund != nil:
		h.Refunds = append(h.Refunds, *l.Refund)
	case l.Staff != nil:
		h.StaffRequests = append(h.StaffRequests, *l.Staff)
	case l.Ticket != nil:
		h.Tickets = append(h.Tickets, *l.Ticket)
	case l.PersonalData != nil:
		h.PersonalData = append(h.PersonalData, *l.PersonalData)
	case l.Books != nil:
		h.Books = l.Books
	case l.Vouchers != nil:
		h.Vouchers = l.Vouchers
	case l.Seasons != nil:
		h.Seasons = l.Seasons
	case l.Draw != nil:
		h.Draw = l.Draw
	case l.Difference != nil:
		h.Differences = append(h.Differences, *l.Difference)
	case l.Fault != nil:
		h.Faults = append(h.Faults, *l.Fault)
	case l.Final != nil:
		f := l.Final
		h.Final = Final{
			Clock:    f.Clock,
			Seats:    f.Seats,
			Revision: f.Revision,
			Position: f.Position,
			Settled:  f.Settled,
			Logged:   f.Logged,
			Orders:   h.Final.Orders,
		}
	case l.Order != nil:
		o := l.Order
		h.Final.Orders = append(h.Final.Orders, Order{ID: holdfast.OrderID(o.ID), Buyer: holdfast.BuyerID(o.Buyer),
			Seats: o.Seats, Amount: o.Amount, Captured: o.Captured, Refunded: o.Refunded,
			ChargedBack: o.ChargedBack, Disputed: o.Disputed, Cancelled: o.Cancelled})
	default:
		return errors.New("unknown kind of line")
	}
	return nil
}
