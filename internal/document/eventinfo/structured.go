package eventinfo

import (
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// An Offer is one price category in the structured data that describes an event to search engines.
type Offer struct {
	Name         string
	Price        holdfast.Money
	Availability ItemAvailability // empty before the public sale
	ValidFromMs  int64            // when the public sale opens, in Unix milliseconds; 0 if it has opened, or the time is not known
}

// ItemAvailability is a value of the schema.org enumeration of that name.
type ItemAvailability string

// The availabilities of an offer.
const (
	InStock    ItemAvailability = "https://schema.org/InStock"
	OutOfStock ItemAvailability = "https://schema.org/OutOfStock" // for now
	SoldOut    ItemAvailability = "https://schema.org/SoldOut"
)

// StructuredData returns the event in schema.org format, for search engines. It returns nil if the event lacks a date
// or a venue, since both are required, and for a season, whose games each have their own. image is a URL and may be empty.
func StructuredData(spec *eventspec.Spec, url, image string, offers []Offer) map[string]any {
	d := &spec.Details
	if !d.Starts.IsSet() || d.Venue.Name == "" || spec.IsSeason() {
		return nil
	}
	event := map[string]any{
		"@context":            "https://schema.org",
		"@type":               "Event",
		"name":                Title(spec),
		"url":                 url,
		"eventStatus":         "https://schema.org/EventScheduled",
		"eventAttendanceMode": "https://schema.org/OfflineEventAttendanceMode",
		"location":            map[string]any{"@type": "Place", "name": d.Venue.Name, "address": PostalAddress(d.Venue)},
	}
	for name, at := range map[string]eventspec.LocalTime{"startDate": d.Starts, "doorTime": d.Doors, "endDate": d.Ends} {
		if at.IsSet() {
			event[name] = dateOrDateTime(at, spec)
		}
	}
	if spec.Status == eventspec.StatusCancelled {
		event["eventStatus"] = "https://schema.org/EventCancelled"
	} else if from := spec.Postponed.From(); from.IsSet() {
		event["eventStatus"] = "https://schema.org/EventRescheduled"
		event["previousStartDate"] = dateOrDateTime(from, spec)
	}
	if d.ShowTitle != "" {
		event["superEvent"] = map[string]any{"@type": "EventSeries", "name": d.ShowTitle}
	}
	if image != "" {
		event["image"] = []string{image}
	}
	if about := d.About(); about != "" {
		event["description"] = PlainText(about)
	}
	var performers []any
	for _, name := range d.Performers {
		performers = append(performers, map[string]any{"@type": "PerformingGroup", "name": name})
	}
	if performers != nil {
		event["performer"] = performers
	}
	if d.Contact.Name != "" {
		event["organizer"] = map[string]any{"@type": "Organization", "name": d.Contact.Name}
	}
	var all []any
	for _, o := range offers {
		offer := map[string]any{
			"@type":         "Offer",
			"name":          o.Name,
			"price":         o.Price.Decimal(),
			"priceCurrency": strings.ToUpper(string(o.Price.Currency)),
			"url":           url,
		}
		if o.Availability != "" {
			offer["availability"] = string(o.Availability)
		}
		if o.ValidFromMs != 0 {
			offer["validFrom"] = VenueTime(eventspec.LocalTime{UnixMs: o.ValidFromMs}, spec.TimeZone.Name).Format(time.RFC3339)
		}
		all = append(all, offer)
	}
	if all != nil {
		event["offers"] = all
	}
	return event
}

// dateOrDateTime formats a time as schema.org's DateTime, or as its Date if the time of day is not known.
func dateOrDateTime(t eventspec.LocalTime, spec *eventspec.Spec) string {
	if t.DayOnly {
		return VenueTime(t, spec.TimeZone.Name).Format(time.DateOnly)
	}
	return VenueTime(t, spec.TimeZone.Name).Format(time.RFC3339)
}

// Reservation returns a ticket as schema.org's EventReservation, from which email programs make a card and a reminder. It
// has neither the ticket's code nor a link to it. It is nil if StructuredData is. holder may be empty.
func Reservation(spec *eventspec.Spec, eventURL, ticketName string, seat eventspec.SeatName, holder string) map[string]any {
	event := StructuredData(spec, eventURL, "", nil)
	if event == nil {
		return nil
	}
	for _, name := range []string{"@context", "description", "performer", "offers"} { // an email may have many tickets
		delete(event, name)
	}
	place := map[string]any{"@type": "Seat", "seatSection": seat.Section}
	if seat.Row != "" {
		place["seatRow"] = seat.Row
		place["seatNumber"] = seat.Number
	}
	reservation := map[string]any{
		"@context":          "https://schema.org",
		"@type":             "EventReservation",
		"reservationNumber": ticketName,
		"reservationStatus": "https://schema.org/ReservationConfirmed",
		"reservationFor":    event,
		"reservedTicket":    map[string]any{"@type": "Ticket", "ticketNumber": ticketName, "ticketedSeat": place},
	}
	if holder != "" {
		reservation["underName"] = map[string]any{"@type": "Person", "name": holder}
	}
	if spec.Status == eventspec.StatusCancelled {
		reservation["reservationStatus"] = "https://schema.org/ReservationCancelled"
	}
	return reservation
}
