package shop

import (
	"net/http"
	"strconv"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// EventResponse is the public information about an event: its prices, its sale and its queue.
type EventResponse struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Title string `json:"title"`
	// The title of its show, if the date has its own.
	ShowTitle string `json:"show_title,omitempty"`
	// Present if the event is a season: one ticket for several dates. Its prices are for the included games.
	Games []GameResponse `json:"games,omitempty"`
	// Names of the published seasons that include this date.
	Seasons  []string         `json:"seasons,omitempty"`
	Details  *DetailsResponse `json:"details,omitempty"`
	Currency string           `json:"currency"`
	Sale     string           `json:"sale" jsonschema_extras:"enumOf=SaleState"`
	OpensMs  int64            `json:"opens_ms,omitempty"`
	// When more tickets go on sale, in a later phase or by a release. While it is set, the event is not sold out.
	MoreTicketsMs int64  `json:"more_tickets_ms,omitempty"`
	Version       uint32 `json:"version"`
	Revision      uint64 `json:"revision"`
	// The organizer does not show exact stock: no count is above seats_per_hold, and sold and total are absent.
	StockHidden   bool   `json:"stock_hidden,omitempty"`
	Available     int    `json:"available"` // tickets that are available
	Held          int    `json:"held"`
	Paying        int    `json:"paying"`
	Sold          *int   `json:"sold,omitempty"`
	Total         int    `json:"total,omitempty"`
	SeatsPerHold  int    `json:"seats_per_hold"`
	SeatsPerBuyer int    `json:"seats_per_buyer,omitempty"`
	Identity      string `json:"identity" jsonschema_extras:"enumOf=Identity"`
	// What a limit per buyer is worth.
	IdentityStrength string                   `json:"identity_strength"`
	Challenge        string                   `json:"challenge" jsonschema_extras:"enumOf=Challenge"`
	Tiers            []eventcache.Tier        `json:"tiers"`
	Sections         []eventcache.Section     `json:"sections"`
	Allocations      []string                 `json:"allocations,omitempty"`
	Donations        *DonationsResponse       `json:"donations,omitempty"` // present if buyers can add a donation
	Phases           []PhaseResponse          `json:"phases,omitempty"`
	Questions        []QuestionResponse       `json:"questions,omitempty"`
	Queue            *queuehttp.QueueResponse `json:"queue,omitempty"`
	ServerTimeMs     int64                    `json:"server_time_ms"`
}

// QuestionResponse is a question that buyers answer at the checkout.
type QuestionResponse struct {
	Name      string   `json:"name"`
	Label     string   `json:"label"`
	Type      string   `json:"type" jsonschema_extras:"enumOf=QuestionKind"`
	PerTicket bool     `json:"per_ticket"`
	Required  bool     `json:"required"`
	Choices   []string `json:"choices,omitempty"`
	URL       string   `json:"url,omitempty"` // a page with more, such as the terms
}

// DetailsResponse describes an event, its date and its venue. Times are given in the venue's time zone.
type DetailsResponse struct {
	// Events with the same show are its dates.
	Show        string `json:"show,omitempty"`
	Description string `json:"description,omitempty"` // Markdown
	// Path of the image on this server.
	Image   string `json:"image,omitempty"`
	Venue   string `json:"venue,omitempty"`
	City    string `json:"city,omitempty"`
	Address string `json:"address,omitempty"`
	// IANA name of the venue's time zone.
	TimeZone string `json:"time_zone,omitempty"`
	// With the offset of the venue's time zone.
	DoorsAt    string   `json:"doors_at,omitempty" jsonschema:"format=date-time"`
	StartsAt   string   `json:"starts_at,omitempty" jsonschema:"format=date-time"`
	EndsAt     string   `json:"ends_at,omitempty" jsonschema:"format=date-time"`
	Performers []string `json:"performers,omitempty"`
	// The time of day is still to be announced, and the start is the beginning of the day.
	DayOnly bool `json:"day_only,omitempty"`
}

