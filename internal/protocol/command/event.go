package command

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// This file has the commands with which an organizer describes an event and controls its sale.

// PutEvent creates an event, or applies a description to it. docs/reference/rules.md has the rules of this command and of
// those that follow. To detect concurrent changes, ExpectedVersion must be the version of the current spec, or 0 for a
// new event.
type PutEvent struct {
	Header          `cbor:"-"`
	ExpectedVersion uint32         `cbor:"1,keyasint,omitzero" audit:"-"`
	Spec            eventspec.Spec `cbor:"2,keyasint"` // as the organizer wrote it
	// Confirm allows changes that affect people who have tickets.
	Confirm bool `cbor:"3,keyasint,omitzero" audit:"-"`
}

var _ = declare[PutEvent](16, "put_event", owners, long|audited)

func (c *PutEvent) Validate() error { return c.Spec.Validate() }

// PutShow stores the record of a show, and gives each listed date the description that follows from it: all or none.
// Header.Event is any date of the show. All dates must exist: see AssignDates. Dates that are not listed stay as they are,
// so a large show takes several commands: see eventspec.Show.Split.
type PutShow struct {
	Header `cbor:"-"`
	// ExpectedVersion is that of the stored record, or 0 if there is none. Result.Version is the record's afterwards.
	ExpectedVersion uint32         `cbor:"1,keyasint,omitzero" audit:"-"`
	Show            eventspec.Show `cbor:"2,keyasint" audit:"-"` // the audit log gets a PutEvent for each date that changes
	// Events has the event of each of Show.Dates, in their order.
	Events []DateEvent `cbor:"3,keyasint,omitempty" audit:"-"`
	// Confirm allows changes that affect people who have tickets.
	Confirm bool `cbor:"4,keyasint,omitzero" audit:"-"`
}

var _ = declare[PutShow](97, "put_show", owners, long|audited)

// DateEvent names the event of a date, with the version of its spec that the sender has seen.
type DateEvent struct {
	Event           holdfast.EventID `cbor:"1,keyasint,omitzero"`
	ExpectedVersion uint32           `cbor:"2,keyasint,omitzero"`
}

// ShowBytesMax is how large the encoded eventspec.Show of a command can be.
const ShowBytesMax = holdfast.SpecBytesMax - eventspec.DatesMax*16

// ForEachDate returns the PutEvent that a valid command means for each of its dates. They share memory with c.
func (c *PutShow) ForEachDate() (all []*PutEvent) {
	for i, date := range c.Events {
		put := &PutEvent{Header: Header{ID: c.ID, Event: date.Event}, ExpectedVersion: date.ExpectedVersion,
			Spec: c.Show.Event(&c.Show.Dates[i]), Confirm: c.Confirm}
		all = append(all, put)
	}
	return all
}

func (c *PutShow) Validate() error {
	if len(c.Events) != len(c.Show.Dates) {
		return malformed("dates", "%d events for %d dates", len(c.Events), len(c.Show.Dates))
	}
	seen := map[holdfast.EventID]bool{}
	for _, date := range c.Events {
		if seen[date.Event] {
			return malformed("dates", "%s appears twice", date.Event)
		}
		seen[date.Event] = true
	}
	return c.Show.Validate()
}

// AuditValues names the show.
func (c *PutShow) AuditValues() map[string]any { return map[string]any{"show": c.Show.Spec.ShowName()} }

// PublishEvent shows a draft to visitors, and starts its schedule.
type PublishEvent struct {
	Header `cbor:"-"`
}

var _ = declare[PublishEvent](119, "publish_event", owners, audited)

// PostponeEvent gives an event a new date, and tells its buyers.
type PostponeEvent struct {
	Header `cbor:"-"`
	// ExpectedVersion, unless it is 0, is the version of the spec from which the times were worked out.
	ExpectedVersion uint32              `cbor:"1,keyasint,omitzero"`
	Doors           eventspec.LocalTime `cbor:"2,keyasint,omitzero"`
	Starts          eventspec.LocalTime `cbor:"3,keyasint,omitzero"`
	Ends            eventspec.LocalTime `cbor:"4,keyasint,omitzero"`
	// RefundUntilMs is the deadline for returns in Unix milliseconds; 0: buyers cannot return their orders.
	RefundUntilMs int64  `cbor:"5,keyasint,omitzero"`
	Confirm       bool   `cbor:"6,keyasint,omitzero"` // needed if the event has orders
	Text          string `cbor:"7,keyasint,omitzero"` // the organizer's own words in the email; may be empty
	// Days has the new start and end of each day of a festival. The sender works them out, because that needs the rules of
	// the time zone.
	Days []DayTimes `cbor:"8,keyasint,omitempty"`
	// Tiers has new names for the tiers that are called after a weekday. If an edit could not rename them, they keep theirs.
	Tiers []TierName `cbor:"9,keyasint,omitempty"`
}

