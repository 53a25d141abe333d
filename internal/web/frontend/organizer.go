package frontend

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/overload"
)

// This file serves the organizers' operations over HTTP.

const (
	// staffPerSecond and staffBurst limit the operations of one user or API key, at each frontend.
	staffPerSecond = 50
	staffBurst     = 200
	// wrongKeysPerMinute is how many invalid API keys one IP network may try.
	wrongKeysPerMinute = 60
	// operationBytesMax limits the body of an operation whose row has no limit.
	operationBytesMax = 64 << 10
)

func (s *Server) newOperations() *operation.Service {
	return operation.New(operation.Config{DataClient: s.cfg.Client, Identity: s.cfg.Identity, Vault: s.cfg.Persons,
		PublicURL: s.cfg.PublicURL, Now: s.now, OrderPath: s.cfg.Secret.OrderPath, Printer: s.cfg.Printer,
		Locale: s.cfg.Locale, Brands: s.brands, Webhooks: s.cfg.Webhooks, MailInvitation: s.mailInvitation,
		Signer: func(context.Context) (*ticketcode.Signer, error) {
			if s.ticketSigner == nil {
				return nil, errNoTicketCodes
			}
			return s.ticketSigner, nil
		}})
}

// serveOperation returns the handler of an operation. Its class is Internal: it is never shed, all doors of a venue may
// share one address, and the body is read only after the caller is known.
func (s *Server) serveOperation(row *organizer.Row) http.HandlerFunc {
	return s.withMetrics(row.Pattern(), s.guard(overload.Internal, func(r *request) error {
		roles, err := s.rolesFor(r, row)
		if err != nil {
			return err
		}
		if !row.Unlimited {
			if wait, ok := s.perStaff.Take([2]string{roles[0].Organization, roles[0].Mail}); !ok {
				return s.limitExceeded(wait, "too many requests with this key or account; nothing was changed")
			}
		}
		if !slices.ContainsFunc(roles, func(u holdfast.User) bool { return slices.Contains(row.Roles, u.Role) }) {
			return operation.ErrRole // before a large body is read
		}
		in, out := reflect.New(row.Request), reflect.New(row.Response)
		if err := r.readOperation(row, in); err != nil {
			return err
		}
		caller := s.operations.As(roles, r.Header.Get(organizer.OrganizationHeader))
		if err := caller.Do(r.Context(), row, in.Interface(), out.Interface()); err != nil {
			return withRequestField(err, row, in.Elem())
		}
		if file, ok := out.Interface().(*organizer.File); ok {
			return operation.SendFile(r.w, *file, s.log)
		}
		return r.json(http.StatusOK, out.Interface())
	}))
}

var errStaffToken = apierror.New(http.StatusUnauthorized, "unauthenticated",
	`send "Authorization: Bearer" with a valid API key or session; nothing was changed`)

// rolesFor is staffRoles, but scans share the roles of their sender for a second.
func (s *Server) rolesFor(r *request, row *organizer.Row) ([]holdfast.User, error) {
	if row != organizer.ScanTicket.Row {
		return s.staffRoles(r)
	}
	if err := s.checkOrigin(r); err != nil {
		return nil, err
	}
	return s.scannerRoles.Get(r.Context(), r.Header.Get("Authorization"), time.Now(),
		func() ([]holdfast.User, error) { return s.staffRoles(r) })
}

// staffRoles returns the current roles of the request's sender: at least one, or an error.
func (s *Server) staffRoles(r *request) ([]holdfast.User, error) {
	if s.staff == nil {
		return nil, apierror.NotFound("route on an edge frontend: the organizers' API is on the settlement frontends")
	}
	if err := s.checkOrigin(r); err != nil {
		return nil, err
	}
	token, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	// Looking up a key costs the cluster a read. So a network may try only few wrong ones, which does not stop the keys
	// that have worked within the last hour.
	_, _, isKey := apikey.Parse(token)
	hash := sha256.Sum256([]byte(token))
	if _, isNew := s.recentCredits.Check([16]byte(hash[:])); isKey && isNew {
		if wait, ok := s.wrongKeys.Check(r.address); !ok {
			return nil, s.limitExceeded(wait, "too many wrong API keys came from your network; nothing was changed")
		}
	}
	roles, err := s.staff.RolesOfToken(r.Context(), token)
	if _, refused := errors.AsType[*apierror.Error](err); isKey && refused {
		s.wrongKeys.Take(r.address)
	} else if isKey && err == nil {
		s.recentCredits.Credit([16]byte(hash[:]), 1) // so that the hour begins again
		s.recentCredits.Take([16]byte(hash[:]))
	}
	if token == "" {
		return nil, errStaffToken
	} else if err == nil && len(roles) == 0 {
		return nil, &apierror.Error{Status: errStaffToken.Status, Code: errStaffToken.Code,
			Message: "this address works for no organization here; nothing was changed"}
	}
	return roles, err
}

