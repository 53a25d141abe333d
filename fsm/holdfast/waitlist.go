package holdfast

// WaitlistPageMax is the most entries in a WaitlistPage.
const WaitlistPageMax = 200

// WaitlistPage is a part of an event's waitlist, in the order in which the entries get offers.
type WaitlistPage struct {
	Total       int // entries on the whole list
	WithEmail   int // those of them that get their offers by email
	TicketTotal int // that all entries wait for
	Entries     []WaitlistEntry
}

// WaitlistEntry is an entry of a waitlist, as staff see it.
type WaitlistEntry struct {
	Number  uint64 // counts the event's entries in the order of joining, from 1
	Tickets int
	Offer   HoldID // under which its email address is stored; zero if it has none
	Traits  Traits
}
