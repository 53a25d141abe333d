package query

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// The reads of a renewal, whose event is the target. They have no personal data. Renewal answers with the zero value if the event has
// none. Rights and AllRights answer with at most holdfast.RightsPerReadMax rights.
var (
	Renewal = define[None, holdfast.Renewal]("renewal", programs|office, Short)
	// Rights leaves out the tickets that have none.
	Rights = define[RightsRequest, []holdfast.Right]("rights", programs|office, 0)
	// AllRights lists them in the order in which they were given, so those of a holder follow each other.
	AllRights = define[Range, []holdfast.Right]("all_rights", trusted|office, 0)
	// OpenRenewals lists those of an organization's published events.
	OpenRenewals = define[RenewalsRequest, Part[[]holdfast.Renewal]]("open_renewals", programs, OfShard)
	// WishBallot has the parts of the JSON of a draw.WishBallot. It is not found before the seal.
	WishBallot = define[None, []byte]("wish_ballot", trusted|office, FromView|Paged|Paced)
)

// RightsRequest names tickets of a renewal's sources.
type RightsRequest struct{ Tickets []holdfast.TicketID }

// RenewalsRequest names an organization. It is empty for the events that have none.
type RenewalsRequest struct {
	Organization string `cbor:",omitzero"`
	AwaitDraw    bool   `cbor:",omitzero"` // asks instead for the renewals of all organizations whose wishes can be drawn
}
