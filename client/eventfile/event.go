package eventfile

import (
	"fmt"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/suggest"
)

// Event describes an event with the fields of an event file. Parts refer to each other by name, and a field that is
// left out has its default or is refused. Format writes the fields in this order.
type Event struct {
	// Identifies the event in URLs and commands: lower-case letters, digits and dashes. It cannot be changed.
	Name string `yaml:"name,omitempty" jsonschema:"required" example:"hamlet-2027-03-12"`
	// What buyers read.
	Title string `yaml:"title,omitempty" example:"Hamlet"`
	// The organization that owns the event: its users may see and change it. Without one, only operators may. It
	// cannot be changed.
	Organization string `yaml:"organization,omitempty" example:"stadttheater"`
	// An organization's events with the same show are its dates. Write it only for a date that has a file of its own,
	// such as one with its own on-sale. Without it, the show is `name`. It cannot be changed.
	Show string `yaml:"show,omitempty" example:"hamlet"`
	// Title of the show, which buyers read after `title`. Like `show`, it is only for a date that has a file of its own.
	ShowTitle string `yaml:"show_title,omitempty" example:"Shakespeare season"`
	// What buyers read about the show. Markdown with paragraphs, headings, lists, emphasis and links; no images and
	// no HTML.
	Description string `yaml:"description,omitempty" example:"The *Danish* play."`
	// Markdown file with the description, which the dates of a show can share. Its name is relative to this file.
	DescriptionFile string `yaml:"description_file,omitempty" example:"hamlet.md"`
	// JPEG, PNG or WebP file beside the event file, up to 512 KiB. 1600 × 900 pixels look good everywhere. `event show
	// -o yaml` prints the hash and the size of a stored image instead of a file.
	Image *Image `yaml:"image,omitempty" example:"hamlet.jpg"`
	// The venue of the event. An event cannot be published without its name and its time zone.
	Venue Venue `yaml:"venue,omitempty"`
	// When the doors open.
	Doors Time `yaml:"doors,omitempty" example:"2027-03-12 18:45"`
	// When the event starts. An event cannot be published without it. With only a day, buyers read "time to be announced".
	Starts Time `yaml:"starts,omitempty" example:"2027-03-12 19:30"`
	// When it ends.
	Ends Time `yaml:"ends,omitempty" example:"2027-03-12 22:15"`
	// List of the dates of a show, instead of `doors`, `starts` and `ends`. Each is an event with seats and a sale of its
	// own, and the rest of this file describes them all. They share codes, limits per person and one waiting room.
	Dates []Date `yaml:"dates,omitempty"`
	// List of the show's season tickets. Each is for the same seat on several dates.
	Seasons []Season `yaml:"seasons,omitempty"`
	// List of the seating plans that dates have instead of `sections`. A date names one in `venue.plan`.
	Plans []DatePlan `yaml:"plans,omitempty"`
	// List of the days of a festival, in order, instead of `starts` and `ends`. A ticket enters once on each of its days.
	Days []Day `yaml:"days,omitempty" max:"DaysMax"`
	// Who performs.
	Performers []string `yaml:"performers,omitempty" example:"[Ensemble]"`
	// Whom buyers can ask: the organizer's name and email address.
	Contact Contact `yaml:"contact,omitempty"`
	// Up to 16 sites that may show the event's shop in a frame, or `any`. `https://*.example.org` means all subdomains.
	Embed []string `yaml:"embed,omitempty" example:"[https://www.example.org]"`
	// Who sells the tickets, as receipts and credit notes say. A change applies to those that are issued later.
	Seller Seller `yaml:"seller,omitempty"`
	// List of the organization's defaults that this event does without: `seller`, `tax`, `fees` or `terms`. A new event
	// gets the others, unless this file has `seller`, `checkout.tax`, `checkout.fees` or a question named `terms`.
	SkipDefaults []string `yaml:"skip_defaults,omitempty" example:"[fees]"`
	// Currency of all prices: an ISO 4217 code in lower case.
	Currency string `yaml:"currency,omitempty" jsonschema:"required" example:"eur"`
	// Holds and limits.
	Rules HoldRules `yaml:"rules,omitempty"`
	// The waiting room. Buyers who join before the draw get a random position, later ones queue behind them, and only
	// buyers who have been called can hold seats. Without this block there is no waiting room. Without a time, the
	// organizer does that step with `holdfast queue`.
	Queue *Queue `yaml:"queue,omitempty"`
	// Every event has a waitlist for returned tickets. This block changes its settings.
	Waitlist Waitlist `yaml:"waitlist,omitempty"`
	// Whether people can transfer their tickets. Without this block they cannot.
	Transfers *Transfers `yaml:"transfers,omitempty"`
	// Whether buyers can return single tickets for resale. Without this block they cannot.
	Resale *Resale `yaml:"resale,omitempty"`
	// Exchanges and upgrades on the order's page.
	Exchanges *Exchanges `yaml:"exchanges,omitempty"`
	// Makes the event a [voucher shop](../organizers/vouchers.md). It has no date, fees, tax, promo codes, waiting room, phases, seats,
	// transfers, resale or exchanges.
	Vouchers *Vouchers `yaml:"vouchers,omitempty"`
	// Puts a name on each ticket, which the door's scanner shows for an ID check. Only staff can change it. Such tickets cannot
	// be transferred, and resale is on.
	Personalized bool `yaml:"personalized,omitempty"`
	// Buyers can enter an email address for each ticket. After the payment that person gets the ticket and holds it, as after a
	// transfer.
	EmailAttendees bool `yaml:"email_attendees,omitempty"`
	// When holders get the codes of their tickets. Without this block they get them at once.
	TicketCodes TicketCodes `yaml:"ticket_codes,omitempty"`
	// List of prices for different people, such as adult and child. Buyers choose one for each seat. The first type is
	// the default. Without this list each tier has one price.
	PriceTypes []PriceType `yaml:"price_types,omitempty"`
	// Show buyers exactly how many tickets are left, on the pages and in their API. Without it, they learn only whether few are.
	ShowStock bool `yaml:"show_stock,omitempty"`
	// List of price categories. One with a `quantity` is a ticket type.
	Tiers []Tier `yaml:"tiers" jsonschema:"required"`
	// List of the price classes of a show with dates. A date names one in `price_class`, and then has its prices.
	PriceClasses []PriceClass `yaml:"price_classes,omitempty" max:"PriceClassesMax"`
	// List of the parts of the venue, unless `venue.plan` has them. Each has rows of numbered seats, or is general
	// admission.
	Sections []Section `yaml:"sections,omitempty"`
	// List of areas in the drawing of the venue that are no seats, such as the stage.
	Shapes []Shape `yaml:"shapes,omitempty"`
	// How wheelchair spaces and companion seats are sold. Buyers who need them tick a box; a code or proof is not
	// necessary.
	Accessible *Accessible `yaml:"accessible,omitempty"`
	// List of seats that are not on public sale.
	Allocations []Allocation `yaml:"allocations,omitempty"`
	// List of the parts of the sale, in order: who may buy what, and when. They open and close by themselves, and
	// nothing is on sale between them. Without phases there is one sale for everyone.
	Phases []Phase `yaml:"phases,omitempty"`
	// List of things without a seat that buyers can add to their tickets, such as parking. They are reserved, paid and
	// refunded with the seats. Tax, percentage fees and discounts apply to them; fees and limits per seat do not.
	AddOns []AddOn `yaml:"add_ons,omitempty"`
	// List of the doors that scanners can be set to. Without it, door staff type any name.
	Entrances []Entrance `yaml:"entrances,omitempty" max:"EntrancesMax"`
	// Email addresses of the team members with the role check-in who may scan here and see the guest list. Without it, all may.
	DoorStaff []string `yaml:"door_staff,omitempty" max:"DoorStaffMax" example:"[steward@example.org]"`
	// List of fields that buyers fill in at the checkout. The answers are encrypted and erased with the buyer's name.
	Questions []Question `yaml:"questions,omitempty"`
	// How buyers pay. Without this block the event cannot be paid for on holdfast's pages. A free event needs none.
	Checkout *Checkout `yaml:"checkout,omitempty"`
	// Has no effect: webhooks get the orders of every event.
	Notify bool `yaml:"notify,omitempty"`
}

