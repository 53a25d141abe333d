package organizer

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"encoding/json"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// DoorStaff may scan tickets.
var DoorStaff = SeatManagers.And(holdfast.RoleCheckIn)

// The operations of the door. docs/organizers/door.md explains them.
var (
	// ScanTicket checks a ticket in or out. A ticket that may not enter is no error: see Scan.Passes.
	ScanTicket = define[ScanRequest, Scan](Row{Name: "scanTicket", Route: "POST /events/{event}/scans",
		Roles: DoorStaff, Command: "checkin scan", Summary: "Check a ticket in or out", Unlimited: true,
		Args:  "EVENT TICKET",
		Needs: Secret,
		Help: `TICKET is the text of its QR code or, for a guest without one, its name, such as K7M3QXA-2. To check the
signature of a code, an operator needs the secret of the frontends. The command fails unless the guest may pass.`,
		Example: "holdfast checkin scan hamlet K7M3QXA-2 --door North",
	})
	UndoScan = define[ScanRef, Scan](Row{Name: "undoScan", Route: "POST /events/{event}/scans/{scan}/undo",
		Roles: DoorStaff, Command: "checkin undo", Summary: "Undo a scan"})
	ListScans = define[ScansRequest, ScanList](Row{Name: "listScans", Route: "GET /events/{event}/scans",
		Roles: AllStaff, Command: "checkin list", Summary: "List scans or conflicts, most recently received first"})
	GetAttendance = define[EventRef, Attendance](Row{Name: "getAttendance", Route: "GET /events/{event}/attendance",
		Roles: AllStaff, Command: "checkin status", Summary: "Show attendance, and scans per door"})
	// FindGuests uses POST to keep names out of URLs.
	FindGuests = define[GuestSearch, Guests](Row{Name: "findGuests", Route: "POST /events/{event}/guests/search",
		Roles: GuestReaders, Command: "checkin find", Summary: "Find tickets by a guest's name or an order code",
		Args:    "EVENT TEXT",
		Needs:   MasterKeys,
		Example: "holdfast checkin find hamlet lovelace",
	})
	// GetDoorList returns a DoorList as JSON, compressed with gzip: see ReadDoorList. With the header
	// "Accept: application/json", the compression is the response's Content-Encoding.
	GetDoorList = define[EventRef, File](Row{Name: "getDoorList", Route: "GET /events/{event}/door-list",
		Roles: DoorStaff, Command: "checkin export",
		Summary: "Download the public keys and the tickets that a scanner needs offline, as JSON with gzip",
		Needs:   Secret,
		Example: "holdfast checkin export hamlet -o json > door-list.json",
	})
)

// ScanRequest reports a ticket that is shown at a door. It has either Code or Ticket.
type ScanRequest struct {
	EventAction
	// ID is scan_ and 32 random hex digits. A scan that is sent again with the same ID counts once. The idempotency key
	// serves as the ID, if that is empty. Without either, every request is a new scan.
	ID   string `json:"id,omitempty" help:"scan_ and 32 hex digits; a scan with the same id counts once"`
	Code string `json:"code,omitempty" cli:"-"` // the text of the QR code
	// Alternative is another reading of the same keystrokes of a hand scanner. It is used if Code has no valid signature.
	Alternative string `json:"alternative,omitempty" cli:"-"`
	Ticket      string `json:"ticket,omitempty"` // a name such as K7M3QXA-2, for a guest without a code
	Door        string `json:"door" default:"Command line" help:"the name of the door, at most 32 characters"`
	Entrance    string `json:"entrance,omitempty" help:"the id of one of the event's entrances; it counts instead of the door's name"`
	Out         bool   `json:"out,omitempty" help:"the guest leaves, and may enter again"`
	AddOns      bool   `json:"add_ons,omitempty" help:"the door takes add-ons instead of tickets, unless the event says what it takes"`
	// OfflineAt says that the door has already let the guest pass, at this time.
	OfflineAt time.Time `json:"offline_at,omitzero" help:"the guest was already let through at this time, in RFC 3339"`
}

// ScanRef names a scan.
type ScanRef struct {
	EventRef
	Scan string `json:"-" path:"scan"`
}

