package frontend

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// eventResponse is the public information about an event: its prices, its sale and its queue.
type eventResponse struct {
	ID       string           `json:"id"`
	Name     string           `json:"name"`
	Title    string           `json:"title"`
	Details  *detailsResponse `json:"details,omitempty"`
	Currency string           `json:"currency"`
	Sale     string           `json:"sale" jsonschema_extras:"enumOf=SaleState"`
	OpensMs  int64            `json:"opens_ms,omitempty"`
	// When more tickets go on sale, in a later phase or by a release. While it is set, the event is not sold out.
	MoreTicketsMs int64  `json:"more_tickets_ms,omitempty"`
	Version       uint32 `json:"version"`
	Revision      uint64 `json:"revision"`
	Free          int    `json:"free"`
	Held          int    `json:"held"`
	Paying        int    `json:"paying"`
	Sold          int    `json:"sold"`
	Total         int    `json:"total"`
	SeatsPerHold  int    `json:"seats_per_hold"`
	SeatsPerBuyer int    `json:"seats_per_buyer,omitempty"`
	Identity      string `json:"identity" jsonschema_extras:"enumOf=Identity"`
	// What a limit per buyer is worth.
	IdentityStrength string               `json:"identity_strength"`
	Challenge        string               `json:"challenge" jsonschema_extras:"enumOf=Challenge"`
	Tiers            []eventcache.Tier    `json:"tiers"`
	Sections         []eventcache.Section `json:"sections"`
	Allocations      []string             `json:"allocations,omitempty"`
	Phases           []phaseResponse      `json:"phases,omitempty"`
	Questions        []questionResponse   `json:"questions,omitempty"`
	Queue            *queueResponse       `json:"queue,omitempty"`
	ServerTimeMs     int64                `json:"server_time_ms"`
}

// questionResponse is a question that buyers answer at the checkout.
type questionResponse struct {
	Name      string   `json:"name"`
	Label     string   `json:"label"`
	Type      string   `json:"type" jsonschema_extras:"enumOf=QuestionKind"`
	PerTicket bool     `json:"per_ticket"`
	Required  bool     `json:"required"`
	Choices   []string `json:"choices,omitempty"`
	URL       string   `json:"url,omitempty"` // a page with more, such as the terms
}

// detailsResponse describes an event, its date and its venue. Times are given in the venue's time zone.
type detailsResponse struct {
	// Events with the same show are its dates.
	Show        string `json:"show,omitempty"`
	Description string `json:"description,omitempty"` // Markdown
	// Path of the picture on this server.
	Picture string `json:"picture,omitempty"`
	Venue   string `json:"venue,omitempty"`
	Address string `json:"address,omitempty"`
	// IANA name of the venue's time zone.
	TimeZone string `json:"time_zone,omitempty"`
	// With the offset of the venue's time zone.
	DoorsAt    string   `json:"doors_at,omitempty" jsonschema:"format=date-time"`
	StartsAt   string   `json:"starts_at,omitempty" jsonschema:"format=date-time"`
	EndsAt     string   `json:"ends_at,omitempty" jsonschema:"format=date-time"`
	Performers []string `json:"performers,omitempty"`
}

func newDetailsResponse(spec *eventspec.Spec) *detailsResponse {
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
	out := &detailsResponse{
		Show:        d.Show,
		Description: d.Description,
		Venue:       d.Venue.Name,
		Address:     d.Venue.Address,
		TimeZone:    spec.TimeZone.Name,
		DoorsAt:     at(d.Doors),
		StartsAt:    at(d.Starts),
		EndsAt:      at(d.Ends),
		Performers:  d.Performers,
	}
	if d.Picture.Width > 0 {
		out.Picture = eventinfo.PicturePath(spec)
	}
	return out
}

type eventListResponse struct {
	Events       []eventSummaryResponse `json:"events"`
	ServerTimeMs int64                  `json:"server_time_ms"`
}

type eventSummaryResponse struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Title string `json:"title"`
}

func (s *Server) listEvents(r *request) error {
	list, err := s.events.List(r.Context())
	if err != nil {
		return err
	}
	out := eventListResponse{Events: []eventSummaryResponse{}, ServerTimeMs: s.now().UnixMilli()}
	for _, e := range list {
		if e.Published {
			out.Events = append(out.Events, eventSummaryResponse{ID: e.ID.String(), Name: e.Name, Title: e.Title})
		}
	}
	return r.json(http.StatusOK, out)
}

func (s *Server) getEvent(r *request) error {
	v := r.event.View(s.now())
	return r.json(http.StatusOK, newEventResponse(&v, s.now()))
}

