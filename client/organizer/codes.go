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
	Codes      []string `json:"codes" cli:"-"` // each has at least 6 characters; case, spaces and dashes do not matter
	Uses       *uint32  `json:"uses,omitempty" help:"orders for which each code is good: 1 by default, and 0 for any number"`
	Phase      string   `json:"phase,omitempty" help:"the codes are valid only in this phase"`
	Allocation string   `json:"allocation,omitempty" help:"the codes unlock the seats of this allocation"`
	PriceType  string   `json:"price_type,omitempty" help:"the codes unlock this price type, and give it to the seats"`
	Seats      []string `json:"seats,omitempty" cli:"seat" help:"the codes are good for these seats only"`
}

// CodeCount counts the access codes that were changed.
type CodeCount struct {
	Codes   int `json:"codes"`
	Skipped int `json:"skipped,omitempty"` // codes that stay revoked
}

// RevokeCodes makes access codes invalid. Orders that used them stay. It is safe to repeat.
var RevokeCodes = define[CodeRevocation, CodeCount](Row{Name: "revokeCodes", Route: "POST /events/{event}/codes/revoke",
	Roles: Owners, Command: "code revoke", BodyBytesMax: eventBytesMax,
	Summary: "Revoke access codes; existing orders are not affected",
	Args:    "EVENT [CODE...]",
	Example: `holdfast code revoke hamlet K7QF-2M4X-7RTC
holdfast code revoke hamlet -f stolen.txt`,
})

// CodeRevocation names access codes.
type CodeRevocation struct {
	EventRef
	Codes []string `json:"codes" cli:"code"` // the codes, or their ids
}

// ListCodes lists access codes in the order of their creation. The cluster knows only their hashes.
var ListCodes = define[EventListRequest, CodeList](Row{Name: "listCodes", Route: "GET /events/{event}/codes",
	Roles: Auditors, Command: "code export",
	Summary: "List access codes with their uses"})

// ExportCodes downloads all access codes in the order of their creation, as JSON with one Code a line.
var ExportCodes = define[EventRef, File](Row{Name: "exportCodes", Route: "GET /events/{event}/codes/export",
	Roles: Auditors, Command: "code export",
	Summary: "Download every access code with its state and uses"})

// CountCodes counts the access codes that have the same terms.
var CountCodes = define[EventRef, CodeGroups](Row{Name: "countCodes", Route: "GET /events/{event}/code-groups",
	Roles: Auditors, Command: "code list",
	Summary: "List the access codes of an event, grouped by their terms, with their uses"})

// CodeGroups has the groups of an event's access codes, in the order of their creation.
type CodeGroups struct {
	Items []CodeGroup `json:"items"`
}

// CodeGroup counts the codes that have the same terms.
type CodeGroup struct {
	CodeTerms
	Codes   int `json:"codes"`
	Revoked int `json:"revoked"`
	Used    int `json:"used"` // codes with at least one use
	Uses    int `json:"uses"`
}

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
