package organizer

// CodesPerRequestMax is the number of access codes that always fit into one request.
const CodesPerRequestMax = 50_000

// PutCodes creates access codes, or gives them new terms. Revoked codes stay revoked. It is safe to repeat.
var PutCodes = define[CodesRequest, CodeCount](Row{Name: "putCodes", Route: "POST /events/{event}/codes",
	Roles: Owners, Command: "code import", BodyBytesMax: eventBytesMax,
	Summary: "Create access codes"})

// CodesRequest has access codes of your choice, and their terms.
type CodesRequest struct {
	EventRef
	Codes      []string `json:"codes"`                // each has at least 6 characters; case, spaces and dashes do not matter
	Uses       *uint32  `json:"uses,omitempty"`       // orders for which each code is good: 1 by default, and 0 for any number
	Phase      string   `json:"phase,omitempty"`      // the codes are valid only in this phase
	Allocation string   `json:"allocation,omitempty"` // the codes unlock its seats
	PriceType  string   `json:"price_type,omitempty"` // the codes unlock it
	Seats      []string `json:"seats,omitempty"`      // the codes are good for these seats only
}

// CodeCount counts the access codes that were changed.
type CodeCount struct {
	Codes   int `json:"codes"`
	Skipped int `json:"skipped,omitempty"` // codes that stay revoked
}

// RevokeCodes makes access codes invalid. Orders that used them stay. It is safe to repeat.
var RevokeCodes = define[CodeRevocation, CodeCount](Row{Name: "revokeCodes", Route: "POST /events/{event}/codes/revoke",
	Roles: Owners, Command: "code revoke", BodyBytesMax: eventBytesMax,
	Summary: "Revoke access codes"})

// CodeRevocation names access codes.
type CodeRevocation struct {
	EventRef
	Codes []string `json:"codes"` // the codes, or their ids
}

// ListCodes lists access codes in the order of their creation. The cluster knows only their hashes.
var ListCodes = define[EventListRequest, CodeList](Row{Name: "listCodes", Route: "GET /events/{event}/codes",
	Roles: Auditors, Command: "code export",
	Summary: "List access codes with their uses"})

// CodeList is a page of access codes.
type CodeList struct {
	Items []Code `json:"items"`
	Paging
}

// Code is an access code with its terms.
type Code struct {
	ID    string `json:"id"` // the code's hash
	State string `json:"state"`
	Uses  uint32 `json:"uses"`
	CodeTerms
	Seats string `json:"seats,omitempty"`
}

// CodeTerms says by names what a code unlocks.
type CodeTerms struct {
	Phase      string `json:"phase,omitempty"`
	Allocation string `json:"allocation,omitempty"`
	PriceType  string `json:"price_type,omitempty"`
	UsesMax    uint32 `json:"uses_max"` // 0 means no limit
}
