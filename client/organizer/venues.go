package organizer

// This file has an organization's saved venues. An event that picks one gets a copy, so none of these operations changes
// an event.

// ListVenues lists the saved venues, ordered by slug.
var ListVenues = define[None, VenueList](Row{Name: "listVenues", Route: "GET /venues",
	Roles: Owners, Command: "venue list",
	Summary: "List the saved venues",
	Columns: "slug name city time_zone",
})

// VenueList has all saved venues, at most 200.
type VenueList struct {
	Items []Venue `json:"items"`
}

// Venue is a saved venue. An event file picks it with `venue: {saved: SLUG}`.
type Venue struct {
	Slug     string        `json:"slug"`
	Name     string        `json:"name"`
	City     string        `json:"city,omitempty"`
	Address  string        `json:"address,omitempty"`
	TimeZone string        `json:"time_zone"`
	Plans    []SeatingPlan `json:"plans"` // oldest first; the first is the default
	// Only after saving a plan: what its import has dropped or guessed.
	Warnings []string `json:"warnings,omitempty"`
}

// SeatingPlan describes a plan of a saved venue.
type SeatingPlan struct {
	Name     string   `json:"name"`
	Capacity int      `json:"capacity"`
	Tiers    []string `json:"tiers"` // its price categories, for which an event needs prices
}

// GetVenue returns a saved venue.
var GetVenue = define[VenueRef, Venue](Row{Name: "getVenue", Route: "GET /venues/{venue}",
	Roles: Owners, Command: "venue show",
	Summary: "Show a saved venue and its seating plans",
})

// VenueRef names a saved venue by its slug.
type VenueRef struct {
	Venue string `json:"-" path:"venue"`
}

// SaveVenue saves a venue, or replaces its details. Its seating plans stay.
var SaveVenue = define[VenueDetails, Venue](Row{Name: "saveVenue", Route: "PUT /venues/{venue}",
	Roles: Owners, Command: "venue save",
	Summary: "Save a venue, or change its details",
	Help:    "Dates that are at this venue already keep what they have.",
	Example: `holdfast venue save usher-hall --name "Usher Hall" --city Edinburgh --time-zone Europe/London`,
})

// VenueDetails say where a venue is.
type VenueDetails struct {
	VenueRef
	Name     string `json:"name" cli:",required" help:"what buyers read"`
	City     string `json:"city,omitempty" help:"its city"`
	Address  string `json:"address,omitempty" help:"its address in one line"`
	TimeZone string `json:"time_zone" cli:",required" help:"its IANA time zone, such as Europe/London"`
}

// DeleteVenue deletes a saved venue with its seating plans.
var DeleteVenue = define[VenueRef, None](Row{Name: "deleteVenue", Route: "DELETE /venues/{venue}",
	Roles: Owners, Command: "venue delete",
	Summary: "Delete a saved venue and its seating plans",
	Then:    ListVenues.Row,
})

// SaveSeatingPlan adds a seating plan to a saved venue, or replaces the one of its name.
var SaveSeatingPlan = define[SeatingPlanFile, Venue](Row{Name: "saveSeatingPlan", Route: "PUT /venues/{venue}/plans/{plan}",
	Roles: Owners, Command: "venue save-plan", BodyBytesMax: eventBytesMax,
	Summary: "Add a seating plan to a saved venue, or replace one",
	Help:    "Dates that have this plan already keep their copy, until you give them the plan again and confirm that.",
	Example: "holdfast venue save-plan usher-hall Concert --file usher.csv --type csv",
})

// SeatingPlanRef names a seating plan of a saved venue.
type SeatingPlanRef struct {
	VenueRef
	Plan string `json:"-" path:"plan"`
}

// SeatingPlanFile has the file of a seating plan.
type SeatingPlanFile struct {
	SeatingPlanRef
	Data     []byte `json:"data" cli:"file,required" help:"the seating plan"`
	Type     string `json:"type,omitempty" help:"yaml (a plan of holdfast, the default), csv (also for XLSX) or pretix"`
	Encoding string `json:"encoding,omitempty" help:"the encoding of a text file that is not Unicode, such as windows-1252"`
	Version  string `json:"version,omitempty" help:"save only if the plan still has this version, as exported; none for a new plan"`
}

// ExportSeatingPlan returns a saved seating plan as a YAML file.
var ExportSeatingPlan = define[SeatingPlanRef, ExportedPlan](Row{Name: "exportSeatingPlan",
	Route: "GET /venues/{venue}/plans/{plan}", Roles: Owners, Command: "venue export-plan",
	Summary: "Write a saved seating plan as a YAML file",
})

// ExportedPlan has the file of a seating plan.
type ExportedPlan struct {
	File    string `json:"file"`
	Version string `json:"version"` // changes with the plan
}

// DeleteSeatingPlan deletes a seating plan of a saved venue.
var DeleteSeatingPlan = define[SeatingPlanRef, Venue](Row{Name: "deleteSeatingPlan",
	Route: "DELETE /venues/{venue}/plans/{plan}", Roles: Owners, Command: "venue delete-plan",
	Summary: "Delete a seating plan of a saved venue",
})