func (f *Event) links(spec any) []link {
	s := spec.(*eventspec.Spec)
	return []link{
		{&f.Name, &s.Name},
		{&f.Title, &s.Title},
		{&f.Organization, &s.Organization},
		{&f.Show, &s.Details.Show},
		{&f.ShowTitle, &s.Details.ShowTitle},
		{&f.Description, &s.Details.Description},
		{&f.Venue, &s.Details.Venue},
		{&f.Doors, &s.Details.Doors},
		{&f.Starts, &s.Details.Starts},
		{&f.Ends, &s.Details.Ends},
		{&f.Days, &s.Days},
		{&f.Performers, &s.Details.Performers},
		{&f.Contact, &s.Details.Contact},
		{&f.Embed, &s.Embed},
		{&f.Seller, &s.Seller},
		{&f.Currency, &s.Currency},
		{&f.Rules, &s.HoldRules},
		{&f.Queue, &s.Queue},
		{&f.Waitlist, s},
		{&f.Transfers, &s.Transfers},
		{&f.Resale, &s.Resale},
		{&f.Exchanges, &s.Exchanges},
		{&f.Vouchers, &s.Vouchers},
		{&f.Personalized, &s.Personalized},
		{&f.EmailAttendees, &s.EmailsAttendees},
		{&f.TicketCodes, s},
		{&f.PriceTypes, &s.Prices.Types},
		{&f.Accessible, &s.Accessible},
		{&f.Phases, &s.Phases},
		{&f.Questions, &s.Questions},
		{&f.Checkout, &s.PaymentRules},
	}
}

