package organizer

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
	"github.com/holdfast-db/holdfast/internal/process/requestid"
)

// Client calls operations over HTTP. It is safe for concurrent use, and has nothing to close.
type Client struct {
	URL          string       // of the site, such as https://tickets.example.org; http only on this machine
	Token        string       // an API key, or a session of package login
	Organization string       // optional: see OrganizationHeader
	HTTP         *http.Client // nil means http.DefaultClient
}

// retryTimeMax is for how long Do repeats a request that the site has asked it to send later.
const retryTimeMax = 10 * time.Second

// Do implements Caller. If the site is overloaded or has no leader, and so has changed nothing, Do tries again for up
// to 10 seconds. The site's refusals are of type *Error. An error of kind holdfast.Unknown means that the change may
// have been made: repeat the request with the same IdempotencyKey.
func (c *Client) Do(ctx context.Context, row *Row, in, out any) error {
	for deadline := time.Now().Add(retryTimeMax); ; {
		err := c.try(ctx, row, in, out)
		refused, ok := errors.AsType[*Error](err)
		if !ok || !errors.Is(err, holdfast.Unavailable) && !errors.Is(err, holdfast.Overloaded) {
			return err
		}
		wait := time.Duration(cmp.Or(refused.RetryAfterMs, 1000)) * time.Millisecond
		if wait > time.Until(deadline) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(wait):
		}
	}
}

func (c *Client) try(ctx context.Context, row *Row, in, out any) error {
	request, err := c.newRequest(ctx, row, in)
	if err != nil {
		return err
	}
	noAnswer := func(cause error) error {
		if request.Method == http.MethodGet {
			return &holdfast.Error{
				Kind:    holdfast.Unavailable,
				Op:      row.Command,
				Message: "the site does not answer",
				Err:     cause,
			}
		}
		return &holdfast.Error{Kind: holdfast.Unknown, Op: row.Command, Err: cause,
			Message: "the site did not answer, so it is not known whether anything was changed"}
	}
	response, err := cmp.Or(c.HTTP, http.DefaultClient).Do(request)
	if err != nil {
		return noAnswer(err)
	}
	if file, ok := out.(*File); ok && response.StatusCode == http.StatusOK {
		_, disposition, _ := mime.ParseMediaType(response.Header.Get("Content-Disposition"))
		*file = File{Name: disposition["filename"], ContentType: response.Header.Get("Content-Type"),
			Write: func(w io.Writer) error {
				defer response.Body.Close()
				_, err := io.Copy(w, response.Body)
				return err
			}}
		return nil
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusOK {
		if err := json.NewDecoder(response.Body).Decode(out); err != nil {
			return noAnswer(fmt.Errorf("%w%s", err, requestid.Suffix(response.Header.Get(requestid.Header))))
		}
		return nil
	}
	var failure struct{ Error *Error }
	if json.NewDecoder(io.LimitReader(response.Body, 1<<20)).Decode(&failure) != nil || failure.Error == nil {
		return noAnswer(fmt.Errorf("%s answers %s", c.URL, response.Status)) // a proxy, in place of the frontend
	}
	failure.Error.Status = response.StatusCode
	failure.Error.RequestID = response.Header.Get(requestid.Header)
	failure.Error.op = row.Command
	return failure.Error
}

func (c *Client) newRequest(ctx context.Context, row *Row, in any) (*http.Request, error) {
	invalid := func(field, message string) (*http.Request, error) {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: row.Command, Field: field, Message: message}
	}
	if u, err := url.Parse(c.URL); err != nil ||
		u.Scheme != "https" && (u.Scheme != "http" || !loopback.Is(u.Hostname())) {
		return invalid("url", "it must be like https://tickets.example.org; without TLS it must be on this machine")
	}
	method, path, _ := strings.Cut(row.Pattern(), " ")
	query := url.Values{}
	header := http.Header{"Authorization": {"Bearer " + c.Token}}
	for _, p := range row.Parameters() {
		value := reflect.ValueOf(in).Elem().FieldByIndex(p.Field.Index)
		switch text := fmt.Sprint(value); {
		case p.In == "path" && strings.Trim(text, ".") == "":
			return invalid(p.Name, "it is missing")
		case p.In == "path":
			path = strings.Replace(path, "{"+p.Name+"}", url.PathEscape(text), 1)
		case value.IsZero():
		case p.In == "query":
			query.Set(p.Name, text)
		default:
			header.Set(p.Name, text)
		}
	}
	if c.Organization != "" {
		header.Set(OrganizationHeader, c.Organization)
	}
	var body []byte
	if row.HasBody() {
		var err error
		if body, err = json.Marshal(in); err != nil {
			return invalid("body", err.Error())
		}
		header.Set("Content-Type", "application/json")
	}
	address := strings.TrimSuffix(strings.TrimSuffix(c.URL, "/")+path+"?"+query.Encode(), "?")
	request, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(body))
	if err == nil {
		request.Header = header
	}
	return request, err
}

