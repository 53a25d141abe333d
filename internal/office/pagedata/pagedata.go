// Package pagedata has the rows of the operations that only the dashboard calls. They change nothing. Their responses
// are the Go values from which pages are drawn, such as an event with its whole seating plan, so the HTTP API does not
// serve them. Package operation executes them like the rows of package organizer, with the same checks and limits.
package pagedata

import (
	"reflect"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

var (
	// Event reads an event, and the caller's role in its organization. It does not count against the rate limit, because
	// every open live page repeats it to check its access.
	Event = unlimited(define[organizer.EventRef, OwnEvent]("event", organizer.AllStaff))
	// Dates reads all dates of an event's show, ordered by their start.
	Dates = define[organizer.EventRef, []view.Event]("dates", organizer.AllStaff)
	// Image reads the image of an event, or of its show.
	Image = define[ImageRequest, []byte]("image", organizer.AllStaff)
	// DateSummaries lists the dates of a show by their start, without reading them. Every page of a date needs it, so it does not
	// count against the rate limit.
	DateSummaries = unlimited(define[holdfast.EventFilter, []holdfast.EventSummary]("dateSummaries", organizer.AllStaff))
	// Summaries reads a page of the organization's list of events, without reading the events. It only prepares or labels
	// other reads, which count against the rate limit in its place.
	Summaries = unlimited(define[holdfast.EventFilter, []holdfast.EventSummary]("summaries", organizer.AllStaff))
	// NewestEvents lists the organization's latest events, the newest first.
	NewestEvents = define[organizer.None, []holdfast.EventSummary]("newestEvents", organizer.Owners)
	// Events reads a page of the organization's events, with the figures of those that are in memory.
	Events = define[holdfast.EventFilter, EventPage]("events", organizer.AllStaff)
	// DoorDuties reads the coming dates that name a user as door staff.
	DoorDuties = define[organizer.UserRef, []view.Event]("doorDuties", organizer.Owners)
	// Sales reads the figures of an event's sale.
	Sales = define[organizer.EventRef, view.Sales]("sales", organizer.FigureReaders)
	// Suspicion reads the overview's alerts about touts, which may be some seconds old.
	Suspicion = unlimited(define[organizer.EventRef, []organizer.Alert]("suspicion", organizer.FigureReaders))
	// Seats reads the state of each seat, by its index.
	Seats = define[organizer.EventRef, []holdfast.SeatState]("seats", organizer.OrderEditors)
	// Order reads an order with its buyer.
	Order = define[organizer.OrderRef, LinkedOrder]("order", organizer.OrderReaders)
	// Purchase reads the purchase of an order.
	Purchase = define[organizer.OrderRef, OpenedPurchase]("purchase", organizer.OrderReaders)
	// Payers reads who has made those payments of an order that came with a bank statement.
	Payers = define[organizer.OrderRef, []Payer]("payers", organizer.SeatManagers)
	// Basket reads an open hold of the box office. It is zero if there is none, or if that has ended or is sold.
	Basket = define[BasketRequest, holdfast.Hold]("basket", organizer.SeatManagers)
	// VoucherShop finds the shop whose vouchers pay for an event, and that issues its credit. It is 0 if there is none.
	VoucherShop = define[organizer.EventRef, holdfast.EventID]("voucherShop", organizer.OrderReaders)
	// Credit finds the voucher that a refund has become, or will become. It is zero if the event has no voucher shop.
	Credit = define[CreditRequest, holdfast.TicketID]("credit", organizer.OrderReaders)
	// File reads the file of an event, or of its show, as organizer.ExportEvent would write it.
	File = define[organizer.EventRef, VersionedFile]("file", organizer.Owners)
	// SavedPlan reads a seating plan of a saved venue. It takes no turn of the budget, so it can be called during one.
	SavedPlan = define[organizer.SeatingPlanRef, *eventfile.Plan]("savedPlan", organizer.Owners)
	// NameTaken reports whether a new event cannot have a name.
	NameTaken = define[NameRequest, bool]("nameTaken", organizer.Owners)
)

// CreditRequest names a refund of one of an event's orders.
type CreditRequest struct {
	organizer.EventRef
	Refunded holdfast.OrderID
	Number   uint16
}

// Payer is the other party of a bank entry.
type Payer struct {
	Entry      holdfast.BankEntryID
	Name, IBAN string
}

// OwnEvent is an event of an organization for which the caller works.
type OwnEvent struct {
	Event view.Event
	User  holdfast.User
}

// EventPage is a page of the list of events.
type EventPage struct {
	Events []ListedEvent
	Next   string // the cursor of the next page; empty on the last
}

// ListedEvent is an event in a list.
type ListedEvent struct {
	holdfast.EventSummary
	// Event may be a moment old. It is nil for an offloaded event, which a list does not read from its file, and for one
	// that is being created or deleted.
	Event *view.Event
}

// LinkedOrder is an order with a short-lived address that only shows the buyer's page. That is empty unless the caller
// may change the order.
type LinkedOrder struct {
	report.Order
	Page string
	Kept person.KeptAddressee // of an erased buyer's invoices; only an OpenedPurchase has it
}

// OpenedPurchase is a purchase with its dates and its people.
type OpenedPurchase struct {
	ordersummary.Purchase
	Events map[holdfast.EventID]*view.Event // those of its orders
	// Named is the order that was asked for, with the buyer, and the friends who hold any ticket of the purchase.
	Named LinkedOrder
}

// VersionedFile is an event file with the version that organizer.UpdateEvent needs.
type VersionedFile struct {
	eventfile.File
	Version uint32
}

// NameRequest has the name of a new event.
type NameRequest struct {
	Name string
	Show string // of which it is a date; empty if it begins a show of its own name
}

var table []*organizer.Row

func define[In, Out any](name string, roles organizer.Roles) organizer.Operation[In, Out] {
	row := &organizer.Row{Name: name, Roles: roles, Request: reflect.TypeFor[In](), Response: reflect.TypeFor[Out]()}
	table = append(table, row)
	return organizer.Operation[In, Out]{Row: row}
}

func unlimited[In, Out any](op organizer.Operation[In, Out]) organizer.Operation[In, Out] {
	op.Row.Unlimited = true
	return op
}

// All returns the rows of this package. The caller must not modify them.
func All() []*organizer.Row { return table }

// BasketRequest names a hold, and says how it is priced.
type BasketRequest struct {
	organizer.HoldRef
	organizer.Discount
}

// ImageRequest asks for an event's image.
type ImageRequest struct {
	organizer.EventRef
	OfShow bool // the show's, even if the date has its own
}
