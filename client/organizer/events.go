package organizer

import (
	"encoding/json"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// eventBytesMax is enough for the largest event file with its image, as JSON.
const eventBytesMax = 8 << 20

// ListEvents lists the organization's events, oldest first, or by their start if from or before is given. It has drafts too,
// except for the role check-in.
var ListEvents = define[EventsRequest, EventList](Row{Name: "listEvents", Route: "GET /events",
	Roles: AllStaff, Command: "event list",
	Summary: "List the events",
	Columns: "event name shard title",
})

// EventsRequest asks for a page of events.
type EventsRequest struct {
	Name        string `json:"-" query:"name" help:"only the event that has this name"`
	Show        string `json:"-" query:"show" help:"only the dates of the show that has this name"`
	Status      string `json:"-" query:"status" help:"only events with this status: draft, published or finished"`
	From        string `json:"-" query:"from" help:"only events that have not ended by this time, such as 2027-03-01T00:00:00Z"`
	Before      string `json:"-" query:"before" help:"only events that start before this time"`
	Search      string `json:"-" query:"search" help:"only events with all these words in their title, name or venue"`
	NewestFirst bool   `json:"-" query:"newest_first" help:"begin with the event that was created last"`
	Cursor      string `json:"-" query:"cursor"`
	Limit       int    `json:"-" query:"limit"`
}

// EventList is a page of events.
type EventList struct {
	Items []EventSummary `json:"items"`
	Paging
}

// EventSummary is an event in a list.
type EventSummary struct {
	Event        string           `json:"event"`
	Organization string           `json:"organization,omitempty"`
	Name         string           `json:"name"`
	Title        string           `json:"title"`
	ShowTitle    string           `json:"show_title,omitempty"` // if the date has its own title
	IsSeason     bool             `json:"is_season,omitempty"`  // it sells one ticket for several dates of its show
	Show         string           `json:"show"`                 // events with the same show are its dates
	Published    bool             `json:"published"`
	Shard        holdfast.ShardID `json:"shard"`
	// Status is draft, published, or finished if the event is over or cancelled, or has no date and its sale is closed.
	Status   string     `json:"status"`
	StartsAt *time.Time `json:"starts_at,omitempty"` // in UTC; absent without a date
	DayOnly  bool       `json:"day_only,omitempty"`  // the time is to be announced, and the start is the beginning of the day
	TimeZone string     `json:"time_zone,omitempty"` // of the venue
}

// GetEvent reads an event.
var GetEvent = define[EventRef, Event](Row{Name: "getEvent", Route: "GET /events/{event}",
	Roles: AllStaff, Command: "event show",
	Summary: "Show the sale of an event, and its seats by state, section, tier and allocation"})

// CreateEvent creates a draft. If an event of that name exists, it is returned if it equals the file, and otherwise the
// request is refused. So it is safe to repeat. The file of a show creates a draft for each date, and the first is returned.
var CreateEvent = define[EventFile, Event](Row{Name: "createEvent", Route: "POST /events",
	Roles: Owners, Command: "event apply", BodyBytesMax: eventBytesMax,
	Summary: "Create an event from its file"})

// PlanEvent returns what CreateEvent or UpdateEvent would do, and changes nothing.
var PlanEvent = define[EventFile, Plan](Row{Name: "planEvent", Route: "POST /event-plans",
	Roles: Owners, Command: "event plan", BodyBytesMax: eventBytesMax,
	Summary: "Show what an event file would change"})

// EventFile describes an event, either as the text of an event file or as a JSON object with the same fields.
type EventFile struct {
	File string          `json:"file,omitempty"` // YAML; docs/reference/events.md explains it
	Spec json.RawMessage `json:"spec,omitempty"`
	// The files that the event refers to by name, such as its image or its seating plan.
	Files map[string][]byte `json:"files,omitempty"`
}

// UpdateEvent makes an event match its file. The file of a show changes, adds and removes dates, one after the other;
// the path then has the show's name, or that of any date.
var UpdateEvent = define[EventUpdate, Event](Row{Name: "updateEvent", Route: "PUT /events/{event}",
	Roles: Owners, Command: "event apply", BodyBytesMax: eventBytesMax, TakesShow: true,
	Summary: "Change an event"})

// EventUpdate has the whole new description of an event.
type EventUpdate struct {
	EventAction
	EventFile
	// The version that you have read. If the event has another by now, the request is refused with event_changed. For the
	// file of a show, take it from the export or the plan.
	Version uint32 `json:"version"`
	Confirm bool   `json:"confirm,omitempty"` // allow a change for people who have tickets, which may email them
}

// ExportEvent returns the event as a file. Applying it changes nothing. For a show or one of its dates, the file has all
// dates that are still to come.
var ExportEvent = define[EventRef, ExportedEvent](Row{Name: "exportEvent", Route: "GET /events/{event}/file",
	Roles: Auditors, Command: "event export",
	TakesShow: true, Summary: "Export an event as a file; applying that changes nothing",
	Example: "holdfast event export hamlet > hamlet.yaml",
})

// ExportedEvent is the file of an event.
type ExportedEvent struct {
	File    string `json:"file"`
	Version uint32 `json:"version"`
}

// GetImage downloads the event's image.
var GetImage = define[EventRef, File](Row{Name: "getImage", Route: "GET /events/{event}/image",
	Roles: AllStaff, Command: "event image",
	Summary: "Download the image",
	Example: "holdfast event image hamlet --file hamlet.jpg",
})

// PutImage replaces the event's image, on all dates that its file has.
var PutImage = define[ImageRequest, Event](Row{Name: "putImage", Route: "PUT /events/{event}/image",
	Roles: Owners, Command: "event set-image", BodyBytesMax: eventBytesMax,
	Summary: "Replace the image",
	Columns: "event name version",
	Example: "holdfast event set-image hamlet --file hamlet.jpg",
})

// ImageRequest has an image.
type ImageRequest struct {
	EventAction
	Data []byte `json:"data" cli:"file,required" help:"JPEG, PNG or WebP, of at most 512 KiB"`
}

// CheckEvent checks what buyers will need.
var CheckEvent = define[EventRef, Checks](Row{Name: "checkEvent", Route: "GET /events/{event}/checks",
	Roles: Owners, Command: "event check",
	Summary: "Check what buyers will need: payment, prices, codes, email, times and the cluster",
	Help: `The exit code is 3 if there is a problem. "event publish" checks the same. Payment frontends repeat it a day
and an hour before the waiting room or the sale opens, and email problems to the event's contact.`,
})

// Checks has the result of each check.
type Checks struct {
	Checks []Check `json:"checks"`
}

// Check is the result of one check.
type Check struct {
	Check   string `json:"check"`
	Problem string `json:"problem,omitempty"` // what is wrong and how to fix it; empty if the check passed
	Warning string `json:"warning,omitempty"` // a recommendation that does not block the sale
	Skipped bool   `json:"skipped,omitempty"` // the check was not made, or only in part; the warning says why
}

// DeleteEvent deletes a draft that was never opened, and frees its name.
var DeleteEvent = define[EventRef, None](Row{Name: "deleteEvent", Route: "DELETE /events/{event}",
	Roles: Owners, Command: "event delete",
	Summary: "Delete a draft that was never opened, and free its name",
	Then:    ListEvents.Row,
})

// PublishEvent shows a draft to visitors, and starts its schedule. The name of a show publishes all its drafts.
var PublishEvent = define[EventAction, Event](Row{Name: "publishEvent", Route: "POST /events/{event}/publish",
	Roles: Owners, Command: "event publish",
	TakesShow: true, Summary: "Show a draft to visitors, and start its schedule",
	Columns: "event name sale",
	Help: `The waiting room and the sale open at their times. The event needs a title, a date and a venue. Other problems
that "event check" finds are printed as warnings. The name of a show publishes all its dates.`,
})

// OpenSale opens the sale now, or continues a paused one. It publishes a draft.
var OpenSale = define[EventAction, Event](Row{Name: "openSale", Route: "POST /events/{event}/open",
	Roles: Owners, Command: "event open",
	Summary: "Open the sale, or resume a paused one",
	Columns: "event name sale",
})

// PauseSale stops new holds. Existing holds can still be paid.
var PauseSale = define[EventAction, Event](Row{Name: "pauseSale", Route: "POST /events/{event}/pause",
	Roles: Owners, Command: "event pause",
	Summary: "Pause the sale: no new holds, but existing ones can still be paid",
	Columns: "event name sale",
})

// CloseSale ends the sale for good.
var CloseSale = define[EventAction, Event](Row{Name: "closeSale", Route: "POST /events/{event}/close",
	Roles: Owners, Command: "event close",
	Summary: "Close the sale permanently",
	Columns: "event name sale",
})

// PostponeEvent gives an event a new date, and emails every buyer.
var PostponeEvent = define[Postponement, Event](Row{Name: "postponeEvent", Route: "POST /events/{event}/postpone",
	Roles: Owners, Command: "event postpone",
	Summary: "Give an event a new date, and email every buyer",
	Help: `Tickets stay valid. Every buyer gets an email with a calendar entry, and can return the order for a full refund on
its page. Times are those of the venue. Relative sale times move; fixed ones do not. A sale that closed only because
the event was over opens again. An event with orders needs a confirmation: answer the prompt, or pass --yes.`,
	Example: `holdfast event postpone hamlet --starts "2027-09-18 20:00" --yes --wait`,
})

// Postponement has times of the venue, such as 2027-09-18 20:00.
type Postponement struct {
	EventAction
	Starts      string `json:"starts" help:"the new start, or only its day if the time is to be announced"`
	Doors       string `json:"doors,omitempty" help:"when the doors open; by default they move with the start"`
	Ends        string `json:"ends,omitempty" help:"the end; by default it moves with the start"`
	RefundUntil string `json:"refund_until,omitempty" help:"how long buyers can return tickets, or none; by default until a day before the start"`
	Text        string `json:"text,omitempty" help:"a custom message for the email, as plain text of at most 4000 bytes"`
	Confirm     bool   `json:"confirm,omitempty" cli:"yes" help:"confirm the change, which is needed if the event has orders"`
}

// NoReturns is a value for Postponement.RefundUntil: buyers cannot return their tickets themselves.
const NoReturns = "none"

// ChangeVenue moves an event to another venue in the same time zone, and emails every buyer.
var ChangeVenue = define[VenueChange, Event](Row{Name: "changeVenue", Route: "POST /events/{event}/venue",
	Roles: Owners, Command: "event venue",
	Summary: "Move an event to another venue, and email every buyer",
	Help: `The venue must be in the same time zone. Tickets and seats stay as they are, and every buyer gets an email with a
calendar entry. An event with orders needs a confirmation: answer the prompt, or pass --yes.`,
	Example: `holdfast event venue hamlet --name "City Hall" --city Hamburg --address "Market 1" --yes`,
})

// VenueChange has the new venue.
type VenueChange struct {
	EventAction
	Name    string  `json:"name" cli:",required" help:"the name of the new venue"`
	City    *string `json:"city,omitempty" help:"its city; by default the event keeps its city"`
	Address string  `json:"address,omitempty" help:"its address in one line"`
	Confirm bool    `json:"confirm,omitempty" cli:"yes" help:"confirm the change, which is needed if the event has orders"`
}

// CancelEvent cancels an event for good: every order is refunded, and every buyer gets an email.
var CancelEvent = define[Cancellation, Event](Row{Name: "cancelEvent", Route: "POST /events/{event}/cancel",
	Roles: Owners, Command: "event cancel",
	Summary: "Cancel an event permanently: refund every order and email every buyer",
	Help: `Its sale closes, all holds end, and every order is refunded with its fees. The cluster does this work within the
payment provider's limits, even if this command or a frontend stops. It cannot be undone, and it is safe to repeat.`,
	Example: "holdfast event cancel hamlet --yes --wait",
})

// Cancellation cannot be undone.
type Cancellation struct {
	EventAction
	AllDates   bool   `json:"all_dates,omitempty" help:"also cancel the show's other published dates that have not started, with one email for each purchase"`
	CreditDays uint8  `json:"credit_days,omitempty" help:"let buyers choose credit for up to 14 days; then the money of the others goes back"`
	Text       string `json:"text,omitempty" help:"a custom message for the email, as plain text of at most 4000 bytes"`
	Confirm    bool   `json:"confirm,omitempty" cli:"yes" help:"confirm the change, which is needed if the event has orders"`
}

// GetProgress says how far the refunds and emails of a cancelled or changed event are.
var GetProgress = define[EventRef, holdfast.RefundProgress](
	Row{Name: "getProgress", Route: "GET /events/{event}/progress",
		Roles: FigureReaders, Command: "event progress",
		Summary: "Show the progress of refunds and emails for a cancelled or changed event"},
)

// BlockSeats takes available seats off sale: all of them or none.
var BlockSeats = define[SeatsRequest, SeatsChanged](Row{Name: "blockSeats", Route: "POST /events/{event}/block",
	Roles: SeatManagers, Command: "event block",
	Summary: "Take available seats off sale: all of them or none",
	Args:    "EVENT SEAT...",
	Columns: "event name changed total.blocked total.unsold",
	Example: `holdfast event block hamlet 104/A/10 104/A/11
holdfast event block hamlet 104/B    # a whole row`,
})

// UnblockSeats puts blocked seats back on sale.
var UnblockSeats = define[SeatsRequest, SeatsChanged](Row{Name: "unblockSeats", Route: "POST /events/{event}/unblock",
	Roles: SeatManagers, Command: "event unblock",
	Summary: "Put blocked seats back on sale",
	Args:    "EVENT SEAT...",
	Columns: "event name changed total.blocked total.unsold",
})

// SeatsRequest names seats.
type SeatsRequest struct {
	EventAction
	Seats []string `json:"seats" cli:"seat"` // each as SECTION/ROW/NUMBER, or a whole row as SECTION/ROW
}

// SeatsChanged is the event after a change of some of its seats.
type SeatsChanged struct {
	Event
	Changed int `json:"changed"` // the number of seats that the request names
}

// AllocateSeats moves seats that no buyer has into an allocation: all of them or none.
var AllocateSeats = define[AllocateRequest, SeatsChanged](Row{Name: "allocateSeats", Route: "POST /events/{event}/allocate",
	Roles: Owners, Command: "event allocate",
	Summary: "Move seats that no buyer has into an allocation: all of them or none",
	Args:    "EVENT SEAT...",
	Columns: "event name changed total.blocked total.unsold",
	Help: `The seats stay there even if the event's file has them on public sale, until they are moved to public. Seats
that the file has in an allocation return to it with the next "event apply".`,
	Example: "holdfast event allocate hamlet 104/B 104/A/10 --to sponsor",
})

// AllocateRequest names seats and their new allocation.
type AllocateRequest struct {
	EventAction
	Seats []string `json:"seats" cli:"seat"` // each as SECTION/ROW/NUMBER, or a whole row as SECTION/ROW
	To    string   `json:"to" cli:",required" help:"the name of an allocation, or public"`
}

// TaxCheck names the Check whose warning is shown wherever an event is published, because a sale cannot be taxed later.
const TaxCheck = "tax"