var _ = declare[PostponeEvent](120, "postpone_event", owners, audited|keyed)

// TierName is the new name of the tier with an id.
type TierName struct {
	ID   string `cbor:"1,keyasint,omitzero"`
	Name string `cbor:"2,keyasint,omitzero"`
}

// DayTimes are the times of one day of a festival.
type DayTimes struct {
	Starts eventspec.LocalTime `cbor:"1,keyasint,omitzero"`
	Ends   eventspec.LocalTime `cbor:"2,keyasint,omitzero"`
	Name   string              `cbor:"3,keyasint,omitzero"` // empty means that the day keeps its name
}

// ApplyTo returns a copy of an event's days with the command's times and names. If it has another number of days, they keep theirs.
func (c *PostponeEvent) ApplyTo(days []eventspec.Day) []eventspec.Day {
	days = slices.Clone(days)
	if len(c.Days) == len(days) {
		for i, times := range c.Days {
			days[i].Starts = times.Starts
			days[i].Ends = times.Ends
			if times.Name != "" {
				days[i].Rename(times.Name)
			}
		}
	}
	return days
}

func (c *PostponeEvent) Validate() error {
	if len(c.Days) > holdfast.DaysMax {
		return malformed("days", "%d, at most %d", len(c.Days), holdfast.DaysMax)
	}
	if len(c.Tiers) > eventspec.TiersMax {
		return malformed("tiers", "%d, at most %d", len(c.Tiers), eventspec.TiersMax)
	}
	for _, tier := range c.Tiers {
		err := cmp.Or(validLabel("tiers", tier.ID, 1, holdfast.NameBytesMax), validLabel("tiers", tier.Name, 1, holdfast.LabelMax))
		if err != nil {
			return err
		}
	}
	for _, day := range c.Days {
		err := cmp.Or(day.Starts.Validate("days"), day.Ends.Validate("days"), validLabel("days", day.Name, 0, holdfast.LabelMax))
		if err != nil {
			return err
		}
	}
	if !c.Starts.IsSet() {
		return malformed("starts", "the new start is required")
	}
	return cmp.Or(c.Doors.Validate("doors"), c.Starts.Validate("starts"), c.Ends.Validate("ends"),
		inRange("refund-until", c.RefundUntilMs, 0, eventspec.InstantMsMax),
		validMessage(c.Text, 0))
}

// AuditValues shows each time as it was written, or else in UTC.
func (c *PostponeEvent) AuditValues() map[string]any {
	values := map[string]any{}
	if c.Text != "" {
		values["text"] = c.Text
	}
	for name, t := range map[string]eventspec.LocalTime{"doors": c.Doors, "starts": c.Starts, "ends": c.Ends,
		"refund_until": {UnixMs: c.RefundUntilMs}} {
		if t.IsSet() {
			values[name] = cmp.Or(t.Local, holdfast.WallTime(t.UnixMs).UTC().Format("2006-01-02T15:04:05Z"))
		}
	}
	return values
}

// ChangeVenue moves an event to another venue in the same time zone, and tells its buyers.
type ChangeVenue struct {
	Header  `cbor:"-"`
	Venue   eventspec.Venue `cbor:"1,keyasint,omitzero"`
	Confirm bool            `cbor:"2,keyasint,omitzero" audit:"-"` // needed if the event has orders
}

var _ = declare[ChangeVenue](121, "change_venue", owners, audited|keyed)

func (c *ChangeVenue) Validate() error {
	return cmp.Or(validLabel("venue.name", c.Venue.Name, 1, eventspec.DetailMax),
		validLabel("venue.address", c.Venue.Address, 0, eventspec.DetailMax),
		validLabel("venue.city", c.Venue.City, 0, eventspec.DetailMax))
}

// CancelEvent cancels an event for good, and refunds its orders.
type CancelEvent struct {
	Header  `cbor:"-"`
	Confirm bool   `cbor:"1,keyasint,omitzero" audit:"-"` // needed if the event has orders
	Text    string `cbor:"2,keyasint,omitzero"`           // the organizer's own words in the email; may be empty
	// AllDates also cancels each other published date of the show that has not started.
	AllDates bool `cbor:"3,keyasint,omitzero"`
	// CreditDays lets buyers choose credit for so many days. Then the provider refunds the rest. The sender must have checked that
	// there is a voucher shop.
	CreditDays uint8 `cbor:"4,keyasint,omitzero"`
}

var _ = declare[CancelEvent](122, "cancel_event", owners, audited)