// HoldRules are the time limits and seat limits for holds.
type HoldRules struct {
	// How long a hold lasts.
	HoldTTL time.Duration `yaml:"hold_ttl,omitempty" default:"HoldTTLMsDefault"`
	// How long a payment may take.
	PayWindow time.Duration `yaml:"pay_window,omitempty" default:"PayWindowMsDefault"`
	// How much time a buyer gets who asks for more, once for each hold, or `none`.
	Extension DurationOrNone `yaml:"extension,omitempty" default:"ExtensionMsDefault"`
	// How long buyers must wait after they let a hold expire, or `none`.
	CoolDown DurationOrNone `yaml:"cool_down,omitempty" default:"CoolDownMsDefault"`
	// Largest hold, and so the largest order.
	SeatsPerHold uint8 `yaml:"seats_per_hold,omitempty" max:"UnitsPerHoldMax" default:"SeatsPerHoldDefault" example:"6"`
	// The limit per person, or `none`: how many tickets one buyer, one mailbox and one card may have, on all dates of the show
	// together.
	SeatsPerBuyer CountOrNone `yaml:"seats_per_buyer,omitempty" default:"the largest order with a waiting room or a ballot, otherwise none" example:"8"`
	// Refuse a choice that leaves a single available seat, if another choice would not.
	NoOrphans bool `yaml:"no_orphans,omitempty"`
	// Allow several open holds per buyer.
	ManyOpenHolds bool `yaml:"many_open_holds,omitempty"`
}

func (f *HoldRules) links(spec any) []link {
	s := spec.(*eventspec.HoldRules)
	return []link{
		{&f.HoldTTL, &s.HoldTTLMs},
		{&f.PayWindow, &s.PayWindowMs},
		{&f.SeatsPerHold, &s.SeatsPerHold},
		{&f.NoOrphans, &s.NoOrphans},
		{&f.ManyOpenHolds, &s.ManyOpenHolds},
	}
}