// explainToOrganizer adds to an error's body what only organizers get, and replaces what is worded for buyers.
func explainToOrganizer(body *errorBody, err error) {
	if seats, ok := errors.AsType[*organizer.SeatsError](err); ok {
		body.SeatLabels = seats.Labels
	}
	for _, e := range eventfile.Errors(err) {
		body.Errors = append(body.Errors, organizer.FieldError{Field: e.Field, Line: e.Line, Message: e.Message})
	}
	failed, ok := errors.AsType[*holdfast.Error](err)
	switch {
	case body.Code == holdfast.CommandReused.String():
		body.Message = "this Idempotency-Key or command id was used for another request; nothing was changed: use a new one"
	case body.Code == holdfast.ConfirmationRequired.String():
		body.Message += ": repeat it with the field confirm set to true"
	case !ok:
	case len(body.Errors) > 0:
		body.Field, body.Message = body.Errors[0].Field, body.Errors[0].Message+"; nothing was changed"
	case failed.Kind == holdfast.Invalid && failed.Err != nil: // such as a file that is not YAML
		body.Message += ": " + failed.Err.Error()
	case failed.Kind == holdfast.Unknown && failed.Command != holdfast.CommandID{}:
		body.Command = failed.Command.String()
	case body.Code == holdfast.Unavailable.String():
		body.Message = "the cluster cannot answer right now; send the same request again"
	}
}

// readOperation fills in the request of an operation, to which in points.
func (r *request) readOperation(row *organizer.Row, in reflect.Value) error {
	if len(r.idempotencyKey) > idempotencyKeyMax {
		return apierror.Invalid("idempotency-key", "%d bytes, at most %d", len(r.idempotencyKey), idempotencyKeyMax)
	}
	r.Body = http.MaxBytesReader(r.w, r.Body, cmp.Or(row.BodyBytesMax, operationBytesMax))
	if err := r.readJSON(in.Interface()); err != nil {
		return err
	}
	query := r.URL.Query()
	for _, p := range row.Parameters() {
		var text string
		switch p.In {
		case "path":
			text = r.PathValue(p.Name)
		case "header":
			text = r.Header.Get(p.Name)
		default:
			text = query.Get(p.Name)
			query.Del(p.Name)
		}
		if text != "" && !setParameter(in.Elem().FieldByIndex(p.Field.Index), text) {
			return apierror.Invalid(p.Name, "it must be of type %s", p.Field.Type.Kind())
		}
	}
	query.Del(languageField)
	for name := range query { // a misspelt filter would be ignored silently
		return apierror.Invalid(name, "there is no such parameter")
	}
	return nil
}

// setParameter parses text into a string, a bool or an integer, and reports whether it fits.
func setParameter(v reflect.Value, text string) bool {
	var err error
	switch {
	case v.CanInt():
		var n int64
		n, err = strconv.ParseInt(text, 10, v.Type().Bits())
		v.SetInt(n)
	case v.CanUint():
		var n uint64
		n, err = strconv.ParseUint(text, 10, v.Type().Bits())
		v.SetUint(n)
	case v.Kind() == reflect.Bool:
		var b bool
		b, err = strconv.ParseBool(text)
		v.SetBool(b)
	default:
		v.SetString(text)
	}
	return err == nil
}

// fromDashboardScript turns a request for /dashboard/api/… into one for the same operation below organizer.Path, with the
// dashboard's cookie as its token. Other requests are returned as they are. A request that changes something must say
// that it is JSON, which a form on another site cannot.
func fromDashboardScript(r *http.Request) *http.Request {
	const prefix = dashboard.Path + "/api"
	if !strings.HasPrefix(r.URL.Path, prefix+"/") {
		return r
	}
	r = r.Clone(r.Context())
	r.URL.Path = organizer.Path + r.URL.Path[len(prefix):]
	r.URL.RawPath = strings.Replace(r.URL.RawPath, prefix, organizer.Path, 1)
	if cookie, err := r.Cookie(dashboard.SessionCookie); err == nil &&
		(r.Method == http.MethodGet || strings.HasPrefix(r.Header.Get("Content-Type"), "application/json")) {
		r.Header.Set("Authorization", "Bearer "+cookie.Value)
	}
	return r
}