func (c *CancelEvent) Validate() error {
	return cmp.Or(validMessage(c.Text, 0), inRange("credit_days", c.CreditDays, 0, holdfast.CreditChoiceDaysMax))
}

// EmailHolders emails the organizer's own words to each person who holds a ticket of the event.
type EmailHolders struct {
	Header  `cbor:"-"`
	Subject string `cbor:"1,keyasint,omitzero"`
	Text    string `cbor:"2,keyasint,omitzero"` // plain text; an empty line begins a paragraph
	Confirm bool   `cbor:"3,keyasint,omitzero" audit:"-"`
	// Waitlist sends it to the people on the event's waitlist instead, as far as they have given an address.
	Waitlist bool `cbor:"4,keyasint,omitzero"`
}

var _ = declare[EmailHolders](118, "email_holders", owners, audited|keyed)

func (c *EmailHolders) Validate() error {
	return cmp.Or(validLabel("subject", c.Subject, 1, holdfast.MessageSubjectMax), validMessage(c.Text, 1))
}

// validMessage checks an organizer's text for buyers, of at least so many characters.
func validMessage(text string, least int) error {
	return validLabel("text", strings.ReplaceAll(text, "\n", " "), least, holdfast.MessageTextMax)
}

// DeleteEvent deletes an unused draft. AssignEvent then frees its name.
type DeleteEvent struct {
	Header `cbor:"-"`
}

var _ = declare[DeleteEvent](123, "delete_event", owners, audited)

// Allocate moves seats into an allocation, or back on public sale. It changes all of them or none.
type Allocate struct {
	Header     `cbor:"-"`
	Allocation string               `cbor:"1,keyasint,omitzero"`  // its name, or "public"
	Seats      []holdfast.SeatIndex `cbor:"2,keyasint,omitempty"` // 1 to AllocateSeatsMax seats
}

var _ = declare[Allocate](124, "allocate", owners, long|audited|keyed)

// AllocateSeatsMax limits the seats of an Allocate command.
const AllocateSeatsMax = 50_000

func (c *Allocate) Validate() error {
	return cmp.Or(validLabel("allocation", c.Allocation, 1, holdfast.LabelMax),
		validSeats(c.Seats, 1, AllocateSeatsMax))
}

// PutDeduction enters a deduction for the event's settlement statement, in place of one with the same name. An empty one
// removes that. The event may be over or cancelled.
type PutDeduction struct {
	Header    `cbor:"-"`
	Deduction holdfast.Deduction `cbor:"1,keyasint,omitzero"`
}

var _ = declare[PutDeduction](126, "put_deduction", owners, audited)

func (c *PutDeduction) Validate() error {
	d := &c.Deduction
	return cmp.Or(validLabel("name", d.Name, 1, holdfast.LabelMax),
		inRange("amount", d.AmountMinor, 0, eventspec.PriceMinorMax),
		inRange("percent", d.Bps, 0, eventspec.BpsMax),
		inRange("per_ticket", d.PerTicketMinor, 0, eventspec.PriceMinorMax))
}

// PutImage stores the image whose hash is in the event's Details.Image or Details.DateImage. An organization's events share
// one copy.
type PutImage struct {
	Header `cbor:"-"`
	// Data: the image file, 1 to ImageBytesMax bytes.
	Data []byte `cbor:"1,keyasint,omitempty"`
}

var _ = declare[PutImage](24, "put_image", owners, long)

func (c *PutImage) Validate() error {
	return inRange("image", len(c.Data), 1, ImageBytesMax)
}

// ImageBytesMax is the maximum size of an image.
const ImageBytesMax = 512 << 10

// SetSale opens, pauses or closes the event's sale.
type SetSale struct {
	Header `cbor:"-"`
	State  holdfast.SaleState `cbor:"1,keyasint,omitzero" audit:"sale"` // SaleOpen, SalePaused or SaleClosed
}

var _ = declare[SetSale](17, "set_sale", owners, priority|audited|keyed)

func (c *SetSale) Validate() error {
	if c.State < holdfast.SaleOpen || c.State > holdfast.SaleClosed {
		return malformed("state", "a sale cannot be set to %s", c.State)
	}
	return nil
}

// Block takes available seats off sale or, with Unblock, puts blocked seats back on sale. It changes all of them or none.
type Block struct {
	Header  `cbor:"-"`
	Unblock bool                 `cbor:"1,keyasint,omitzero"`
	Seats   []holdfast.SeatIndex `cbor:"2,keyasint,omitempty"` // 1 to UnitsPerBlockMax seats
}

var _ = declare[Block](18, "block", owners|role.BoxOffice, audited|keyed)

func (c *Block) Validate() error {
	return validSeats(c.Seats, 1, holdfast.UnitsPerBlockMax)
}