func newDetailsResponse(spec *eventspec.Spec) *DetailsResponse {
	d := &spec.Details
	if !d.Starts.IsSet() && d.Venue.Name == "" {
		return nil
	}
	at := func(t eventspec.LocalTime) string {
		if !t.IsSet() {
			return ""
		}
		return eventinfo.VenueTime(t, spec.TimeZone.Name).Format(time.RFC3339)
	}
	out := &DetailsResponse{
		Show:        d.Show,
		Description: d.About(),
		Venue:       d.Venue.Name,
		City:        d.Venue.City,
		Address:     d.Venue.Address,
		TimeZone:    spec.TimeZone.Name,
		DoorsAt:     at(d.Doors),
		StartsAt:    at(d.Starts),
		DayOnly:     d.Starts.DayOnly,
		EndsAt:      at(d.Ends),
		Performers:  d.Performers,
	}
	if d.Poster().Width > 0 {
		out.Image = eventinfo.ImagePath(spec)
	}
	return out
}

func (s *Service) getEvent(r *server.Request) error {
	v := r.Event.View(s.cfg.Now())
	response := newEventResponse(&v, s.cfg.Now())
	response.Revision = r.Event.Revisions.Public(v.Revision)
	for _, season := range s.publishedSeasonsOf(r.Context(), v.Event) {
		response.Seasons = append(response.Seasons, season.Name)
	}
	return r.JSON(http.StatusOK, response)
}

func newEventResponse(v *eventcache.View, now time.Time) EventResponse {
	spec := &v.Event.Spec
	rules := spec.HoldRules.WithDefaults()
	disclose := func(tickets int) int {
		shown, _ := v.Disclose(tickets)
		return shown
	}
	response := EventResponse{
		ID:               v.Event.ID.String(),
		Name:             spec.Name,
		Title:            spec.Title,
		ShowTitle:        spec.Details.ShowTitle,
		Games:            newGameResponses(v.Event.Games),
		Details:          newDetailsResponse(spec),
		Currency:         string(spec.Currency),
		Sale:             v.Sale.String(),
		OpensMs:          spec.Queue.SaleMs,
		Version:          v.Event.Version,
		StockHidden:      spec.HideStock,
		Available:        disclose(v.AvailableTickets()),
		Held:             disclose(v.Stock.Held),
		Paying:           disclose(v.Stock.Paying),
		SeatsPerHold:     int(rules.SeatsPerHold),
		SeatsPerBuyer:    int(rules.SeatsPerBuyer),
		Identity:         signin.IdentityNames[spec.Queue.Identity],
		IdentityStrength: signin.IdentityStrength[spec.Queue.Identity],
		Challenge:        queue.ChallengeNames[spec.Queue.Challenge],
		ServerTimeMs:     now.UnixMilli(),
	}
	response.MoreTicketsMs = holdfast.WallMs(v.Event.MoreTicketsAt)
	response.Tiers = eventcache.Tiers(v.Event)
	response.Donations = donationsOf(v.Event.Spec.PaymentRules.Donations)
	for i := range response.Tiers {
		response.Tiers[i].Available = new(disclose(v.Available.Tiers[i].Tickets))
	}
	for i := range spec.Sections {
		sec := &spec.Sections[i]
		response.Sections = append(response.Sections, eventcache.Section{
			Index:     i,
			Name:      sec.Name,
			Tier:      int(sec.Tier.Index()),
			General:   sec.General(),
			Whole:     sec.Whole,
			Available: new(disclose(v.AvailableIn(holdfast.SectionIndex(i)))),
		})
	}
	if !spec.HideStock {
		response.Sold = &v.Stock.Sold
		response.Total = present.TotalSeats(v.Event.Total)
		for i, n := range v.Sections {
			response.Sections[i].Total = present.TotalSeats(n)
		}
	}
	for _, a := range spec.Allocations {
		response.Allocations = append(response.Allocations, a.Name)
	}
	for _, q := range spec.OnlineQuestions() {
		response.Questions = append(response.Questions,
			QuestionResponse{q.Name, q.Label, q.Kind.String(), q.PerTicket, q.Required, q.Choices, q.URL})
	}
	response.Phases = newPhaseResponses(spec, now)
	if spec.Queue.Enabled {
		q := queuehttp.NewQueueResponse(v)
		response.Queue = &q
	}
	return response
}