// Scan is the answer to a scan. If the verdict is invalid, nothing was recorded, and it has no ID and no time.
type Scan struct {
	ID string `json:"id,omitempty"`
	// Verdict is welcome, goodbye, already_in, not_in, unknown, wrong_event, event_over, add_on, not_add_on, transferred,
	// replaced, refunded, on_resale, unpaid, disputed, cancelled, wrong_day, wrong_door, unknown_door, exchanged or invalid;
	// for a season ticket also not_covered or detached.
	Verdict   string    `json:"verdict"`
	Passes    bool      `json:"passes"`  // the guest may go through the door
	Message   string    `json:"message"` // the verdict in a few words of English
	Ticket    string    `json:"ticket,omitempty"`
	Seat      string    `json:"seat,omitempty"`
	Category  string    `json:"category,omitempty"` // the price category, unless the seat's section has its name
	PriceType string    `json:"price_type,omitempty"`
	Door      string    `json:"door"`
	Author    string    `json:"author,omitempty"` // who has scanned, as in the audit log
	Out       bool      `json:"out,omitempty"`
	At        time.Time `json:"at,omitzero"`
	Offline   bool      `json:"offline,omitempty"`
	Undone    bool      `json:"undone,omitempty"`
	Season    bool      `json:"season,omitempty"` // it is a season ticket
	// InvoiceOpen: the guest may pass, but the order's invoice is not paid. Lists of scans lack it.
	InvoiceOpen bool `json:"invoice_open,omitempty"`
	// CheckID: the ticket is personalized, and the guest must show an ID with the name Holder. If that cannot be read, Holder
	// is missing, and the printed name counts. Lists of scans lack both.
	CheckID bool   `json:"check_id,omitempty"`
	Holder  string `json:"holder,omitempty"`
	// Earlier: it was made for the date from which the event was postponed, and counts for nothing.
	Earlier bool `json:"earlier,omitempty"`
	// Conflict: the ticket has entered twice, an offline door has admitted it although it was not valid, or it was given
	// up before its offline check-in was known.
	Conflict bool `json:"conflict,omitempty"`
	// OtherDoor and OtherAt name the ticket's other check-in, if it is already in or has entered twice.
	OtherDoor string    `json:"other_door,omitempty"`
	OtherAt   time.Time `json:"other_at,omitzero"`
}

// ScansRequest asks for one page of scans.
type ScansRequest struct {
	EventRef
	Conflicts bool   `json:"-" query:"conflicts" help:"only second check-ins, and offline check-ins of invalid tickets"`
	Cursor    string `json:"-" query:"cursor"`
	Limit     int    `json:"-" query:"limit"`
}

// ScanList is a page of scans.
type ScanList struct {
	Items []Scan `json:"items"`
	Paging
}

// Attendance counts who is in.
type Attendance struct {
	Tickets   int         `json:"tickets"`   // tickets that are valid or have entered, without add-ons
	Arrived   int         `json:"arrived"`   // tickets that have entered at least once
	Inside    int         `json:"inside"`    // tickets that are inside now
	Conflicts int         `json:"conflicts"` // entries too many
	Doors     []DoorCount `json:"doors"`
	Days      []DayCount  `json:"days,omitempty"` // absent for an event of one day

	SeasonTickets int `json:"season_tickets,omitempty"` // the season tickets among Tickets
	SeasonArrived int `json:"season_arrived,omitempty"` // and among Arrived
}

// DayCount counts the guests of one day of an event.
type DayCount struct {
	Name    string `json:"name"`
	Today   bool   `json:"today,omitempty"` // scans count for this day now
	Tickets int    `json:"tickets"`         // tickets that are valid for this day or have entered on it
	Arrived int    `json:"arrived"`         // tickets that have entered on it
}

// DoorCount counts the scans of one door.
type DoorCount struct {
	Name    string    `json:"name"`
	In      int       `json:"in"`
	Out     int       `json:"out"`
	Refused int       `json:"refused"`
	LastAt  time.Time `json:"last_at"`
}

// GuestSearch asks for the tickets of a guest.
type GuestSearch struct {
	EventRef
	Text string `json:"text"` // parts of a name, an order code, or the name of a ticket
}

// Guests has the first tickets that match.
type Guests struct {
	Guests []Guest `json:"guests"`
	More   bool    `json:"more,omitempty"` // others match too
}

// Guest is a ticket with the name of its holder.
type Guest struct {
	Name string `json:"name,omitempty"`
	DoorTicket
}