func newEventResponse(v *eventcache.View, now time.Time) eventResponse {
	spec := &v.Event.Spec
	rules := spec.HoldRules.WithDefaults()
	response := eventResponse{
		ID:       v.Event.ID.String(),
		Name:     spec.Name,
		Title:    spec.Title,
		Details:  newDetailsResponse(spec),
		Currency: string(spec.Currency),
		Sale:     v.Sale.String(),
		OpensMs:  spec.Queue.SaleMs,
		Version:  v.Event.Version,
		Revision: uint64(v.Revision),
		Free:     v.Stock.Free,
		Held:     v.Stock.Held,
		Paying:   v.Stock.Paying,
		Sold:     v.Stock.Sold,
		Total: totalSeats(
			v.Event.Total,
		),
		SeatsPerHold:     int(rules.SeatsPerHold),
		SeatsPerBuyer:    int(rules.SeatsPerBuyer),
		Identity:         identityNames[spec.Queue.Identity],
		IdentityStrength: identityStrength[spec.Queue.Identity],
		Challenge:        queue.ChallengeNames[spec.Queue.Challenge],
		ServerTimeMs:     now.UnixMilli(),
	}
	response.MoreTicketsMs = holdfast.WallMs(v.Event.MoreTicketsAt)
	response.Tiers = eventcache.Tiers(v.Event)
	for i := range response.Tiers {
		response.Tiers[i].Free = &v.Tiers[i].Free
	}
	for i := range spec.Sections {
		sec, n := &spec.Sections[i], &v.Sections[i]
		response.Sections = append(
			response.Sections,
			eventcache.Section{
				Index:   i,
				Name:    sec.Name,
				Tier:    int(sec.Tier.Index()),
				General: sec.General(),
				Free:    &n.Free,
				Total:   totalSeats(*n),
			},
		)
	}
	for _, a := range spec.Allocations {
		response.Allocations = append(response.Allocations, a.Name)
	}
	for _, q := range spec.Questions {
		response.Questions = append(
			response.Questions,
			questionResponse{q.Name, q.Label, q.Kind.String(), q.PerTicket, q.Required, q.Choices, q.URL},
		)
	}
	response.Phases = newPhaseResponses(spec, now)
	if spec.Queue.Enabled {
		q := newQueueResponse(v)
		response.Queue = &q
	}
	return response
}

// getMap serves the layout of an event's seats. It contains no seat states (see getSeats), so it rarely changes.
func (s *Server) getMap(r *request) error {
	g := r.event.Summary(s.now()).Geometry
	httpcache.Share(r.w.Header(), "public, max-age=30")
	return r.cacheable(g.ETag, g.Document)
}

// getSeats serves the current state of every seat. The response depends only on the revision (version number) of the
// seat states, not on which frontend serves it.
func (s *Server) getSeats(r *request) error {
	body, revision := r.event.SeatsDocument(s.now())
	if body == nil {
		return &holdfast.Error{
			Kind:       holdfast.Unavailable,
			Message:    "the seats are not known here yet",
			RetryAfter: retryAfterDefault,
		}
	}
	httpcache.Share(r.w.Header(), httpcache.ForOneSecond)
	return r.cacheable(`"r`+strconv.FormatUint(uint64(revision), 10)+`"`, body)
}

var errOtherDraw = &apierror.Error{
	Status:  http.StatusNotFound,
	Code:    holdfast.NotFound.String(),
	Message: locale.Message("the queue has another draw now; load the page again"),
}

// getDraw serves the public record of the lottery that ordered the waiting room. Each phase of a sale has its own draw,
// so the record changes. A request that names a commitment gets only the completed draw with that commitment.
func (s *Server) getDraw(r *request) error {
	record, err := s.cfg.Client.DrawRecord(r.Context(), r.event.Ref, client.AllowStale())
	wanted := r.FormValue("commitment")
	isOther := func() bool { return wanted != "" && (wanted != hexHash(record.Commitment) || !record.Drawn) }
	if q := r.event.Queue(); err == nil && isOther() && q != nil && !q.DrawnAt.IsZero() &&
		wanted == hexHash(q.Commitment) {
		record, err = s.cfg.Client.DrawRecord(r.Context(), r.event.Ref) // the member that answered is behind
	}
	if err != nil {
		return err
	}
	if isOther() {
		return errOtherDraw
	}
	body, err := json.Marshal(record)
	if err != nil {
		return err
	}
	httpcache.Share(r.w.Header(), httpcache.ForOneSecond)
	sum := sha256.Sum256(body)
	return r.cacheable(`"`+hex.EncodeToString(sum[:8])+`"`, httpcache.NewBody(append(body, '\n')))
}

// cacheable responds with a document and its ETag, or with 304 if the browser already has this version.
func (r *request) cacheable(etag string, body *httpcache.Body) error {
	encoded := body.Encode(r.w.Header(), r.Request)
	// The ETag is weak (W/) because the compressed and uncompressed responses share it.
	r.w.Header().Set("ETag", "W/"+etag)
	for _, have := range strings.Split(r.Header.Get("If-None-Match"), ",") {
		if have = strings.TrimPrefix(strings.TrimSpace(have), "W/"); have == etag || have == "*" {
			r.w.WriteHeader(http.StatusNotModified)
			return nil
		}
	}
	return r.bytes(http.StatusOK, "application/json", encoded)
}
