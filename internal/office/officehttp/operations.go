package officehttp

import (
	"errors"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file serves the organizers' operations over HTTP.

// wrongKeysPerMinute is how many invalid API keys one IP network may try.
const wrongKeysPerMinute = 60

func (s *Service) newOperations() *operation.Service {
	return operation.New(operation.Config{DataClient: s.cfg.Client, Identity: s.cfg.Identity, Vault: s.cfg.Persons,
		PublicURL: s.cfg.PublicURL, Now: s.cfg.Now, OrderPath: s.cfg.Secret.StaffOrderPath, Printer: s.cfg.Printer,
		PaymentLinkPath: s.cfg.Secret.PaymentLinkPath,
		LeaveListPath:   s.cfg.Secret.LeaveListPath,
		Wallets:         s.cfg.Wallets,
		ProbeDrand:      s.cfg.ProbeDrand,
		Locale:          s.cfg.Locale, Brands: s.cfg.Brands, Webhooks: s.cfg.Webhooks, EmailInvitation: s.emailInvitation,
		EmailTest:         s.emailTest,
		EmailAboutAccount: s.emailAboutAccount,
		Signer:            s.cfg.TicketSigner, Budget: s.cfg.Budget, Payments: s.cfg.Payments,
		SendsNoEmail: !s.cfg.Mailer.CanSend() || s.cfg.Mailbox != nil})
}

// serveOperation returns the handler of an operation.
func (s *Service) serveOperation(row *organizer.Row) server.Handler {
	return func(r *server.Request) error {
		roles, err := s.rolesFor(r, row)
		if err != nil {
			return err
		}
		caller, done, err := s.operations.Admit(roles, r.Header.Get(organizer.OrganizationHeader), row, r.ContentLength)
		if refused, ok := errors.AsType[*holdfast.Error](err); ok && errors.Is(err, operation.ErrRate) {
			return r.LimitExceeded(refused.RetryAfter, refused.Subcode, refused.Message) // counts it
		} else if err != nil {
			return err
		}
		defer done()
		in := reflect.New(row.Request)
		out := reflect.New(row.Response)
		if err := readOperation(r, row, in); err != nil {
			return err
		}
		if err := caller.Do(r.Context(), row, in.Interface(), out.Interface()); err != nil {
			return withRequestField(err, row, in.Elem())
		}
		if file, ok := out.Interface().(*organizer.File); ok {
			return operation.SendFile(r.Context(), r.Writer, negotiate(r, *file), s.cfg.Log)
		}
		return r.JSON(http.StatusOK, out.Interface())
	}
}

// negotiate sends a file of compressed JSON with a Content-Encoding to a caller that accepts only JSON. A browser then
// decompresses it, which a script cannot do in Safari 15.
func negotiate(r *server.Request, file organizer.File) organizer.File {
	name, isCompressed := strings.CutSuffix(file.Name, ".json.gz")
	if !isCompressed || r.Header.Get("Accept") != "application/json" {
		return file
	}
	return organizer.File{Name: name + ".json", ContentType: "application/json", Write: func(w io.Writer) error {
		r.Writer.Header().Set("Content-Encoding", "gzip")
		err := file.Write(w)
		if err != nil {
			r.Writer.Header().Del("Content-Encoding") // the error is not compressed
		}
		return err
	}}
}

var errStaffToken = apierror.New(http.StatusUnauthorized, "unauthenticated",
	`send "Authorization: Bearer" with a valid API key or session; nothing was changed`)

// rolesFor is staffRoles, but scans share the roles of their sender for a second.
func (s *Service) rolesFor(r *server.Request, row *organizer.Row) ([]holdfast.User, error) {
	if row != organizer.ScanTicket.Row {
		return s.staffRoles(r)
	}
	if err := r.CheckOrigin(); err != nil {
		return nil, err
	}
	return s.scannerRoles.Get(r.Context(), r.Header.Get("Authorization"), time.Now(),
		func() ([]holdfast.User, error) { return s.staffRoles(r) })
}

// staffRoles returns the current roles of the request's sender: at least one, or an error.
func (s *Service) staffRoles(r *server.Request) ([]holdfast.User, error) {
	if s.staff == nil {
		return nil, apierror.NotFound("route on an edge frontend: the organizers' API is on the payment frontends")
	}
	if err := r.CheckOrigin(); err != nil {
		return nil, err
	}
	token, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	// Looking up a key costs the cluster a read. So a network may try only few wrong ones, which does not stop the keys
	// that have worked within the last hour.
	_, _, isKey := apikey.Parse(token)
	hash := hashdomain.WorkingAPIKey.Sum([]byte(token))
	if _, isNew := s.workingKeys.Check([16]byte(hash[:])); isKey && isNew {
		if wait, ok := s.wrongKeys.Check(r.Address); !ok {
			return nil, r.LimitExceeded(wait, "too_many_wrong_keys",
				"too many wrong API keys came from your network; nothing was changed")
		}
	}
	roles, err := s.staff.RolesOfToken(r.Context(), token)
	if _, refused := errors.AsType[*apierror.Error](err); isKey && refused {
		s.wrongKeys.Take(r.Address)
	} else if isKey && err == nil {
		s.workingKeys.Credit([16]byte(hash[:]), 1) // so that the hour begins again
		s.workingKeys.Take([16]byte(hash[:]))
	}
	if token == "" {
		return nil, errStaffToken
	} else if err == nil && len(roles) == 0 {
		return nil, &apierror.Error{Status: errStaffToken.Status, Code: errStaffToken.Code,
			Message: "this address works for no organization here; nothing was changed"}
	}
	return roles, err
}

// readOperation fills in the request of an operation, to which in points.
func readOperation(r *server.Request, row *organizer.Row, in reflect.Value) error {
	if err := r.ReadLargeJSON(in.Interface(), operation.BodyValuesMax(row)); err != nil {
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
			if len(slices.Compact(query[p.Name])) > 1 { // all but the first would be ignored silently
				return apierror.Invalid(p.Name, "give it only once")
			}
			text = query.Get(p.Name)
			query.Del(p.Name)
		}
		if text != "" && !setParameter(in.Elem().FieldByIndex(p.Field.Index), text) {
			return apierror.Invalid(p.Name, "it must be of type %s", p.Field.Type.Kind())
		}
	}
	query.Del(server.LanguageField)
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