// Tier is a price category.
type Tier struct {
	// Name of the price category.
	Name string `yaml:"name,omitempty" jsonschema:"required" example:"Stalls"`
	// Keeps its tickets with it when `name` changes. Without it, a new name is a new entry.
	ID string `yaml:"id,omitempty" example:"stalls"`
	// One line about it, such as what a package includes. Buyers read it beside the price and on their tickets.
	Description string `yaml:"description,omitempty" example:"Entry on all three days"`
	// The days that its tickets are for, or `[all]`. Each ticket counts against the capacity of each of them.
	Days []string `yaml:"days,omitempty" default:"[all]" example:"[Saturday, Sunday]"`
	// How many tickets there are, for a ticket type without seats. It then needs no section. At a festival whose days have a
	// capacity, leave it out to sell as many as the days allow.
	Quantity uint32 `yaml:"quantity,omitempty" max:"UnitsPerEventMax" example:"500"`
	// The most tickets of this type that one person may buy, on all dates of the show together.
	PerPerson uint8 `yaml:"per_person,omitempty" max:"UnitsPerHoldMax" default:"no limit" example:"2"`
	// Price of a seat with all decimals of the currency, or none.
	Price Price `yaml:"price,omitempty" or:"price_minor" example:"49.00"`
	// The price in the smallest unit of the currency, instead of `price`.
	PriceMinor int64 `yaml:"price_minor,omitempty" max:"PriceMinorMax" example:"4900"`
	// Lets buyers choose the price, up to this amount before fees and tax. `price` is then the suggestion. Other price types stay fixed.
	MaxPrice Price `yaml:"max_price,omitempty" example:"200.00"`
	// The lowest price that buyers can choose. It needs `max_price`.
	MinPrice Price `yaml:"min_price,omitempty" default:"0" example:"5.00"`
	// Prices of the other price types by their names. The other types cost the same as the first one.
	Prices map[string]Price `yaml:"prices,omitempty" example:"{child: '20.00'}"`
	// List of earlier prices, such as an early bird price. The first step that has not ended applies, and after the
	// last one the normal price. A reserved seat keeps its price; what a buyer adds or changes later has the price of that moment.
	Steps []PriceStep `yaml:"steps,omitempty"`
}

func (f *Tier) links(spec any) []link {
	s := spec.(*eventspec.Tier)
	return []link{{&f.Name, &s.Name}, {&f.ID, &s.ID}, {&f.Description, &s.Description}, {&f.PerPerson, &s.PerPersonMax},
		{&f.MinPrice, &s.Range.MinMinor}, {&f.MaxPrice, &s.Range.MaxMinor}}
}

// readEvent converts the parsed file to f.spec. The order of the steps matters: prices need the currency, times need
// the time zone, sections need the tiers, and allocations need the sections.
func (f *reader) readEvent(in *Event) {
	s := &f.spec
	s.Currency = holdfast.Currency(in.Currency)
	s.HideStock = !in.ShowStock
	s.DoorStaff = lowerCase(in.DoorStaff)
	saved := f.fillSavedVenue(in.Organization, &in.Venue, "venue")
	f.readTimeZone(in.Venue.TimeZone)
	f.readLinked(in, s, "")
	f.readDetails(in)
	s.HoldRules.ExtensionMs, s.HoldRules.NoExtension = in.Rules.Extension.split()
	s.HoldRules.CoolDownMs, s.HoldRules.SkipCoolDown = in.Rules.CoolDown.split()
	for i, t := range in.Tiers {
		f.readTier(t, fmt.Sprintf("tiers[%d]", i))
	}
	f.readPrices(in.Tiers)
	f.readTierDays(in.Tiers)
	f.readVenuePlan(in, saved)
	f.readSections(in.Sections)
	f.readQuantities(in.Tiers)
	f.readShapes(in.Shapes)
	f.readAllocations(in.Allocations)
	f.readAccessible(in.Accessible)
	f.readQueue(in.Queue)
	f.readPhases(in.Phases)
	s.HoldRules.SeatsPerBuyer = limitPerPerson(in.Rules.SeatsPerBuyer, s)
	f.readAddOns(in.AddOns)
	f.readDays(in)
	f.readCheckout(in.Checkout)
	f.readDates(in)
	f.readSeasons(in)
	s.ResolveTimes()
	f.skipDefaults = f.readSkipDefaults(in.SkipDefaults)
}