// getMap serves the layout of an event's seats. It contains no seat states (see getSeats), so it rarely changes.
func (s *Service) getMap(r *server.Request) error {
	g := r.Event.Summary(s.cfg.Now()).Geometry
	httpcache.Share(r.Writer.Header(), "public, max-age=30")
	return r.Cacheable(g.ETag, g.Document)
}

// getSeats serves the current state of every seat. The response depends only on the revision (version number) of the
// seat states, not on which frontend serves it.
func (s *Service) getSeats(r *server.Request) error {
	body, revision := r.Event.SeatsDocument(s.cfg.Now())
	if body == nil {
		return &holdfast.Error{
			Kind:       holdfast.Unavailable,
			Message:    "the seats are not known here yet",
			RetryAfter: server.RetryAfterDefault,
		}
	}
	httpcache.Share(r.Writer.Header(), httpcache.ForOneSecond)
	return r.Cacheable(`"r`+strconv.FormatUint(r.Event.Revisions.Public(revision), 10)+`"`, body)
}

// PhaseResponse is a phase of the sale, which opens and closes by itself.
type PhaseResponse struct {
	Name     string `json:"name"`
	OpensMs  int64  `json:"opens_ms"`
	ClosesMs int64  `json:"closes_ms,omitempty"` // absent if the phase has no end
	Open     bool   `json:"open"`
	// Who may buy: codes are access codes, invited are email addresses, attendees have been to earlier events.
	Audience    string `json:"audience" jsonschema_extras:"enumOf=Audience"`
	WaitingRoom bool   `json:"waiting_room"`
	// Set if the phase is a ballot: visitors then enter it, and cannot hold seats.
	Ballot *BallotRulesResponse `json:"ballot,omitempty"`
}

// BallotRulesResponse has the times of a phase's ballot.
type BallotRulesResponse struct {
	ClosesMs    int64  `json:"closes_ms"`     // entries are taken from the phase's opening until then
	DrawDelayMs uint32 `json:"draw_delay_ms"` // the least time between the record's digest and the draw
	PayWithinMs uint32 `json:"pay_within_ms"` // the time that a winner has, from their email on
}

func newBallotRulesResponse(p *eventspec.Phase) *BallotRulesResponse {
	if !p.IsBallot() {
		return nil
	}
	return &BallotRulesResponse{p.Ballot.Closes.UnixMs, p.Ballot.DrawDelayMs, p.Ballot.PayWithin()}
}

// AudienceNames maps each audience (who may buy during a sale phase) to its name in the HTTP API.
var AudienceNames = map[eventspec.Audience]string{
	eventspec.ForEveryone:  "everyone",
	eventspec.ForCodes:     "codes",
	eventspec.ForAddresses: "invited",
	eventspec.ForAttendees: "attendees",
}

func newPhaseResponses(spec *eventspec.Spec, now time.Time) (phases []PhaseResponse) {
	current := spec.PhaseAt(now.UnixMilli())
	for i := range spec.Phases {
		p := &spec.Phases[i]
		phases = append(phases, PhaseResponse{
			Name:        p.Name,
			OpensMs:     p.Opens.UnixMs,
			ClosesMs:    spec.PhaseEndMs(i),
			Open:        i == current && p.Opens.UnixMs <= now.UnixMilli(),
			Audience:    AudienceNames[p.Audience],
			WaitingRoom: p.WaitingRoom,
			Ballot:      newBallotRulesResponse(p),
		})
	}
	return phases
}