// DoorList is all that a scanner needs to work offline. It has no personal data.
type DoorList struct {
	Event uint32    `json:"event"` // the number in the event's codes
	At    time.Time `json:"at"`    // it knows all scans and changes before this time
	Ends  time.Time `json:"ends,omitzero"`
	// Seasons has the numbers in the codes of the season tickets that enter too. Tickets lists those as well.
	Seasons []uint32 `json:"seasons,omitempty"`
	// OtherSeasons has those of the show's seasons that do not include this game.
	OtherSeasons []uint32 `json:"other_seasons,omitempty"`
	// Personalized says that guests must show an ID. The list has no names, so an offline door compares the printed one.
	Personalized bool `json:"personalized,omitempty"`
	// DayEnds says when each day of the event ends. A scan counts for the first day that has not ended.
	DayEnds []time.Time `json:"day_ends,omitempty"`
	// RestrictedDays are the days, from 0, on which some type of ticket is not valid, and RestrictedAddOnDays those on
	// which some add-on is not. A code does not name its days, so on these a door admits only what is on the list.
	RestrictedDays      []int `json:"restricted_days,omitempty"`
	RestrictedAddOnDays []int `json:"restricted_add_on_days,omitempty"`

	Entrances []Entrance   `json:"entrances,omitempty"`
	Keys      [][]byte     `json:"keys"`    // Ed25519 public keys, for ticket.NewVerifier
	Tickets   []DoorTicket `json:"tickets"` // also those that are not valid

	// ExternalCodes has the codes of imported tickets and from the pool, also revoked ones.
	ExternalCodes []ExternalCode `json:"external_codes,omitempty"`
	// NumericLengths has the lengths of those that are all digits. A camera can take a part of such a barcode for a whole one.
	NumericLengths []int `json:"numeric_lengths,omitempty"`
}

// ExternalCode stands for a signed code of a ticket with this version.
type ExternalCode struct {
	Hash    []byte `json:"hash"` // the first 12 bytes of the SHA-256 of its text
	Ticket  string `json:"ticket"`
	Version uint32 `json:"version,omitempty"`
}

// Entrance is a door that the event names.
type Entrance struct {
	Name        string   `json:"name"`
	ID          string   `json:"id,omitempty"`           // stays when the entrance is renamed
	FormerNames []string `json:"former_names,omitempty"` // a door may use these too, unless another entrance has the name now
	Tiers       []int    `json:"tiers,omitempty"`        // the only tickets and add-ons that it takes; absent: any ticket
}

// DoorTicket is a ticket as a door knows it.
type DoorTicket struct {
	Ticket             string `json:"ticket"`
	Check              uint16 `json:"check"`                         // as in the ticket's code
	Version            uint32 `json:"version,omitempty"`             // a code with a lower version was replaced
	TransferredVersion uint32 `json:"transferred_version,omitempty"` // a code with a lower version was transferred
	Refusal            string `json:"refusal,omitempty"`             // the verdict, if the ticket is not valid
	InvoiceOpen        bool   `json:"invoice_open,omitempty"`        // it enters, but is not paid for yet
	AddOn              bool   `json:"add_on,omitempty"`
	Season             bool   `json:"season,omitempty"` // it is a season ticket
	Tier               int    `json:"tier,omitempty"`   // see Entrance
	Days               []int  `json:"days,omitempty"`   // it enters once on each of these days, from 0; absent: once in all
	Seat               string `json:"seat"`
	Category           string `json:"category,omitempty"` // the price category, unless the seat's section has its name
	PriceType          string `json:"price_type,omitempty"`
	Door               string `json:"door,omitempty"`  // where it entered; empty unless it is inside
	Since              int64  `json:"since,omitempty"` // when it entered, in Unix seconds, rounded down to a minute
}

// ReadDoorList decodes the response of GetDoorList.
func ReadDoorList(file File) (list DoorList, err error) {
	var packed bytes.Buffer
	if err := file.Write(&packed); err != nil {
		return list, err
	}
	r, err := gzip.NewReader(&packed)
	if err == nil {
		err = json.NewDecoder(r).Decode(&list)
	}
	return list, err
}

// NewScanID returns a random id for a scan.
func NewScanID() (id holdfast.ScanID) {
	rand.Read(id[:])
	return id
}