// Error is an error response of the site.
type Error struct {
	Status       int    `json:"-"`
	Code         string `json:"code"`
	Message      string `json:"message"`
	Field        string `json:"field"`
	RetryAfterMs int64  `json:"retry_after_ms"`
	Command      string `json:"command"` // for an unknown outcome: the id of the command
	// UnavailableSeats are the requested seats that are not available.
	UnavailableSeats []holdfast.SeatIndex          `json:"unavailable_seats"`
	Alternatives     []holdfast.SeatIndex          `json:"alternatives"` // available seats near them
	SeatLabels       map[holdfast.SeatIndex]string `json:"seat_labels"`  // the names of both
	Hold             string                        `json:"hold"`         // the buyer's hold that prevents another one
	RemainingLimit   int                           `json:"remaining_limit"`
	Errors           []FieldError                  `json:"errors"` // all mistakes in an event file
	// RequestID names the request in the log of the frontend. It is empty if the site has sent none.
	RequestID string `json:"-"`

	op string
}

// SeatsError adds the names of its seats to an error that is, or wraps, a *holdfast.Refusal.
type SeatsError struct {
	Err    error
	Labels map[holdfast.SeatIndex]string
}

func (e *SeatsError) Error() string { return e.Err.Error() }

func (e *SeatsError) Unwrap() error { return e.Err }

// FieldError is one mistake in an event file.
type FieldError struct {
	Field   string `json:"field"` // such as sections[3].tier
	Line    int    `json:"line,omitempty"`
	Message string `json:"message"`
}

func (e *Error) Error() string {
	if e.Field != "" {
		return e.op + ": " + e.Field + ": " + e.Message + requestid.Suffix(e.RequestID)
	}
	return e.op + ": " + e.Message + requestid.Suffix(e.RequestID)
}

var kindByStatus = map[int]holdfast.Kind{
	http.StatusBadRequest:         holdfast.Invalid,
	http.StatusUnauthorized:       holdfast.Denied,
	http.StatusForbidden:          holdfast.Denied,
	http.StatusNotFound:           holdfast.NotFound,
	http.StatusTooManyRequests:    holdfast.Overloaded,
	http.StatusServiceUnavailable: holdfast.Unavailable,
}

// Unwrap leads to a *holdfast.Refusal if the shard has refused the request, and to a *holdfast.Error otherwise. A Code
// that names no holdfast.Kind, such as holdfast.SubcodeTicketRefunded, is the Subcode of that.
func (e *Error) Unwrap() error {
	wait := time.Duration(e.RetryAfterMs) * time.Millisecond
	kind := cmp.Or(kindByStatus[e.Status], holdfast.Internal)
	for _, k := range holdfast.Kinds() {
		if e.Code == k.String() {
			command, _ := holdfast.ParseCommandID(e.Command) // zero if there is none
			return &holdfast.Error{
				Kind:       k,
				Command:    command,
				Op:         e.op,
				Message:    e.Message,
				Field:      e.Field,
				RetryAfter: wait,
			}
		}
	}
	for _, outcome := range holdfast.Outcomes() {
		if e.Code == outcome.String() {
			hold, _ := holdfast.ParseHoldID(e.Hold) // zero if there is none
			return &SeatsError{Labels: e.SeatLabels, Err: &holdfast.Refusal{
				Op:             e.op,
				Outcome:        outcome,
				Hold:           hold,
				Unavailable:    e.UnavailableSeats,
				Alternatives:   e.Alternatives,
				RemainingLimit: e.RemainingLimit,
				Field:          e.Field,
				RetryAfter:     wait,
			}}
		}
	}
	return &holdfast.Error{Kind: kind, Subcode: e.Code, Op: e.op, Message: e.Message, Field: e.Field, RetryAfter: wait}
}