// Describe is the inverse of Event.Build: it describes a valid spec with names. Use it to change an event that the
// cluster already has. What was removed during the sale is left out. The image, promotion codes and email addresses
// appear as hashes, because the cluster stores only those.
func Describe(spec *eventspec.Spec) Event {
	visible := spec.WithoutRemoved()
	s := &visible
	out := Event{
		Sections:    formatSections(s),
		Shapes:      formatShapes(s.Shapes),
		Allocations: formatAllocations(s),
		AddOns:      formatAddOns(s),
		Entrances:   formatEntrances(s),
		ShowStock:   !s.HideStock,
		DoorStaff:   s.DoorStaff,
	}
	formatLinked(&out, s, s.Currency)
	formatDetails(&out, s)
	if len(s.Days) > 0 {
		out.Starts = ""
		out.Ends = ""
	}
	formatQueue(&out, s)
	formatPhases(out.Phases, s)
	formatCheckout(out.Checkout, &s.PaymentRules)
	out.Rules.Extension = durationOrNone(s.HoldRules.ExtensionMs, s.HoldRules.NoExtension)
	out.Rules.CoolDown = durationOrNone(s.HoldRules.CoolDownMs, s.HoldRules.SkipCoolDown)
	out.Rules.SeatsPerBuyer = CountOrNone(s.HoldRules.SeatsPerBuyer)
	if out.Rules.SeatsPerBuyer == 0 && s.HasDraw() {
		out.Rules.SeatsPerBuyer = NoLimit
	}
	for i := range s.Tiers {
		if !s.Tiers[i].AddOn {
			tier := formatTier(s, i)
			tier.Days = ticketDays(s, s.Tiers[i].Days)
			out.Tiers = append(out.Tiers, tier)
		}
	}
	formatQuantities(&out, s)
	return out
}

// limitPerPerson returns HoldRules.SeatsPerBuyer for what a file says. A sale with a draw is one that touts want, so by default
// a person gets one order's worth.
func limitPerPerson(written CountOrNone, s *eventspec.Spec) uint16 {
	if written != 0 || !s.HasDraw() {
		return uint16(max(written, 0))
	}
	largest := s.HoldRules.WithDefaults().SeatsPerHold
	for i := range s.Phases {
		largest = max(largest, s.Phases[i].SeatsPerOrder)
	}
	return uint16(largest)
}

func (f *reader) readTier(in Tier, field string) {
	t := eventspec.Tier{PriceMinor: in.PriceMinor}
	f.readLinked(&in, &t, field)
	if in.Price != "" {
		t.PriceMinor = f.price(in.Price, field+".price")
	}
	f.spec.Tiers = append(f.spec.Tiers, t)
}

// tierNamed returns the index of a tier by its name.
func (f *reader) tierNamed(name, field string) holdfast.TierIndex {
	var names []string
	for i, t := range f.spec.Tiers[:min(len(f.spec.Tiers), eventspec.TiersMax)] {
		if t.Name == name {
			return holdfast.TierIndex(i)
		}
		names = append(names, t.Name)
	}
	f.addError(field, "there is no tier %q%s", name, suggest.DidYouMean(name, names))
	return 0
}

// price parses an amount such as "49.00" and returns it in minor units.
func (f *reader) price(text Price, field string) int64 {
	minor, err := parsePrice(string(text), f.spec.Currency)
	if err != nil {
		f.addError(field, "%v", err)
	}
	return minor
}
